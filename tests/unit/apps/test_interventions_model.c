/* Freezes and hotfixes in random sequences with everything else that happens to an app. Every write has a new value, so a value
 * shows which write has reached a version. */
#include "base/prng.h"
#include "unit/apps/interventions_fixture.h"

enum { SETTINGS = 4, SEEDS = 150, ACTIONS = 80, DOCUMENT_SIZE = 128, VALUES_MAX = ACTIONS + 2 };

struct values {
    uint32_t of[SETTINGS];
};

static struct {
    struct rk_prng prng;
    struct values keys;
    uint32_t last_value;
    /* During a freeze, no later write may get into a version, except by a hotfix. */
    uint32_t passed_value;
    bool is_hotfix[VALUES_MAX];
    bool is_aborted[VALUES_MAX];
} model;

static struct values values_of(uint64_t number)
{
    struct document *document = app_json_parse(numbered(number).document);
    struct values values;

    for (uint32_t i = 0; i < SETTINGS; i++) {
        const struct rk_bytes text = document_root(document)->members[i].value.text;
        values.of[i] = 0;
        for (uint32_t k = 0; k < text.size; k++) {
            values.of[i] = values.of[i] * 10 + (uint32_t)(text.data[k] - '0');
        }
    }
    document_free(document);
    return values;
}

static struct values stable_values(void)
{
    return values_of(app_of("a").stable_number);
}

static void keys_write(void)
{
    const uint32_t *of = model.keys.of;
    char text[DOCUMENT_SIZE];

    (void)snprintf(text, sizeof(text), "{`a`:%u,`b`:%u,`c`:%u,`d`:%u}", of[0], of[1], of[2], of[3]);
    key_put("a.json", text);
}

static uint32_t setting_change(void)
{
    const uint32_t place = (uint32_t)rk_prng_below(&model.prng, SETTINGS);

    model.keys.of[place] = ++model.last_value;
    keys_write();
    return place;
}

static void hotfix_check(void)
{
    const uint32_t place = setting_change();
    char patch[DOCUMENT_SIZE];

    if (rk_prng_chance(&model.prng, 500)) {
        merge_if_due();
    }
    struct values expected = stable_values();
    expected.of[place] = model.last_value;
    model.is_hotfix[model.last_value] = true;
    (void)snprintf(patch, sizeof(patch), "{`%c`:%u}", (char)('a' + place), model.last_value);
    quick_assert(strcmp(hotfix(patch), "done") == 0);
    merge_if_due();
    const struct values stable = stable_values();
    quick_assert(stable.of[place] == model.last_value);
    quick_assert(!is_active() || values_of(rollout_now().number).of[place] == model.last_value);
    quick_assert(!sm_app_has_policy(&fleet.definition) ||
                 memcmp(&stable, &expected, sizeof(stable)) == 0);
}

static void abort_check(void)
{
    const struct values stable = stable_values();
    const struct values candidate = is_active() ? values_of(rollout_now().number) : stable;

    const bool was_active = is_active();
    quick_assert(control(SM_APP_ABORT, 0) == was_active);
    for (uint32_t i = 0; i < SETTINGS; i++) {
        model.is_aborted[candidate.of[i]] |= candidate.of[i] != stable.of[i];
    }
}

static void operator_act(uint64_t choice)
{
    if (choice == 0) {
        freeze("");
        model.passed_value = model.last_value;
    } else if (choice == 1) {
        (void)lift("");
    } else if (choice == 2 &&
               promote(rk_prng_chance(&model.prng, 250) ? SM_APP_PROMOTE_ALL : SM_APP_PROMOTE)) {
        model.passed_value = model.last_value;
    } else if (choice == 3) {
        abort_check();
    } else if (choice == 4 &&
               control(rk_prng_chance(&model.prng, 500) ? SM_APP_RETRY : SM_APP_ROLLBACK, 0)) {
        memset(model.is_aborted, 0, sizeof(model.is_aborted));
    } else if (choice >= 5) {
        hotfix_check();
    }
}

static void world_act(uint64_t choice)
{
    if (choice < 3) {
        (void)setting_change();
    } else if (choice < 6) {
        merge_if_due();
    } else if (choice == 6 && !is_frozen()) {
        verdict_give(SM_PLAN_PASS);
    } else if (choice == 7) {
        verdict_give(SM_PLAN_GIVE_UP);
    } else if (choice == 8 && rk_prng_chance(&model.prng, 300)) {
        replica_restore(&replica, &replica);
    } else if (choice == 8) {
        replica_reload(&replica);
    }
}

static void versions_check(void)
{
    const struct values stable = stable_values();
    const struct values newest = is_active() ? values_of(rollout_now().number) : stable;

    for (uint32_t i = 0; i < SETTINGS; i++) {
        quick_assert(!model.is_aborted[stable.of[i]] && !model.is_aborted[newest.of[i]]);
        quick_assert(!is_covered() || model.is_hotfix[newest.of[i]] ||
                     newest.of[i] <= model.passed_value);
        /* A candidate never undoes a hotfix that the keys still have. */
        quick_assert(!model.is_hotfix[stable.of[i]] || model.keys.of[i] != stable.of[i] ||
                     newest.of[i] == stable.of[i]);
    }
}

/* Once the freeze is lifted and every rollout passes, only what is held back may be missing. */
static void progress_check(void)
{
    (void)lift("");
    for (merge_if_due(); is_active(); merge_if_due()) {
        verdict_give(SM_PLAN_PASS);
    }
    const struct values stable = stable_values();
    for (uint32_t i = 0; i < SETTINGS; i++) {
        quick_assert((stable.of[i] != model.keys.of[i]) ==
                     (strchr(held_text(), (int)('a' + i)) != NULL));
    }
}

START_TEST(random_sequences_keep_freezes_and_hotfixes_exact)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        rollout_close();
        rollout_open();
        memset(&model, 0, sizeof(model));
        rk_prng_seed(&model.prng, seed);
        steps_set(seed % 4 == 0 ? "" : "1,100%");
        keys_write();
        merge_layers();
        for (uint32_t i = 0; i < ACTIONS; i++) {
            if (rk_prng_chance(&model.prng, 350)) {
                operator_act(rk_prng_below(&model.prng, 7));
            } else {
                world_act(rk_prng_below(&model.prng, 9));
            }
            versions_check();
        }
        progress_check();
    }
}
END_TEST

TEST_SUITE(interventions_model)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_test(tcase, random_sequences_keep_freezes_and_hotfixes_exact);
}
