/* Random writes, verdicts, actions and faults in a chain of three apps, which are merged late and in any order.
 *
 * Instances are served only versions. So each new version of a successor is checked: a changed shared value must be stable in the
 * nearest predecessor that uses it, unless it was promoted or is reported as untested. In the end, all good values arrive.
 *
 * Every written value is new. Its last digit is the app in which it fails a rollout, and 0 as a value stands for a deletion. */
#include <stdlib.h>

#include "gate_fixture.h"

enum { APPS = 3, SETTINGS = 5, SEEDS = 60, STEPS = 200, ROUNDS_MAX = 60, GOOD = 9, NOBODY = APPS };

static const char *const names[APPS] = {"pilot", "staging", "prod"};
static const char *const own_layers[APPS] = {"0.yaml", "1.yaml", "2.yaml"};

struct values {
    uint32_t of[SETTINGS + 1]; /* the last one is never shared */
};

static struct {
    uint64_t random;
    uint32_t last_value;
    struct values keys;
    bool middle_lacks_layer;
    bool prod_lacks_policy;
    bool uses[APPS][SETTINGS]; /* it has the shared layer, and does not override the setting */
    bool is_unfit[APPS];
    struct values promoted[APPS];
    struct rk_buf in_flight; /* a merge that has not been applied */
} model;

static uint32_t draw(uint32_t count)
{
    model.random = model.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(model.random >> 33) % count;
}

static struct values values_of(const char *document)
{
    struct values values = {{0}};

    for (const char *at = strchr(document, ':'); at != NULL; at = strchr(at + 1, ':')) {
        values.of[at[-2] - 'a'] = (uint32_t)strtoul(at + 1, NULL, 10);
    }
    return values;
}

static void values_put(const char *key, struct values values)
{
    char text[128] = "#\n";

    for (uint32_t i = 0; i <= SETTINGS; i++) {
        if (values.of[i] != 0) {
            (void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%c: %u\n",
                           'a' + (int)i, values.of[i]);
        }
    }
    layer_put(key, text);
}

static uint32_t value_new(uint32_t fails_in)
{
    model.last_value += 10;
    return model.last_value + fails_in;
}

static void shared_write(uint32_t setting, uint32_t value)
{
    model.keys.of[setting] = value;
    values_put("all.yaml", model.keys);
}

static struct sm_app_definition definition_for(uint32_t app)
{
    static const char *const layers[APPS] = {"all.yaml 0.yaml", "all.yaml 1.yaml",
                                             "all.yaml 2.yaml"};
    struct sm_app_definition definition =
        chained(names[app], app == 1 && model.middle_lacks_layer ? own_layers[app] : layers[app],
                app > 0 ? names[app - 1] : "");

    definition.policy.steps.count = app == 2 && model.prod_lacks_policy ? 0 : 1;
    return definition;
}

/* Also changes the app's own settings. */
static void repair(uint32_t app)
{
    struct values own = {{0}};

    for (uint32_t i = 0; i < SETTINGS; i++) {
        own.of[i] = model.uses[app][i] ? 0 : value_new(GOOD);
    }
    own.of[SETTINGS] = value_new(GOOD);
    values_put(own_layers[app], own);
    quick_assert(definition_store(definition_for(app)) == SM_DONE);
    model.is_unfit[app] = false;
}

static void damage(uint32_t app)
{
    struct sm_app_definition definition = definition_for(app);
    const uint32_t choice = draw(3);

    if (choice == 0) {
        (void)undefine(names[app]);
    } else if (choice == 1) {
        layer_put(own_layers[app], "[");
    } else {
        definition.policy.steps.count = 0;
        (void)definition_store(definition);
    }
    model.is_unfit[app] = true;
}

static uint32_t tester_of(uint32_t app, uint32_t setting)
{
    while (app-- > 0) {
        if (model.uses[app][setting]) {
            return app;
        }
    }
    return NOBODY;
}

static void version_verify(uint32_t app, const struct sm_app_merged *merged)
{
    const struct values values = values_of(requoted(merged->version.document));
    const struct values stable = values_of(document_of(names[app], false));
    struct app_gate_report report;

    app_gate_report_open(merged->hold.gate_report, &report);
    app_paths_sort(&report.untested);
    for (uint32_t i = 0; i < SETTINGS; i++) {
        const uint8_t path[] = {(uint8_t)('a' + i), 0};
        const uint32_t tester = tester_of(app, i);
        if (!model.uses[app][i] || values.of[i] == stable.of[i] ||
            values.of[i] == model.promoted[app].of[i]) {
            continue;
        }
        if (tester == NOBODY) {
            quick_assert(app_paths_find(&report.untested, (struct rk_bytes){path, sizeof(path)}) !=
                         NULL);
        } else {
            quick_assert(!model.is_unfit[tester]);
            quick_assert(values_of(document_of(names[tester], false)).of[i] == values.of[i]);
        }
    }
    app_gate_report_close(&report);
}

static void merge_land(void)
{
    if (model.in_flight.size > 0) {
        (void)apply((struct sm_command){.type = SM_COMMAND_APP_MERGED,
                                        .app_merged = rk_buf_bytes(&model.in_flight)});
        rk_buf_reset(&model.in_flight);
    }
}

/* Returns whether the app was stale. */
static bool merge_begin(uint32_t app)
{
    struct sm_app_merged merged = {.change = SM_APP_KEEP_VERSION};
    struct sm_app stored;

    merge_land();
    if (!sm_app_get(now(), bytes_of(names[app]), &stored) || !sm_app_is_stale(now(), &stored)) {
        return false;
    }
    struct rk_bytes items = merge_prepare(&stored).app_merged;
    rk_buf_append(&model.in_flight, items.data, items.size);
    quick_assert(sm_app_merged_next(&items, &merged));
    if (app > 0 && merged.change == SM_APP_NEW_VERSION && merged.stable_number > 0) {
        version_verify(app, &merged);
    }
    return true;
}

/* Returns whether the app had a rollout. */
static bool judge(uint32_t app)
{
    bool is_good = true;

    if (!is_rolling(names[app])) {
        return false;
    }
    const struct values values = values_of(document_of(names[app], true));
    const struct values stable = values_of(document_of(names[app], false));
    for (uint32_t i = 0; i < SETTINGS; i++) {
        is_good &= values.of[i] == stable.of[i] || values.of[i] == 0 || values.of[i] % 10 != app;
    }
    rollout_end(names[app], is_good);
    return true;
}

static void settle(void)
{
    for (uint32_t round = 0, busy_count = 1; busy_count > 0; round++) {
        quick_assert(round < ROUNDS_MAX);
        busy_count = 0;
        for (uint32_t app = APPS; app-- > 0;) {
            busy_count += merge_begin(app) || judge(app);
        }
    }
}

static void arrival_verify(uint32_t setting)
{
    for (uint32_t app = 0; app < APPS; app++) {
        quick_assert(!app_of(names[app]).hold.is_waiting);
        quick_assert(!model.uses[app][setting] ||
                     values_of(document_of(names[app], false)).of[setting] ==
                         model.keys.of[setting]);
    }
}

static void step(void)
{
    static const enum sm_app_action actions[] = {SM_APP_ABORT, SM_APP_ROLLBACK, SM_APP_RETRY};
    const uint32_t choice = draw(64);
    const uint32_t app = draw(APPS);
    const uint32_t setting = draw(SETTINGS);

    replica.time_ms += draw(TIMEOUT_MS / 4);
    if (choice < 28) {
        (void)merge_begin(app);
    } else if (choice < 44) {
        (void)judge(app);
    } else if (choice < 50) {
        shared_write(setting, choice == 44 ? 0 : value_new(choice < 47 ? app : GOOD));
    } else if (choice < 53) {
        (void)act_on(names[app], actions[choice - 50]);
    } else if (choice < 55 && act_on(names[app], SM_APP_PROMOTE)) {
        model.promoted[app] = model.keys;
    } else if (choice == 55) {
        damage(app);
    } else if (choice == 56) { /* a new leader, which starts from a snapshot */
        const uint64_t digest = omap_total(now()->apps.orders).digest;
        rk_buf_reset(&model.in_flight);
        replica_reload(&replica);
        quick_assert(omap_total(now()->apps.orders).digest == digest);
    } else if (choice == 57) {
        replica_restore(&replica, &replica);
    } else if (choice == 58 || model.is_unfit[app]) {
        repair(app);
    }
}

/* A separate good change passes whatever is held back. The others arrive once the bad values are corrected. */
static void good_values_arrive(void)
{
    const uint32_t setting = draw(SETTINGS);

    /* A recreated app must complete a rollout, and its first attempt may include a bad value. */
    for (uint32_t i = 0; i < 3 * APPS; i++) {
        repair(i / 3);
        settle();
    }
    shared_write(setting, value_new(GOOD));
    settle();
    arrival_verify(setting);
    for (uint32_t i = 0; i < SETTINGS; i++) {
        if (model.keys.of[i] != 0 && model.keys.of[i] % 10 != GOOD) {
            shared_write(i, value_new(GOOD));
        }
    }
    for (uint32_t app = APPS; app-- > 0;) {
        settle();
        (void)act_on(names[app], SM_APP_RETRY);
    }
    settle();
    for (uint32_t i = 0; i < SETTINGS; i++) {
        arrival_verify(i);
    }
}

START_TEST(successors_get_only_tested_values_and_all_good_ones)
{
    memset(&model, 0, sizeof(model));
    memset(model.promoted, 0xff, sizeof(model.promoted));
    rk_buf_init(&model.in_flight, RK_COMMAND_SIZE_MAX);
    model.random = (uint64_t)_i;
    model.middle_lacks_layer = _i % 4 == 0;
    model.prod_lacks_policy = _i % 5 == 0;
    for (uint32_t app = 0; app < APPS; app++) {
        for (uint32_t i = 0; i < SETTINGS; i++) {
            model.uses[app][i] = draw(4) > 0 && !(app == 1 && model.middle_lacks_layer);
        }
        repair(app);
        shared_write(app, value_new(GOOD));
    }
    settle();
    for (uint32_t i = 0; i < STEPS; i++) {
        step();
    }
    good_values_arrive();
    rk_buf_done(&model.in_flight);
}
END_TEST

TEST_SUITE(gate_model)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, successors_get_only_tested_values_and_all_good_ones, 0, SEEDS);
}
