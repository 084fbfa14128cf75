/* census.h -- counts and names broken apps and rollouts for the metrics, on every member and a slice at a time.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_APPS_CENSUS_H
#define RK_NODE_APPS_CENSUS_H

#include "base/meter.h"
#include "statemachine/apps/apps.h"

enum {
    APP_CENSUS_SLICE = 256,
    APP_CENSUS_INTERVAL_MS = 1000,
    /* A step is stuck when it has lasted this much longer than its bake time and ready timeout together. */
    APP_CENSUS_STUCK_MS = 15 * 60 * 1000,
};

/* Starts zeroed. */
struct app_census {
    uint64_t due_ms;          /* of the next round */
    raft_index counted_index; /* of the table of apps, when the latest round began */
    bool has_active;          /* a rollout can become stuck without any change */
    uint8_t last_name[SM_APP_NAME_SIZE_MAX];
    uint32_t last_name_size; /* 0: between rounds */
    uint64_t counts[RK_FIGURES];
    struct rk_app_alerts alerts;
};

/* Counts one slice if it is due. Sets the figures at the end of a round. Returns true if the round continues. */
bool app_census_turn(struct app_census *census, const struct sm_root *root, uint64_t now_ms,
                     uint64_t cluster_ms, struct rk_meters *meters);

#endif
