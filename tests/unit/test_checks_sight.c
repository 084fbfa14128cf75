/* Many failures at once: those of a member that is cut off are never reported, true ones always. */
#include "checks_world.h"
#include "support/run.h"

static void expect_no_doubter(void)
{
    for (uint32_t i = 0; i < world.members_count; i++) {
        ck_assert(!member_doubts(i));
    }
}

static void cut_member_off(void)
{
    world_start(3);
    world_fill(60, SECOND);
    world.members[0].is_cut_off = true;
    world_run(MINUTE);
    ck_assert(member_doubts(0));
}

START_TEST(members_that_are_cut_off_fail_nothing_and_come_back_by_themselves)
{
    cut_member_off();
    world.members[1].is_cut_off = _i == 1;
    world_run(MINUTE);
    world.members[0].is_cut_off = false;
    world.members[1].is_cut_off = false;
    world_run(MINUTE);
    expect_no_doubter();
    ck_assert_uint_eq(world.criticals, 0);
    ck_assert_uint_eq(world.doubts, 1 + (uint32_t)_i);
}
END_TEST

START_TEST(share_of_a_doubter_is_reported_by_the_others)
{
    cut_member_off();
    for (uint32_t i = 0; i < 60; i++) {
        world.targets[i].status = REGISTRY_WARNING;
    }
    world_run(2 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_WARNING), 60);
}
END_TEST

START_TEST(first_failure_of_a_wave_is_held_though_no_other_check_is_due)
{
    world_start(3);
    world_fill(60, HOUR);
    REGISTER(60, .interval_ms = SECOND);
    world_run(SECOND);
    world.members[world.targets[60].runners / 2].is_cut_off = true;
    world_run(MINUTE);
    ck_assert_uint_eq(world.doubts, 1);
    ck_assert_uint_eq(world.criticals, 0);
}
END_TEST

START_TEST(short_partition_fails_nothing_whenever_it_ends)
{
    world_start(3);
    world_fill(60, SECOND);
    world.members[0].is_cut_off = true;
    world_run((uint64_t)(_i + 1) * SECOND);
    world.members[0].is_cut_off = false;
    world_run(30 * SECOND);
    ck_assert_uint_eq(world.criticals, 0);
    expect_no_doubter();
}
END_TEST

START_TEST(doubt_outlasts_a_restart_and_is_withdrawn_after_it)
{
    cut_member_off();
    member_restart(0);
    world_run(MINUTE);
    ck_assert_uint_eq(world.doubts, 1);
    member_restart(0);
    world.members[0].is_cut_off = false;
    world_run(5 * SECOND);
    expect_no_doubter();
}
END_TEST

START_TEST(few_failures_are_reported_without_a_doubt)
{
    world_start(3);
    world_fill(60, SECOND);
    targets_set(4, _i == 0 ? PROBE_REFUSED : PROBE_SILENT);
    world_run(_i == 0 ? 2 * SECOND : 16 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 4);
    ck_assert_uint_eq(world.doubts, 0);
}
END_TEST

START_TEST(failures_that_all_see_are_reported)
{
    const uint32_t failing = 60 - 12 * (uint32_t)(_i / 2);

    world_start(3);
    world_fill(60, SECOND);
    targets_set(failing, _i % 2 == 0 ? PROBE_REFUSED : PROBE_SILENT);
    world_run(_i % 2 == 0 ? 5 * SECOND : 45 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), failing);
    ck_assert_uint_ge(world.doubts, 1);
    world_run(10 * SECOND);
    expect_no_doubter();
}
END_TEST

START_TEST(share_that_truly_fails_is_reported_by_the_others)
{
    uint32_t failing = 0;

    world_start(3);
    world_fill(60, SECOND);
    for (uint32_t i = 0; i < 60; i++) {
        world.targets[i].connection =
            world.targets[i].runners == 1 ? PROBE_REFUSED : PROBE_ANSWERED;
        failing += world.targets[i].runners == 1;
    }
    world_run(10 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), failing);
    expect_no_doubter();
}
END_TEST

START_TEST(member_alone_holds_nothing_back)
{
    world_start(1);
    world_fill(20, SECOND);
    targets_set(20, PROBE_REFUSED);
    world_run(SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_CRITICAL), 20);
    ck_assert_uint_eq(world.doubts, 0);
}
END_TEST

START_TEST(bad_answers_need_no_witness)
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

TEST_SUITE(checks_sight)
{
    world_fixture_add(tcase);
    tcase_add_loop_test(tcase, members_that_are_cut_off_fail_nothing_and_come_back_by_themselves, 0,
                        2);
    tcase_add_test(tcase, share_of_a_doubter_is_reported_by_the_others);
    tcase_add_test(tcase, first_failure_of_a_wave_is_held_though_no_other_check_is_due);
    tcase_add_loop_test(tcase, short_partition_fails_nothing_whenever_it_ends, 0, 15);
    tcase_add_test(tcase, doubt_outlasts_a_restart_and_is_withdrawn_after_it);
    tcase_add_loop_test(tcase, few_failures_are_reported_without_a_doubt, 0, 2);
    tcase_add_loop_test(tcase, failures_that_all_see_are_reported, 0, 6);
    tcase_add_test(tcase, share_that_truly_fails_is_reported_by_the_others);
    tcase_add_test(tcase, member_alone_holds_nothing_back);
    tcase_add_test(tcase, bad_answers_need_no_witness);
}
