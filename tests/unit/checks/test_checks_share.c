/* Which member runs which check, and which checks nobody runs. */
#include "support/run.h"
#include "unit/checks/checks_world.h"

START_TEST(each_check_is_run_by_one_member_and_all_have_a_share)
{
    uint32_t shares[1 << MEMBERS_MAX] = {0};

    world_start(3);
    world_fill(300, MINUTE);
    for (uint32_t i = 0; i < 300; i++) {
        ck_assert_uint_eq(world.targets[i].runs, 1);
        shares[world.targets[i].runners]++;
    }
    /* Exact, since members of different releases must agree on the hashes. */
    ck_assert_uint_eq(shares[1], 101);
    ck_assert_uint_eq(shares[2], 109);
    ck_assert_uint_eq(shares[4], 90);
}
END_TEST

START_TEST(member_that_goes_moves_only_its_own_share)
{
    world_start(3);
    world_fill(90, MINUTE);
    world.entries = 0;
    member_set_alive(0, false);
    world_run(SECOND);
    for (uint32_t i = 0; i < 90; i++) {
        ck_assert_uint_eq(world.targets[i].runs, 1 + (world.targets[i].runners & 1));
        ck_assert_uint_ne(world.targets[i].runners, 1);
    }
    ck_assert_uint_eq(world.entries, 0);
}
END_TEST

START_TEST(member_that_comes_back_has_its_share_alone)
{
    world_start(3);
    member_set_alive(0, false);
    world_fill(90, SECOND);
    member_set_alive(0, true);
    world_run(SECOND);
    memset(world.targets, 0, sizeof(world.targets));
    world_run(SECOND);
    for (uint32_t i = 0; i < 90; i++) {
        ck_assert_uint_eq(world.targets[i].runs, 1);
    }
}
END_TEST

START_TEST(member_that_is_not_ready_or_not_listed_runs_nothing)
{
    world_start(1);
    world_fill(1, SECOND);
    world.members[0].is_unready = _i == 0;
    member_set_alive(0, _i == 0);
    world_run(MINUTE);
    ck_assert_uint_eq(world.targets[0].runs, 1);
    world.members[0].is_unready = false;
    member_set_alive(0, true);
    world_run(600);
    ck_assert_uint_eq(world.targets[0].runs, 2);
}
END_TEST

START_TEST(probe_that_spans_a_pause_or_a_time_without_leader_is_void)
{
    world_start(1);
    world_fill(1, SECOND);
    targets_set(1, PROBE_SILENT);
    world_run_probes(0, 1);
    world.members[0].is_unready = _i == 0;
    world.members[0].is_paused = _i == 1;
    world_run(5 * SECOND);
    world.members[0].is_unready = false;
    world.members[0].is_paused = false;
    targets_set(1, PROBE_ANSWERED);
    world_run(MINUTE);
    ck_assert_uint_eq(world.criticals, 0);
}
END_TEST

START_TEST(removed_check_is_run_no_more)
{
    world_start(1);
    world_fill(1, SECOND);
    world_deregister(0);
    world_run(MINUTE);
    ck_assert_uint_eq(world.targets[0].runs, 1);
}
END_TEST

START_TEST(new_definition_neither_waits_for_the_old_probe_nor_gets_its_result)
{
    world_start(1);
    targets_set(1, PROBE_SILENT);
    REGISTER(0, .interval_ms = MINUTE);
    world_run(SECOND);
    targets_set(1, PROBE_ANSWERED);
    REGISTER(0, .interval_ms = HOUR);
    world_run(600);
    ck_assert_str_eq(shown("c0"), "passing: answer");
    world_run(2 * MINUTE);
    ck_assert_uint_eq(world.criticals, 0);
    ck_assert_uint_eq(world.targets[0].runs, 2);
}
END_TEST

START_TEST(restored_check_is_run_though_its_index_is_old)
{
    world_start(1);
    world.index = 100;
    world_fill(1, SECOND);
    world.index = 1;
    REGISTER(1, .interval_ms = SECOND);
    world.index = 200;
    world.restored_index = 200;
    world_run(600);
    ck_assert_str_eq(shown("c1"), "passing: answer");
}
END_TEST

START_TEST(other_kinds_are_never_run)
{
    static const uint8_t tags[] = {REGISTRY_CHECK_SCRIPT_ARGS, REGISTRY_CHECK_DOCKER,
                                   REGISTRY_CHECK_UDP, REGISTRY_CHECK_H2PING,
                                   REGISTRY_CHECK_OS_SERVICE};

    world_start(1);
    REGISTER(0, .interval_ms = SECOND, .tag = tags[_i], .text = REGISTRY_BYTES("\1\0x"));
    world_run(MINUTE);
    ck_assert_uint_eq(world.entries, 0);
}
END_TEST

START_TEST(ttl_checks_are_read_once_in_slices_and_then_cost_no_turn)
{
    world_start(1);
    for (uint32_t i = 0; i < 2000; i++) {
        REGISTER(i, .tag = REGISTRY_CHECK_TTL, .text = REGISTRY_BYTES("\1"));
    }
    world.members[0].turns = 0;
    world_run(RUNNER_POLL_MS);
    ck_assert_uint_ge(world.members[0].turns, 4);
    world.members[0].turns = 0;
    world_run(MINUTE);
    ck_assert_uint_eq(world.members[0].turns, MINUTE / RUNNER_POLL_MS);
}
END_TEST

TEST_SUITE(checks_share)
{
    world_fixture_add(tcase);
    tcase_add_test(tcase, each_check_is_run_by_one_member_and_all_have_a_share);
    tcase_add_test(tcase, member_that_goes_moves_only_its_own_share);
    tcase_add_test(tcase, member_that_comes_back_has_its_share_alone);
    tcase_add_loop_test(tcase, member_that_is_not_ready_or_not_listed_runs_nothing, 0, 2);
    tcase_add_loop_test(tcase, probe_that_spans_a_pause_or_a_time_without_leader_is_void, 0, 2);
    tcase_add_test(tcase, removed_check_is_run_no_more);
    tcase_add_test(tcase, new_definition_neither_waits_for_the_old_probe_nor_gets_its_result);
    tcase_add_test(tcase, restored_check_is_run_though_its_index_is_old);
    tcase_add_loop_test(tcase, other_kinds_are_never_run, 0, 5);
    tcase_add_test(tcase, ttl_checks_are_read_once_in_slices_and_then_cost_no_turn);
}
