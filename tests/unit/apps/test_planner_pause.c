/* The pause between the planner's rounds. */
#include "rollout_fixture.h"

/* The app's only instance runs an unknown version, so it is assigned the stable one and then awaited. */
static void waiting_app_add(uint32_t i)
{
    const struct rk_uuid id = version_id(1);
    struct sm_app_definition definition;
    struct sm_app_merged merged;
    struct app_merge result;
    char name[16];

    (void)snprintf(name, sizeof(name), "app%u", i);
    definition = definition_of(name, "a.json");
    definition.policy = sm_app_policy_default();
    definition.policy.steps = steps_of("1,100%");
    quick_assert(apply(set_command(&definition)) == SM_DONE);
    const struct sm_app app = app_of(name);
    app_merge(now(), &app.definition, &result);
    app_result_make(now(), &app, &result, &id, EPOCH_MS, &merged);
    quick_assert(apply(merged_command(&merged)) == SM_DONE);
    app_merge_done(&result);
    check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_PASSING);
    quick_assert(apply(report_command(name, node_of(i), id_of(i), 2)) == SM_DONE);
}

/* Runs the next round, and returns the pause after it. */
static uint64_t round_run(bool *ret_has_planned)
{
    replica.time_ms += GRACE_MS;
    *ret_has_planned = false;
    do {
        const struct sm_command command = plan_next();
        if (command.app_plan.size > 0) {
            *ret_has_planned = true;
            quick_assert(apply(command) == SM_DONE);
        }
    } while (app_planner_due_ms(fleet.planner, now()) <= replica.time_ms);
    return app_planner_due_ms(fleet.planner, now()) - replica.time_ms;
}

START_TEST(pause_is_longer_only_while_many_apps_wait)
{
    static const struct {
        uint32_t apps_count;
        uint64_t busy_ms_max;
        uint64_t idle_ms;
    } cases[] = {{2, 50, 50}, {200, 150, 400}, {600, 300, 1000}};
    uint32_t busy_count = 0;
    bool has_planned = false;
    uint64_t pause_ms = 0;

    (void)apply(push_command(V1));
    for (uint32_t i = 0; i < cases[_i].apps_count; i++) {
        waiting_app_add(i);
    }
    for (int round = 0; round < 6; round++) {
        pause_ms = round_run(&has_planned);
        busy_count += has_planned;
        ck_assert(!has_planned || pause_ms <= cases[_i].busy_ms_max);
    }
    ck_assert(busy_count > 0 && !has_planned);
    ck_assert_uint_eq(pause_ms, cases[_i].idle_ms);
}
END_TEST

TEST_SUITE(planner_pause)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, pause_is_longer_only_while_many_apps_wait, 0, 3);
}
