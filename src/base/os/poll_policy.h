/* poll_policy.h -- whether busy polling pays, found out by trying it.
 *
 * A look that finds work proves nothing: under a steady load all do, and the node answers no more than it would
 * have. So a trial compares two slices of time, one asleep and one polling, and is won only if clearly more work
 * is done while polling. That is so where clients wait for each answer and a processor is free. It is not so
 * under a fixed rate, under large batches, or beside busy neighbours.
 *
 * Trials add up to a score. Its sign says whether threads poll until the next trial, its size how long that is.
 * A trial that speaks against the score is repeated at once. Chance decides which half comes first, so that no
 * rhythm of the load looks like a gain.
 *
 * Pure: time and work are passed in. Thread: one at a time.
 */
#ifndef RK_BASE_OS_POLL_POLICY_H
#define RK_BASE_OS_POLL_POLICY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"

enum { RK_POLL_SLICE_US = 10 * 1000 };

enum rk_poll_phase {
    RK_POLL_OFF,
    RK_POLL_ON,
    RK_POLL_FIRST_HALF, /* of a trial */
    RK_POLL_SECOND_HALF,
};

/* Since the start. Work is scaled to slices of equal length: polling against sleeping is what was gained. */
struct rk_poll_trials {
    uint64_t won_count;
    uint64_t lost_count;
    uint64_t sleeping_work;
    uint64_t polling_work;
};

/* Begins zeroed, with `prng` seeded. Rates are units of work a second. */
struct rk_poll_policy {
    enum rk_poll_phase phase;
    uint64_t began_us; /* this slice */
    bool is_polling;
    uint64_t sleeping_rate; /* in the last trial */
    uint64_t polling_rate;
    uint32_t unlike_count; /* slices in a row whose load was far from that */
    struct rk_prng prng;
    int32_t score;
    uint32_t slices_left; /* of RK_POLL_ON or RK_POLL_OFF */
    struct rk_poll_trials trials;
};

/* Ends the slice, which has lasted RK_POLL_SLICE_US or more and in which `work_count` units were done. Returns
 * whether threads poll in the next. */
bool rk_poll_policy_next(struct rk_poll_policy *policy, uint64_t now_us, uint64_t work_count);

#endif
