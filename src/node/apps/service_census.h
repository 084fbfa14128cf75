/* service_census.h -- counts each service's instances by health for the metrics, a slice at a time. Thread: the node thread. */
#ifndef RK_NODE_APPS_SERVICE_CENSUS_H
#define RK_NODE_APPS_SERVICE_CENSUS_H

#include "base/meter.h"
#include "statemachine/query.h"

/* A slice counts instances and checks. Each adds a rest after the round, so that a large catalog cannot keep the thread busy. */
enum { SERVICE_CENSUS_SLICE = 256, SERVICE_CENSUS_REST_MS = 10, SERVICE_CENSUS_INTERVAL_MS = 1000 };

/* Starts zeroed. */
struct service_census {
    uint64_t due_ms;                  /* of the next round */
    raft_index counted_index;         /* of the catalog, when the latest round began */
    struct rk_service_health current; /* has no name between rounds */
    char node[RK_SERVICE_NAME_SIZE];  /* with `id`, the last instance counted in `current` */
    char id[RK_SERVICE_NAME_SIZE];
    uint32_t down_from; /* in a full list, all services from this position on are down */
    uint64_t down_count;
    struct rk_services services;
};

/* Counts one slice if it is due. Updates `meters` at the end of a round. Returns true if the round continues. */
bool service_census_turn(struct service_census *census, const struct sm_root *root, uint64_t now_ms,
                         struct rk_meters *meters);

#endif
