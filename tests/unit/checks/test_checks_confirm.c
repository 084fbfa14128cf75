/* A failure to connect counts only when a second member confirms it. */
#include "support/run.h"
#include "unit/checks/checks_world.h"

/* The member that has probed the target; there must be only one. */
static uint32_t owner_of(uint32_t number)
{
    const uint32_t runners = world.targets[number].runners;

    ck_assert(runners == 1 || runners == 2 || runners == 4);
    return runners / 2;
}

/* Returns the member that confirms failures of check 0, found by briefly disconnecting the check's owner. */
static uint32_t confirmer_of_first(void)
{
    const uint32_t owner = owner_of(0);

    world.members[owner].is_cut_off = true;
    world_run(20 * SECOND);
    world.members[owner].is_cut_off = false;
    world_run(20 * SECOND);
    world.targets[0].runners &= ~(1U << owner);
    return owner_of(0);
}

START_TEST(member_that_is_cut_off_fails_nothing_in_a_fleet_of_any_size)
{
    static const uint32_t sizes[] = {1, 2, 3, 60};

    world_start(2 + (uint32_t)_i / 4);
    world_fill(sizes[_i % 4], SECOND);
    const uint32_t owner = owner_of(0);
    world.members[owner].is_cut_off = true;
    world_run(2 * MINUTE);
    const uint32_t entries = world.entries;
    world_run(2 * MINUTE);
    ck_assert_uint_eq(world.entries, entries);
    ck_assert_uint_gt(doubts_count(), 0);

    world.members[owner].is_cut_off = false;
    world_run(MINUTE);
    ck_assert_uint_eq(world.criticals, 0);
    ck_assert_uint_eq(doubts_count(), 0);
    world.targets[0].runners = 0;
    world_run(MINUTE);
    ck_assert_uint_eq(owner_of(0), owner);
}
END_TEST

START_TEST(only_the_dead_half_fails_while_a_member_is_cut_off)
{
    world_start(3);
    world_fill(20, SECOND);
    world.members[0].is_cut_off = true;
    targets_set(10, PROBE_SILENT);
    world_run(20 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 10);
    world_run(2 * MINUTE);
    ck_assert_uint_eq(world.criticals, 10);
}
END_TEST

START_TEST(confirmer_reports_every_result_while_the_owner_is_cut_off)
{
    world_start(3);
    world_fill(1, SECOND);
    world.members[owner_of(0)].is_cut_off = true;
    world.targets[0].status = REGISTRY_WARNING;
    world_run(15 * SECOND);
    ck_assert_str_eq(shown("c0"), "warning: answer");
    world.targets[0].connection = PROBE_REFUSED;
    world_run(2 * SECOND);
    ck_assert_str_eq(shown("c0"), "critical: no connection");
    world.targets[0] = (struct world_target){.connection = PROBE_ANSWERED};
    world_run(2 * SECOND);
    ck_assert_str_eq(shown("c0"), "passing: answer");
}
END_TEST

START_TEST(new_checks_pass_although_their_owner_is_cut_off)
{
    world_start(3);
    world.members[0].is_cut_off = true;
    for (uint32_t i = 0; i < 20; i++) {
        REGISTER(i, .interval_ms = HOUR);
    }
    world_run(12 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_PASSING), 20);
}
END_TEST

START_TEST(short_partition_fails_nothing_whenever_it_ends)
{
    world_start(3);
    world_fill(30, SECOND);
    world.members[0].is_cut_off = true;
    world_run((uint64_t)(_i + 1) * SECOND);
    world.members[0].is_cut_off = false;
    world_run(30 * SECOND);
    ck_assert_uint_eq(world.criticals, 0);
    ck_assert_uint_eq(doubts_count(), 0);
}
END_TEST

START_TEST(true_failures_are_confirmed_quickly)
{
    const uint32_t failing = _i / 2 == 0 ? 1 : 40;

    world_start(3);
    world_fill(40, SECOND);
    targets_set(failing, _i % 2 == 0 ? PROBE_REFUSED : PROBE_SILENT);
    world_run(_i % 2 == 0 ? 2 * SECOND : 16 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), failing);
}
END_TEST

START_TEST(confirmer_continues_the_owners_count_of_failures)
{
    world_start(3);
    REGISTER(0, .interval_ms = 10 * SECOND, .warning = 2, .critical = 4);
    world_run(SECOND);
    targets_set(1, PROBE_REFUSED);
    world_run(10 * SECOND);
    ck_assert_uint_eq(world.entries, 1);
    world_run(10 * SECOND);
    ck_assert_str_eq(shown("c0"), "warning: no connection");
    world_run(10 * SECOND);
    ck_assert_str_eq(shown("c0"), "warning: no connection");
    world_run(10 * SECOND);
    ck_assert_str_eq(shown("c0"), "critical: no connection");
}
END_TEST

START_TEST(slow_target_gets_its_whole_timeout_from_the_confirmer)
{
    world_start(3);
    world_fill(1, SECOND);
    world.members[owner_of(0)].is_cut_off = true;
    world.targets[0].delay_ms = 8 * SECOND;
    world_run(MINUTE);
    ck_assert_uint_eq(world.criticals, 0);
}
END_TEST

START_TEST(third_member_confirms_when_the_confirmer_has_died)
{
    world_start(3);
    world_fill(1, SECOND);
    const uint32_t owner = owner_of(0);
    const uint32_t confirmer = confirmer_of_first();
    world.members[confirmer].is_paused = true;
    world.members[owner].is_cut_off = true;
    world_run(10 * SECOND + CONFIRM_WAIT_MS - 5 * SECOND);
    member_set_alive(confirmer, false);
    world_run(2 * MINUTE);
    ck_assert_uint_eq(world.criticals, 0);
}
END_TEST

/* A paused member that counts as alive behaves like an older release, which ignores doubts. */
START_TEST(owner_reports_by_itself_when_nobody_acknowledges)
{
    world_start(2);
    world_fill(1, HOUR);
    world.members[1 - owner_of(0)].is_paused = true;
    targets_set(1, PROBE_REFUSED);
    member_restart(owner_of(0));
    world_run(CONFIRM_WAIT_MS - SECOND);
    ck_assert_uint_eq(world.criticals, 0);
    world_run(2 * SECOND);
    ck_assert_str_eq(shown("c0"), "critical: no connection");
}
END_TEST

START_TEST(share_of_an_older_release_that_doubts_everything_is_taken_over)
{
    world_start(3);
    world_fill(30, SECOND);
    world.members[0].is_paused = true;
    member_doubt_all(0);
    targets_set(30, PROBE_REFUSED);
    world_run(3 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 30);

    targets_set(30, PROBE_ANSWERED);
    member_restart(0); /* upgraded */
    world.members[0].is_paused = false;
    world_run(5 * SECOND);
    ck_assert_uint_eq(doubts_count(), 0);
}
END_TEST

START_TEST(doubts_are_removed_with_their_check_and_their_member)
{
    world_start(3);
    world_fill(300, SECOND);
    targets_set(300, PROBE_REFUSED);
    world_run(5 * SECOND);
    ck_assert_uint_eq(doubts_count(), 600);
    world.members[0].is_paused = true;
    member_set_alive(0, false);
    member_restart(1);
    for (uint32_t i = 1; i < 300; i++) {
        world_deregister(i);
    }
    world_run(5 * SECOND);
    ck_assert_uint_eq(doubts_count(), 2);
}
END_TEST

START_TEST(lost_reports_delay_a_confirmation_and_fail_nothing_else)
{
    world_start(3);
    world_fill(20, SECOND);
    world.members[0].is_cut_off = true;
    world.loses_reports = true;
    targets_set(5, PROBE_REFUSED);
    world_run(2 * MINUTE);
    world.loses_reports = false;
    world_run(MINUTE);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 5);
    ck_assert_uint_eq(world.criticals, 5);
}
END_TEST

/* In one of the three runs the member that is cut off owns the host's check from the start. */
START_TEST(host_is_critical_only_when_two_members_miss_it)
{
    world_start(3);
    world.is_host = true;
    world.members[_i].is_cut_off = true;
    world_register(1, NULL);
    world_run(2 * MINUTE);
    ck_assert_uint_eq(world.criticals, 0);
    targets_set(2, PROBE_SILENT);
    world_run(25 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 1);
}
END_TEST

START_TEST(member_alone_reports_at_once)
{
    world_start(1);
    world_fill(20, SECOND);
    targets_set(20, PROBE_REFUSED);
    world_run(SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 20);
    ck_assert_uint_eq(doubts_count(), 0);
}
END_TEST

START_TEST(error_responses_need_no_confirmation)
{
    world_start(3);
    world_fill(60, SECOND);
    for (uint32_t i = 0; i < 60; i++) {
        world.targets[i].status = REGISTRY_CRITICAL;
    }
    world_run(SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 60);
    for (uint32_t i = 0; i < 60; i++) {
        ck_assert_uint_eq(world.targets[i].runs, 2);
    }
}
END_TEST

TEST_SUITE(checks_confirm)
{
    world_fixture_add(tcase);
    tcase_add_loop_test(tcase, member_that_is_cut_off_fails_nothing_in_a_fleet_of_any_size, 0, 8);
    tcase_add_test(tcase, only_the_dead_half_fails_while_a_member_is_cut_off);
    tcase_add_test(tcase, confirmer_reports_every_result_while_the_owner_is_cut_off);
    tcase_add_test(tcase, new_checks_pass_although_their_owner_is_cut_off);
    tcase_add_loop_test(tcase, short_partition_fails_nothing_whenever_it_ends, 0, 15);
    tcase_add_loop_test(tcase, true_failures_are_confirmed_quickly, 0, 4);
    tcase_add_test(tcase, confirmer_continues_the_owners_count_of_failures);
    tcase_add_test(tcase, slow_target_gets_its_whole_timeout_from_the_confirmer);
    tcase_add_test(tcase, third_member_confirms_when_the_confirmer_has_died);
    tcase_add_test(tcase, owner_reports_by_itself_when_nobody_acknowledges);
    tcase_add_test(tcase, share_of_an_older_release_that_doubts_everything_is_taken_over);
    tcase_add_test(tcase, doubts_are_removed_with_their_check_and_their_member);
    tcase_add_test(tcase, lost_reports_delay_a_confirmation_and_fail_nothing_else);
    tcase_add_loop_test(tcase, host_is_critical_only_when_two_members_miss_it, 0, 3);
    tcase_add_test(tcase, member_alone_reports_at_once);
    tcase_add_test(tcase, error_responses_need_no_confirmation);
}
