/* Probes of an instance for whose health a rollout waits. */
#include "unit/checks/checks_world.h"
#include "unit/statemachine/apps/apps_fixture.h"

/* _i: whether the probes fail, which does not change the status yet. */
START_TEST(awaited_check_runs_at_once_and_reports_an_unchanged_success)
{
    world_start(1);
    REGISTER(0, .interval_ms = HOUR, .critical = 3);
    REGISTER(1, .interval_ms = SECOND);
    world_run(SECOND);
    const uint32_t entries = world.entries;

    instance_add("h", "c0", "web");
    canary_add("h", "c0");
    ck_assert_uint_lt(world.index, replica.index);
    world.apps = now()->apps;
    world.index = replica.index;
    registry_check_touch(&world.registry, world.index, bytes_of("h"), bytes_of("c0"));
    world.targets[0].status = _i == 1 ? REGISTRY_CRITICAL : REGISTRY_PASSING;
    world_run(2000);
    ck_assert_uint_eq(world.targets[0].runs, 2);
    ck_assert_uint_eq(world.entries - entries, _i == 0);
}
END_TEST

TEST_SUITE(checks_evidence)
{
    tcase_add_checked_fixture(tcase, apps_open, apps_close);
    world_fixture_add(tcase);
    tcase_add_loop_test(tcase, awaited_check_runs_at_once_and_reports_an_unchanged_success, 0, 2);
}
