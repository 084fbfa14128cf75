/* incarnation.h -- records which process sends the heartbeats of an instance.
 *
 * The record outlives its instance, so that a late heartbeat cannot register a stopped process again.
 *
 * Thread: the node thread. The two readers work on any thread that holds the root. */
#ifndef RK_STATEMACHINE_APPS_INCARNATION_H
#define RK_STATEMACHINE_APPS_INCARNATION_H

#include "omap/omap.h"
#include "statemachine/query.h"

struct sm_apps;

/* The limits on the records of instances that have left the catalog. */
enum { SM_DEPARTED_MAX = 16384, SM_DEPARTED_KEEP_MS = 10 * 60 * 1000 };

enum sm_incarnation_state {
    SM_INCARNATION_LISTED,
    SM_INCARNATION_REMOVED, /* by the cluster or by another client, so it may return */
    SM_INCARNATION_STOPPED,
};

struct sm_incarnation {
    uint64_t number;
    uint64_t sequence; /* of its last logged heartbeat */
    uint64_t restarts;
    uint64_t exits;  /* of its program, as it has counted them */
    uint32_t digest; /* of its registration */
    enum sm_incarnation_state state;
};

/* Returns zeros if there is no record. */
struct sm_incarnation sm_incarnation_get(const struct sm_root *root, struct rk_bytes node,
                                         struct rk_bytes id);
bool sm_incarnation_row_is_legal(const struct omap_entry *row);

/* Also drops a few records that exceed the limits. */
void sm_incarnation_put(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes id,
                        struct sm_incarnation incarnation);
/* The instance has left the catalog. */
void sm_incarnation_leave(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes id);
/* Adds the secondary index entry of a legal row. */
void sm_incarnation_order(struct sm_apps *apps, const struct omap_entry *row);

#endif
