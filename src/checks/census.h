/* census.h -- counts health checks by status, for metrics. A recount follows any change and runs in
 * slices, because the catalog may be too large to scan in one loop iteration or metrics request.
 *
 * Thread: one at a time. Memory: initialize with zeros. */
#ifndef RK_CHECKS_CENSUS_H
#define RK_CHECKS_CENSUS_H

#include "base/meter.h"
#include "statemachine/query.h"

enum { CENSUS_SLICE = 2048, CENSUS_PAUSE_MS = 200 };

struct census {
    uint64_t due_ms;
    raft_index index; /* index of the checks table when the last count began */
    raft_index restored_index;
    struct registry_key after; /* last check counted; empty between counts */
    uint64_t counts[REGISTRY_CRITICAL + 1];
};

/* Counts a slice if one is due. A finished count goes to the RK_FIGURE_CHECKS_* of `meters`. */
void census_turn(struct census *census, const struct sm_root *root, uint64_t now_ms,
                 struct rk_meters *meters);

#endif
