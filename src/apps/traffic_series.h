/* traffic_series.h -- the recent traffic of an app's candidate and of its stable version, as plain data.
 *
 * traffic_meter.h produces it, traffic_judge.h decides by it, and the API shows it. Times are cluster times.
 */
#ifndef RK_APPS_TRAFFIC_SERIES_H
#define RK_APPS_TRAFFIC_SERIES_H

#include "statemachine/apps/rollout.h"

enum {
    TRAFFIC_INTERVALS_MAX = 60,
    TRAFFIC_REQUESTS_MIN = 5, /* of each group, for an interval to be compared */
};

struct traffic_interval {
    uint64_t end_ms;
    /* The requests of all instances of a group, with the rates of its typical instance. */
    struct sm_traffic_group candidate;
    struct sm_traffic_group stable;
    /* The baseline: how the candidate's instances differed from the others while all ran the stable version. */
    double errors_offset_ppm;
    double latency_factor; /* 0: there is no baseline */
};

struct traffic_series {
    uint64_t number;         /* of the latest candidate, or 0 */
    uint64_t requests_count; /* that it has served, without warm-ups */
    double usual_latency_us; /* before the rollout; 0: unknown */

    /* When each of these last happened, or 0. */
    uint64_t received_ms;       /* any instance sent counts */
    uint64_t counted_ms;        /* an instance of the candidate sent usable counts, if only zeros */
    uint64_t warming_ms;        /* an instance of the candidate was warming up */
    uint64_t stable_ms;         /* a stable instance served a request */
    uint64_t stable_counted_ms; /* a stable instance sent usable counts, if only zeros */

    /* The candidate's instances used to share the load, but only the stable ones serve in the open interval. */
    bool has_lost_requests;

    uint32_t intervals_count;
    struct traffic_interval intervals[TRAFFIC_INTERVALS_MAX]; /* oldest first */
};

static inline bool traffic_is_comparable(const struct traffic_interval *interval)
{
    return interval->candidate.requests_count >= TRAFFIC_REQUESTS_MIN &&
           interval->stable.requests_count >= TRAFFIC_REQUESTS_MIN;
}

/* `time_ms` may be 0 for never, or in the future. */
static inline bool traffic_is_recent(const struct sm_app_policy *policy, uint64_t time_ms,
                                     uint64_t now_ms)
{
    return time_ms > 0 && now_ms < time_ms + sm_app_traffic_timeout_ms(policy);
}

#endif
