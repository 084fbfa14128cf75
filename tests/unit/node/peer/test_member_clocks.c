/* The leader's comparison of the members' wall clocks. */
#include "node/peer/member_clocks.h"

#include "unit/node/propose/leader_fixture.h"

enum { NOW_MS = 100000000, HOUR_MS = 3600000 };

static void setup(void)
{
    leader_open_complete();
    fixture.wall_ms = NOW_MS;
}

static void hear(const char *name, int64_t offset_ms, uint64_t round_trip_ms)
{
    const uint64_t sent_ms = context->now_ms;

    fixture_advance(round_trip_ms);
    acknowledge(name);
    member_clocks_on_response(&fixture.node->peers, context, fixture_peer(name), sent_ms,
                              (uint64_t)(NOW_MS + offset_ms) - (round_trip_ms / 2));
}

static int64_t error_ms(void)
{
    return (int64_t)member_clocks_wall_ms(proposals->peers, context) - NOW_MS;
}

START_TEST(furthest_clock_is_reported_until_it_agrees)
{
    const char *far = _i == 0 ? "n2" : "n3";
    const char *near = _i == 0 ? "n3" : "n2";

    hear(far, -HOUR_MS, 0);
    hear(near, 3000, 0);
    ck_assert_ptr_eq(member_clocks_furthest(proposals->peers, context), fixture_peer(far));
    ck_assert_int_eq(fixture_peer(far)->clock.offset_ms, -HOUR_MS);
    ck_assert_int_eq(error_ms(), 0);
    hear(far, 500, 60);
    ck_assert_ptr_eq(member_clocks_furthest(proposals->peers, context), fixture_peer(near));
    hear(near, 0, 0);
    ck_assert_ptr_null(member_clocks_furthest(proposals->peers, context));
}
END_TEST

START_TEST(late_response_and_older_member_say_nothing_about_the_clock)
{
    hear("n2", -5000, 5000);
    member_clocks_on_response(&fixture.node->peers, context, fixture_peer("n3"), context->now_ms,
                              0);
    ck_assert_int_eq(fixture_peer("n2")->clock.offset_ms, 0);
    ck_assert_int_eq(fixture_peer("n3")->clock.offset_ms, 0);
}
END_TEST

START_TEST(majority_overrules_the_clock_of_the_leader)
{
    hear("n2", 0, 0);
    fixture.wall_ms = NOW_MS + HOUR_MS;
    ck_assert_int_eq(error_ms(), HOUR_MS);
    hear("n3", 0, 0);
    ck_assert_int_eq(error_ms(), 0);
    fixture_advance(context->options->election_timeout_ms);
    ck_assert_int_eq(error_ms(), HOUR_MS);
}
END_TEST

START_TEST(jitter_does_not_break_up_a_majority)
{
    fixture.wall_ms = NOW_MS + HOUR_MS;
    hear("n2", 0, 0);
    hear("n3", 900, 0);
    hear("n3", 1200, 60);
    ck_assert_int_lt(error_ms(), 2000);
    hear("n3", 3000, 60);
    ck_assert_int_eq(error_ms(), HOUR_MS);
}
END_TEST

TEST_SUITE(member_clocks)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_loop_test(tcase, furthest_clock_is_reported_until_it_agrees, 0, 2);
    tcase_add_test(tcase, late_response_and_older_member_say_nothing_about_the_clock);
    tcase_add_test(tcase, majority_overrules_the_clock_of_the_leader);
    tcase_add_test(tcase, jitter_does_not_break_up_a_majority);
}
