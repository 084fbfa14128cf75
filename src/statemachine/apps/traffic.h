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
};

/* The instances of one version over some period. */
struct sm_traffic_group {
    uint64_t requests_count;
    uint32_t errors_ppm; /* per million requests */
    uint32_t latency_us; /* the mean */
};

struct sm_traffic {
    enum sm_traffic_state state;
    uint64_t stable_number;
    struct sm_traffic_group candidate;
    struct sm_traffic_group stable;
};

static inline bool sm_traffic_has_failed(const struct sm_traffic *traffic)
{
    return traffic->state >= SM_TRAFFIC_ERRORS;
}

/* The field State of the API. */
const char *sm_traffic_state_text(enum sm_traffic_state state);

/* Writes nothing for SM_TRAFFIC_NONE. */
void sm_traffic_write(struct rk_buf *out, const struct sm_traffic *traffic);
void sm_traffic_read(struct rk_reader *in, struct sm_traffic *ret);

#endif
