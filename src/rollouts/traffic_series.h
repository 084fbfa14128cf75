/* traffic_series.h -- the recent traffic of an app's candidate and of its stable version, as plain data.
 *
 * traffic_meter.h produces it, traffic_judge.h decides by it, and the API shows it. Times are cluster times.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_SERIES_H
#define RK_ROLLOUTS_TRAFFIC_SERIES_H

#include "statemachine/apps/rollout.h"

enum {
    TRAFFIC_INTERVALS_MAX = 60,
    TRAFFIC_REQUESTS_MIN = 5, /* of each group, for an interval to be compared */
    TRAFFIC_PPM_PER_PERCENT = SM_TRAFFIC_MILLION / 100,
    TRAFFIC_OUTAGE_PPM = 25 * TRAFFIC_PPM_PER_PERCENT,
    /* Once an instance has served so many, chance does not explain another with too few requests. */
    TRAFFIC_AMPLE_REQUESTS = 3 * TRAFFIC_REQUESTS_MIN,
    TRAFFIC_HARMED_INTERVALS = 3, /* fewer are only a burst of errors */
};

struct traffic_interval {
    uint64_t end_ms;
    /* The requests of all instances of a group, with the rates of its typical instance. */
    struct sm_traffic_group candidate;
    struct sm_traffic_group stable;
    /* The baseline: how the candidate's instances differed from the others while all ran the stable version. */
    double errors_offset_ppm;
    double declined_offset_ppm;
    double latency_factor; /* 0: there is no baseline */
    bool is_against_usual; /* no stable instance served, so `stable` is the app's earlier traffic */
    /* Against the usual traffic, the candidate is in an outage that did not begin with its first requests. */
    bool is_new_outage;
};

/* What one instance reports about the origin of its counts. */
struct traffic_source {
    enum sm_traffic_source state;
    uint64_t received_ms;
    char text[SM_TRAFFIC_SOURCE_SIZE_MAX + 1];
};

/* Whether the requests of much of the app fail or are slow as in an outage. */
struct traffic_harm {
    uint64_t last_ms; /* the end of the latest interval with enough requests to tell, or 0 */
    uint64_t intervals_count; /* the harmed ones in a row, up to that one */
};

struct traffic_series {
    uint64_t number;               /* of the latest candidate, or 0 */
    uint64_t requests_count;       /* that it has served, without warm-ups */
    struct sm_traffic_group usual; /* before the rollout; without requests if it is unknown */
    /* Its requests that are in no compared interval yet, including those of warm-ups. */
    struct sm_traffic_group unjudged;

    /* When each of these last happened, or 0. */
    uint64_t received_ms;   /* any instance sent counts */
    uint64_t counted_ms;    /* an instance of the candidate sent usable counts, if only zeros */
    uint64_t warming_ms;    /* an instance of the candidate was warming up */
    uint64_t unreadable_ms; /* an instance of the candidate reported a problem with its metrics */
    uint64_t candidate_ms;  /* an instance of the candidate served a request after its warm-up */
    uint64_t stable_ms;     /* a stable instance served a request */
    uint64_t stable_counted_ms; /* a stable instance sent usable counts, if only zeros */

    bool is_unvisited; /* only the stable instances serve in the open interval */

    /* These two continue from one rollout to the next. */
    struct traffic_harm harm;
    struct traffic_source source; /* the one that most needs attention */

    uint32_t intervals_count;
    struct traffic_interval intervals[TRAFFIC_INTERVALS_MAX]; /* oldest first */
};

static inline bool traffic_is_comparable(const struct traffic_interval *interval)
{
    return interval->candidate.requests_count >= TRAFFIC_REQUESTS_MIN &&
           interval->stable.requests_count >= TRAFFIC_REQUESTS_MIN;
}

/* The time in which an instance switches, warms up and gets a verdict on its requests. */
static inline uint64_t traffic_patience_ms(const struct sm_app_policy *policy)
{
    return policy->ready_timeout_ms + policy->warm_up_ms + sm_app_traffic_timeout_ms(policy);
}

/* `time_ms` may be 0 for never, or in the future. */
static inline bool traffic_is_recent(const struct sm_app_policy *policy, uint64_t time_ms,
                                     uint64_t now_ms)
{
    return time_ms > 0 && now_ms < time_ms + sm_app_traffic_timeout_ms(policy);
}

#endif
