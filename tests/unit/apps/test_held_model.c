/* Random writes, verdicts and actions on six settings. Every written value is new, and the odd ones fail a rollout. The model
 * knows nothing of groups: it checks what is served, that the attempts end, and that a good change gets through. */
#include <stdlib.h>

#include "held_fixture.h"

enum { SETTINGS = 6, SEEDS = 60, STEPS = 150, ATTEMPTS_MAX = 3 * SETTINGS };

struct values {
    uint32_t of[SETTINGS];
};

static struct {
    uint64_t random;
    uint32_t last_value;
    struct values keys;
    bool is_withdrawn[SETTINGS]; /* the value in the keys */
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

/* The candidate, or else the stable version. */
static struct values newest(void)
{
    return values_of(*candidate_text() != '\0' ? candidate_text() : stable_text());
}

static void setting_write(uint32_t setting, bool is_bad)
{
    char text[128] = "";
    size_t size = 0;

    model.last_value += 2;
    model.keys.of[setting] = model.last_value + is_bad;
    model.is_withdrawn[setting] = false;
    for (uint32_t i = 0; i < SETTINGS; i++) {
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%c\"%c\":%u", i > 0 ? ',' : '{',
                                 'a' + (int)i, model.keys.of[i]);
    }
    text[size] = '}';
    (void)apply(push_command(text));
}

static void judge(void)
{
    const struct values values = newest();
    bool is_bad = false;

    for (uint32_t i = 0; i < SETTINGS; i++) {
        is_bad |= values.of[i] % 2 == 1;
    }
    verdict_give(is_bad ? SM_PLAN_GIVE_UP : SM_PLAN_PASS);
}

static void withdraw(enum sm_app_action action, uint64_t number)
{
    const struct values before = newest();

    if (control(action, number)) {
        const struct values after = newest();
        for (uint32_t i = 0; i < SETTINGS; i++) {
            model.is_withdrawn[i] = after.of[i] != model.keys.of[i] &&
                                    (model.is_withdrawn[i] || before.of[i] == model.keys.of[i]);
        }
    }
}

static void merge_and_verify(void)
{
    merge_if_due();
    const struct values stable = values_of(stable_text());
    const struct values values = newest();
    const bool is_deferred = app_of("a").hold.is_deferred;
    const char *held = held_text();
    for (uint32_t i = 0; i < SETTINGS; i++) {
        const bool is_held = values.of[i] != model.keys.of[i];
        quick_assert(is_held || !model.is_withdrawn[i]);
        quick_assert(is_deferred || !is_held || values.of[i] == stable.of[i]);
        quick_assert(is_deferred || is_held == (strchr(held, 'a' + (int)i) != NULL));
    }
}

static void settle(void)
{
    merge_and_verify();
    for (uint32_t count = 0; *candidate_text() != '\0'; count++) {
        quick_assert(count < ATTEMPTS_MAX);
        judge();
        merge_and_verify();
    }
}

/* Changes of other settings, good or bad, arrive before and after it. */
static void good_change_gets_through(uint32_t setting)
{
    merge_and_verify();
    if (app_of("a").hold.is_deferred) {
        settle(); /* deferred writes count as one change */
    }
    setting_write(setting, false);
    merge_and_verify();
    for (uint32_t i = 1; i < SETTINGS && !app_of("a").hold.is_deferred && draw(4) > 0; i++) {
        const bool is_bad = sm_app_has_policy(&fleet.definition) && draw(2) == 0;
        if (draw(2) == 0) {
            judge();
        }
        setting_write((setting + i) % SETTINGS, is_bad);
        merge_and_verify();
    }
    settle();
    quick_assert(newest().of[setting] == model.keys.of[setting]);
}

static void step(void)
{
    const uint32_t choice = draw(24);

    replica.time_ms += draw(TIMEOUT_MS);
    if (choice < 11) {
        const bool is_bad = sm_app_has_policy(&fleet.definition) && draw(3) == 0;
        setting_write(draw(SETTINGS), is_bad);
    } else if (choice < 17) {
        judge();
    } else if (choice == 17) {
        withdraw(SM_APP_ABORT, 0);
    } else if (choice < 20) {
        withdraw(SM_APP_ROLLBACK, choice == 18 ? 0 : 1 + draw((uint32_t)fleet.versions_count));
    } else if (choice == 20 && control(SM_APP_RETRY, 0)) {
        memset(model.is_withdrawn, 0, sizeof(model.is_withdrawn));
    } else if (choice == 21) {
        replica_reload(&replica);
    } else if (choice == 22) {
        replica_restore(&replica, &replica);
    } else if (choice == 23) {
        good_change_gets_through(draw(SETTINGS));
    }
}

START_TEST(withdrawn_values_stay_out_and_good_ones_get_in)
{
    memset(&model, 0, sizeof(model));
    model.random = (uint64_t)_i;
    steps_set(_i % 5 == 0 ? "" : "1");
    setting_write(0, false);
    merge_layers();
    for (uint32_t i = 0; i < STEPS; i++) {
        step();
        if (draw(4) > 0) {
            merge_and_verify();
        }
    }
}
END_TEST

TEST_SUITE(held_model)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, withdrawn_values_stay_out_and_good_ones_get_in, 0, SEEDS);
}
