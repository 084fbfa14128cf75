#include "base/os/poll_policy.h"

#include <stdlib.h>

#include "base/assert.h"

enum {
    SECOND_US = 1000 * 1000,
    RATE_MIN = 500,        /* below it, requests are further apart than a thread would poll */
    GAIN_PERCENT_MIN = 10, /* a smaller gain does not justify the CPU time */
    GAIN_PERCENT_MAX = 35, /* caps gains and losses, so one disk stall cannot dominate */
    SCORE_PER_DOUBLING = 12,
    SCORE_MAX = 6 * SCORE_PER_DOUBLING,  /* on for 0.64 s */
    SCORE_MIN = -8 * SCORE_PER_DOUBLING, /* off for 2.56 s */
    OTHER_LOAD_FACTOR = 3,
    OTHER_LOAD_SLICES = 10,
};

static int32_t clamped(int64_t value, int32_t min, int32_t max)
{
    return (int32_t)(value < min ? min : value > max ? max : value);
}

static void keep(struct rk_poll_policy *policy, bool is_on, uint32_t slices)
{
    policy->phase = is_on ? RK_POLL_ON : RK_POLL_OFF;
    policy->is_polling = is_on;
    policy->slices_left = slices;
    policy->unlike_count = 0;
}

/* -- trials -- */

static void begin_trial(struct rk_poll_policy *policy, uint64_t rate)
{
    if (rate < RATE_MIN) {
        keep(policy, false, 1);
        return;
    }
    policy->phase = RK_POLL_FIRST_HALF;
    policy->is_polling = rk_prng_below(&policy->prng, 2) == 1;
}

/* The gain is relative to the mean of both rates, so that noise cancels out. */
static int32_t trial_score(int64_t sleeping, int64_t polling)
{
    const int64_t gain_percent = 200 * (polling - sleeping) / (polling + sleeping + 1);

    return clamped(gain_percent, -GAIN_PERCENT_MAX, GAIN_PERCENT_MAX) - GAIN_PERCENT_MIN;
}

static void count_trial(struct rk_poll_trials *trials, bool is_won, uint64_t sleeping_rate,
                        uint64_t polling_rate)
{
    trials->won_count += is_won;
    trials->lost_count += !is_won;
    trials->sleeping_work += sleeping_rate * RK_POLL_SLICE_US / SECOND_US;
    trials->polling_work += polling_rate * RK_POLL_SLICE_US / SECOND_US;
}

static void end_trial(struct rk_poll_policy *policy, uint64_t rate)
{
    const int32_t score =
        trial_score((int64_t)policy->sleeping_rate, (int64_t)policy->polling_rate);
    const bool is_won = score > 0;

    count_trial(&policy->trials, is_won, policy->sleeping_rate, policy->polling_rate);
    policy->score = clamped(policy->score + score, SCORE_MIN, SCORE_MAX);
    if (is_won == (policy->score > 0)) {
        keep(policy, is_won, UINT32_C(1) << (abs(policy->score) / SCORE_PER_DOUBLING));
    } else {
        begin_trial(policy, rate);
    }
}

static void after_half(struct rk_poll_policy *policy, uint64_t rate)
{
    *(policy->is_polling ? &policy->polling_rate : &policy->sleeping_rate) = rate;
    if (policy->phase == RK_POLL_SECOND_HALF) {
        end_trial(policy, rate);
        return;
    }
    policy->phase = RK_POLL_SECOND_HALF;
    policy->is_polling = !policy->is_polling;
}

/* -- between trials -- */

/* Starts a trial early if throughput drops, because the load ended or another process needs the CPU. */
static void after_on(struct rk_poll_policy *policy, uint64_t rate)
{
    policy->slices_left--;
    if (policy->slices_left == 0 || rate < RATE_MIN || 4 * rate < 3 * policy->sleeping_rate) {
        begin_trial(policy, rate);
    }
}

static bool is_unlike(uint64_t rate, uint64_t tried_rate)
{
    return rate >= RATE_MIN &&
           (rate * OTHER_LOAD_FACTOR < tried_rate || rate > tried_rate * OTHER_LOAD_FACTOR);
}

/* Discounts the score after a lasting change in load, since earlier trials no longer apply. */
static void after_off(struct rk_poll_policy *policy, uint64_t rate, uint64_t slices)
{
    policy->unlike_count = is_unlike(rate, policy->sleeping_rate) ? policy->unlike_count + 1 : 0;
    if (policy->unlike_count == OTHER_LOAD_SLICES) {
        policy->score = clamped(policy->score, SCORE_MIN / 3, SCORE_MAX);
        begin_trial(policy, rate);
    } else if (slices >= policy->slices_left) {
        begin_trial(policy, rate);
    } else {
        policy->slices_left -= (uint32_t)slices;
    }
}

bool rk_poll_policy_next(struct rk_poll_policy *policy, uint64_t now_us, uint64_t work_count)
{
    RK_ASSERT(now_us >= policy->began_us + RK_POLL_SLICE_US);
    const uint64_t span_us = now_us - policy->began_us;
    const uint64_t rate = work_count * SECOND_US / span_us;

    if (policy->phase == RK_POLL_OFF) {
        after_off(policy, rate, span_us / RK_POLL_SLICE_US);
    } else if (policy->phase == RK_POLL_ON) {
        after_on(policy, rate);
    } else {
        after_half(policy, rate);
    }
    policy->began_us = now_us;
    return policy->is_polling;
}
