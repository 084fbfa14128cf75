/* The busy-polling policy under simulated loads, in virtual time. */
#include "base/os/poll_policy.h"

#include "base/prng.h"
#include "support/run.h"

enum { SECOND = 1000 * 1000 / RK_POLL_SLICE_US, MINUTE = 60 * SECOND, SEEDS = 20 };

static struct rk_poll_policy policy;
static struct rk_prng prng;
static bool is_polling;

static void setup(void)
{
    policy = (struct rk_poll_policy){.score = 0};
    rk_prng_seed(&prng, 1);
    rk_prng_seed(&policy.prng, 2);
    is_polling = false;
}

static uint64_t exactly(uint64_t mean)
{
    return mean;
}

/* Draws a number of independent arrivals with the given mean. */
static uint64_t by_chance(uint64_t mean)
{
    uint64_t count = 0;

    for (uint64_t i = 0; i < 8 * mean; i++) {
        count += rk_prng_below(&prng, 8) == 0;
    }
    return count;
}

static uint64_t with_stalls(uint64_t mean)
{
    return rk_prng_below(&prng, 20) == 0 ? mean / 4 : mean;
}

/* `sleeping` and `polling` are the work per slice in each mode. Returns the number of polled slices. */
static uint32_t play(uint32_t slices, uint64_t (*draw)(uint64_t), uint64_t sleeping,
                     uint64_t polling)
{
    uint32_t polled = 0;

    for (uint32_t i = 0; i < slices; i++) {
        polled += is_polling;
        is_polling = rk_poll_policy_next(&policy, policy.began_us + RK_POLL_SLICE_US,
                                         draw(is_polling ? polling : sleeping));
    }
    return polled;
}

START_TEST(idle_node_and_rare_requests_never_poll)
{
    ck_assert_uint_eq(play(MINUTE, exactly, 0, 0), 0);
    ck_assert_uint_eq(play(MINUTE, exactly, 4, 8), 0);
}
END_TEST

START_TEST(client_that_gains_is_polled_for_within_its_first_second)
{
    ck_assert_uint_ge(play(SECOND, exactly, 20, 30), 95);
}
END_TEST

START_TEST(stalls_of_the_disk_do_not_end_what_pays)
{
    ck_assert_uint_ge(play(MINUTE, with_stalls, 20, 30), MINUTE * 90 / 100);
}
END_TEST

START_TEST(small_gain_is_not_worth_it)
{
    ck_assert_uint_le(play(MINUTE, exactly, 400, 420), MINUTE / 100);
}
END_TEST

START_TEST(fixed_rate_is_not_polled_for)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        rk_prng_seed(&prng, seed);
        ck_assert_uint_le(play(MINUTE, by_chance, 10, 10), MINUTE * 15 / 100);
    }
    ck_assert_uint_le(play(10 * MINUTE, by_chance, 10, 10), 10 * MINUTE * 5 / 100);
    ck_assert_uint_le(play(MINUTE, by_chance, 100, 100), MINUTE / 100);
}
END_TEST

START_TEST(busy_neighbour_ends_polling)
{
    (void)play(SECOND, exactly, 20, 40);
    ck_assert_uint_le(play(SECOND, exactly, 20, 2), 7);
    ck_assert_uint_le(play(MINUTE, exactly, 20, 2), MINUTE / 200);
}
END_TEST

START_TEST(polling_ends_with_the_load)
{
    (void)play(SECOND, exactly, 20, 40);
    ck_assert_uint_eq(play(MINUTE, exactly, 0, 0), 1);
}
END_TEST

START_TEST(polling_returns_when_the_neighbour_has_left)
{
    (void)play(MINUTE, exactly, 20, 2);
    (void)play(3 * SECOND, exactly, 20, 40);
    ck_assert_uint_ge(play(SECOND, exactly, 20, 40), 95);
}
END_TEST

START_TEST(client_after_a_crowd_does_not_wait_for_the_next_trial)
{
    (void)play(MINUTE, exactly, 400, 400);
    policy.slices_left = 2 * SECOND;
    ck_assert_uint_ge(play(SECOND, exactly, 20, 40), 80);
}
END_TEST

START_TEST(trials_tell_what_was_gained)
{
    (void)play(3, exactly, 20, 30);
    ck_assert_uint_eq(policy.trials.won_count, 1);
    ck_assert_uint_eq(policy.trials.lost_count, 0);
    ck_assert_uint_eq(policy.trials.sleeping_work, 20);
    ck_assert_uint_eq(policy.trials.polling_work, 30);
}
END_TEST

static uint64_t period;

static uint64_t rising_and_falling(uint64_t least)
{
    return least << (policy.began_us / RK_POLL_SLICE_US % period);
}

START_TEST(rhythm_of_the_load_is_no_gain)
{
    for (period = 2; period <= 5; period++) {
        ck_assert_uint_le(play(10 * MINUTE, rising_and_falling, 10, 10), 10 * MINUTE * 6 / 100);
    }
}
END_TEST

START_TEST(time_asleep_counts_towards_the_next_trial)
{
    (void)play(MINUTE, exactly, 20, 20);
    (void)rk_poll_policy_next(&policy, policy.began_us + (uint64_t)MINUTE * RK_POLL_SLICE_US, 0);
    ck_assert_uint_ge(play(SECOND, exactly, 20, 40), 90);
}
END_TEST

TEST_SUITE(poll_policy)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, idle_node_and_rare_requests_never_poll);
    tcase_add_test(tcase, client_that_gains_is_polled_for_within_its_first_second);
    tcase_add_test(tcase, stalls_of_the_disk_do_not_end_what_pays);
    tcase_add_test(tcase, small_gain_is_not_worth_it);
    tcase_add_test(tcase, fixed_rate_is_not_polled_for);
    tcase_add_test(tcase, busy_neighbour_ends_polling);
    tcase_add_test(tcase, polling_ends_with_the_load);
    tcase_add_test(tcase, polling_returns_when_the_neighbour_has_left);
    tcase_add_test(tcase, client_after_a_crowd_does_not_wait_for_the_next_trial);
    tcase_add_test(tcase, trials_tell_what_was_gained);
    tcase_add_test(tcase, rhythm_of_the_load_is_no_gain);
    tcase_add_test(tcase, time_asleep_counts_towards_the_next_trial);
}
