/* traffic.h -- the leader's verdict on the requests that a candidate serves, as plans and rollouts store it.
 *
 * Thread: any; no state. The values of the enum are stored on disk.
 */
#ifndef RK_STATEMACHINE_APPS_TRAFFIC_H
#define RK_STATEMACHINE_APPS_TRAFFIC_H

#include "base/codec.h"

enum { SM_TRAFFIC_MILLION = 1000 * 1000 };

enum sm_traffic_state {
    SM_TRAFFIC_NONE, /* the app sends no counts; any other state needs SM_GUARANTEES_LEVEL */
    SM_TRAFFIC_COMPARING,
    /* The step waits. */
    SM_TRAFFIC_MIN_REQUESTS,
    SM_TRAFFIC_MISSING,
    SM_TRAFFIC_OUTAGE,
    /* Health decides. */
    SM_TRAFFIC_NO_STABLE,
    SM_TRAFFIC_IDLE,
    /* The rollout fails. */
    SM_TRAFFIC_ERRORS,
    SM_TRAFFIC_LATENCY,

    /* The remaining states need SM_EVIDENCE_LEVEL. The step waits. */
    SM_TRAFFIC_UNVISITED,  /* the canary gets no requests, although the stable instances do */
    SM_TRAFFIC_UNREADABLE, /* `app run` cannot read the canary's metrics */
    SM_TRAFFIC_SUSPECT,    /* the evidence against the candidate is open, and no more arrives */
    /* The rollout fails. */
    SM_TRAFFIC_DECLINED, /* redirects and client errors */
    SM_TRAFFIC_LOST,     /* requests hang or vanish; `stable` has the number that was expected */
};
enum { SM_TRAFFIC_STATES_COUNT = SM_TRAFFIC_LOST + 1 };

/* The instances of one version over some period. */
struct sm_traffic_group {
    uint64_t requests_count;
    uint32_t errors_ppm; /* per million requests */
    uint32_t latency_us; /* the mean */
    /* These need SM_EVIDENCE_LEVEL. Older clients do not count declined requests. */
    bool has_declined;
    uint32_t declined_ppm;
};

struct sm_traffic {
    enum sm_traffic_state state;
    uint64_t stable_number;
    struct sm_traffic_group candidate;
    struct sm_traffic_group stable;

    /* The remaining fields need SM_EVIDENCE_LEVEL. */
    bool is_suspect;       /* only good requests can clear the candidate */
    bool is_against_usual; /* `stable` includes traffic from before the rollout */
    /* The typical interval before the rollout, for a new leader. It has no requests if it is unknown. */
    struct sm_traffic_group usual;
};

/* What an instance reports about the origin of its counts. The values are sent between members. */
enum sm_traffic_source {
    SM_TRAFFIC_SOURCE_NONE,
    SM_TRAFFIC_SOURCE_IDLE,
    SM_TRAFFIC_SOURCE_COUNTING,
    SM_TRAFFIC_SOURCE_INEXACT,
    SM_TRAFFIC_SOURCE_PROBLEM, /* the counts mean nothing */
};
enum { SM_TRAFFIC_SOURCE_SIZE_MAX = 512 };

static inline bool sm_traffic_has_failed(const struct sm_traffic *traffic)
{
    return traffic->state == SM_TRAFFIC_ERRORS || traffic->state == SM_TRAFFIC_LATENCY ||
           traffic->state == SM_TRAFFIC_DECLINED || traffic->state == SM_TRAFFIC_LOST;
}

/* The feature level that is needed to read the verdict. */
uint32_t sm_traffic_level(const struct sm_traffic *traffic);
/* Whether a new verdict must be logged. One that differs only in the numbers of the comparison need not be. */
bool sm_traffic_differs(const struct sm_traffic *traffic, const struct sm_traffic *stored);

/* The field SourceState of a heartbeat. */
const char *sm_traffic_source_text(enum sm_traffic_source source);
/* The field State of the API. */
const char *sm_traffic_state_text(enum sm_traffic_state state);

/* Writes nothing for SM_TRAFFIC_NONE. */
void sm_traffic_write(struct rk_buf *out, const struct sm_traffic *traffic);
void sm_traffic_read(struct rk_reader *in, struct sm_traffic *ret);

#endif
