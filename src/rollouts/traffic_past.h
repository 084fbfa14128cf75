/* traffic_past.h -- a substitute for the baseline of an instance that the leader has not watched for long before the rollout.
 *
 * Counts are cumulative, so the first ones that a new leader receives still show how the hosts differed. The estimate is used for
 * a host that the leader has not watched for three intervals. It needs 100 requests, and excuses at most 7 percentage points of errors
 * and twice the latency (traffic_group.c).
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_PAST_H
#define RK_ROLLOUTS_TRAFFIC_PAST_H

#include "rollouts/traffic_meter.h"

/* One instance. Initialize with zeros. */
struct traffic_past {
    struct traffic_counts first;
    uint64_t first_ms;
    uint64_t exposure_ms;        /* for which it may have run the candidate by then */
    struct traffic_counts later; /* what it has served since */
};

/* Records the last sample before the rollout, or else the first one during it. */
void traffic_past_begin(struct traffic_past *past, const struct traffic_subject *subject,
                        const struct traffic_counts *counts, bool is_candidate);
/* Estimates what the instance served before the rollout. Returns zeros if too little is left of the first counts. */
struct traffic_counts traffic_past_counts(const struct traffic_past *past, uint64_t now_ms);

#endif
