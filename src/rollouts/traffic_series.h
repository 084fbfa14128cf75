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
    TRAFFIC_FLOWS_MAX = 20,
    TRAFFIC_RECOVERY_INTERVALS = 3, /* without harm, before the app counts as well */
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

/* The requests that some instances completed in a period, and those that they would have completed at their usual rates.
 * The ratio is their load. */
struct traffic_volume {
    double requests;
    double usual_requests;
};

struct traffic_flow {
    uint64_t end_ms;
    struct traffic_volume candidate;
    struct traffic_volume others;
    double extra_requests; /* of instances without a usual rate, which are in neither volume */
    double previous_load;  /* of all instances, before the candidate fell short */
    double previous_gap;   /* the load that the candidate was short of in earlier steps */
    bool is_stuck;         /* far more requests than usual are in progress */
    bool may_be_busy;      /* false if the candidate's instances report that none is */
};

/* What one instance reports about the origin of its counts. */
struct traffic_source {
    enum sm_traffic_source state;
    uint64_t received_ms;
    char text[SM_TRAFFIC_SOURCE_SIZE_MAX + 1];
};

/* The latest run of intervals in which the app was harmed, or was not, with the stable version or the candidate. */
struct traffic_harm_run {
    bool is_harmed;
    uint32_t intervals_count;
    uint64_t since_ms;
    uint64_t last_ms;
};

/* The test of a candidate that has stopped completing requests; see traffic_stall.h. */
struct traffic_stall {
    enum traffic_stall_phase {
        TRAFFIC_STALL_NONE,
        TRAFFIC_STALL_SUSPECTED,
        TRAFFIC_STALL_TESTING, /* the rollout has stepped back */
        TRAFFIC_STALL_ENDED,   /* the instances serve again with the stable version */
        TRAFFIC_STALL_CLEARED, /* they did not; this lasts until the candidate is compared again */
    } phase;
    bool has_ended;          /* a step back has ended one, and no comparison has followed */
    uint64_t returned_count; /* the requests that they have completed during the test */
    /* The candidate must complete so many more before a silence of the whole app counts as a lull. */
    uint64_t owed_count;
    bool is_stuck;   /* one of its instances has requests in progress, but completes none */
    bool is_standby; /* none of them got requests with the stable version either */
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
    uint64_t problem_ms;    /* the same, even if the problem has ended since */
    uint64_t stable_ms;     /* a stable instance served a request */
    uint64_t stable_counted_ms; /* a stable instance sent usable counts, if only zeros */

    /* The candidate's instances used to share the load, but only the stable ones serve in the open interval. */
    bool has_lost_requests;
    bool is_unvisited; /* the same, whether or not they used to share the load */
    struct traffic_stall stall;

    /* These two continue from one rollout to the next. */
    struct traffic_harm_run harm;
    struct traffic_source source; /* the one that most needs attention */

    uint32_t
        short_count; /* flows in which the candidate has been short since an instance switched */
    uint32_t flows_count;
    struct traffic_flow flows[TRAFFIC_FLOWS_MAX]; /* oldest first */

    uint32_t intervals_count;
    struct traffic_interval intervals[TRAFFIC_INTERVALS_MAX]; /* oldest first */
};

static inline bool traffic_is_comparable(const struct traffic_interval *interval)
{
    return interval->candidate.requests_count >= TRAFFIC_REQUESTS_MIN &&
           interval->stable.requests_count >= TRAFFIC_REQUESTS_MIN;
}

static inline void traffic_harm_add(struct traffic_harm_run *run, bool is_harmed, uint64_t now_ms)
{
    if (run->intervals_count == 0 || run->is_harmed != is_harmed) {
        *run = (struct traffic_harm_run){.is_harmed = is_harmed, .since_ms = now_ms};
    }
    run->intervals_count += run->intervals_count < UINT32_MAX;
    run->last_ms = now_ms;
}

/* `time_ms` may be 0 for never, or in the future. */
static inline bool traffic_is_recent(const struct sm_app_policy *policy, uint64_t time_ms,
                                     uint64_t now_ms)
{
    return time_ms > 0 && now_ms < time_ms + sm_app_traffic_timeout_ms(policy);
}

#endif
