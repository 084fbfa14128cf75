/* poll_policy.h -- decides by experiment whether busy polling raises throughput.
 *
 * Successful polls prove nothing, because under steady load every poll finds work. A trial therefore
 * compares two time slices, one sleeping and one polling, and is won only if polling completes clearly
 * more work. That happens when clients wait for each response and a CPU is free, but not with a fixed
 * request rate, large batches or competing processes.
 *
 * Trial results accumulate in a score. Its sign decides whether threads poll, and its magnitude sets the
 * time until the next trial. A trial that contradicts the score is repeated immediately. The two slices
 * run in random order, so that periodic load does not bias the result.
 *
 * Pure: time and work are passed in. Thread: one at a time. */
#ifndef RK_BASE_OS_POLL_POLICY_H
#define RK_BASE_OS_POLL_POLICY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"

enum { RK_POLL_SLICE_US = 10 * 1000 };

enum rk_poll_phase {
    RK_POLL_OFF,
    RK_POLL_ON,
    RK_POLL_FIRST_HALF, /* first half of a trial */
    RK_POLL_SECOND_HALF,
};

/* Totals since startup. Work is scaled to slices of equal length, so the two sums are comparable. */
struct rk_poll_trials {
    uint64_t won_count;
    uint64_t lost_count;
    uint64_t sleeping_work;
    uint64_t polling_work;
};

/* Initialize by zeroing it and seeding `prng`. Rates are units of work per second. */
struct rk_poll_policy {
    enum rk_poll_phase phase;
    uint64_t began_us; /* start of the current slice */
    bool is_polling;
    uint64_t sleeping_rate; /* in the last trial */
    uint64_t polling_rate;
    uint32_t unlike_count; /* consecutive slices with a rate far from sleeping_rate */
    struct rk_prng prng;
    int32_t score;
    uint32_t slices_left; /* in RK_POLL_ON or RK_POLL_OFF, until the next trial */
    struct rk_poll_trials trials;
};

/* Ends the slice, which has lasted RK_POLL_SLICE_US or more and in which `work_count` units were done. Returns
 * whether threads poll in the next. */
bool rk_poll_policy_next(struct rk_poll_policy *policy, uint64_t now_us, uint64_t work_count);

#endif
