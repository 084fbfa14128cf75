/* host_liveness.h -- TTL updates as evidence that a host is alive.
 *
 * The member that probes a host does not see its TTL updates; only the leader does. So the leader discards
 * reports that would make the serfHealth of a host critical while its updates arrive, and makes a critical
 * serfHealth pass when one arrives.
 *
 * Thread: the node thread, at the leader.
 */
#ifndef RK_NODE_LEADER_HOST_LIVENESS_H
#define RK_NODE_LEADER_HOST_LIVENESS_H

#include "node/leader/check_timers.h"

/* Replaces REGISTRY_HOST_EVIDENCE_MS_MAX once an update has made a critical serfHealth pass. */
enum { HOST_LIVENESS_REVIVED_MS_MAX = 60 * 60 * 1000 };

/* The leader's view of TTL checks; all borrowed. */
struct host_liveness {
    const struct registry_root *root;
    const struct check_timers *timers;
    const struct check_clock *clock;
    raft_term term;
};

/* Finds the node's serfHealth. Returns false unless it is that of a host, and critical. */
bool host_liveness_find_critical(const struct registry_root *root, struct rk_bytes node,
                                 struct registry_item *ret);
/* Appends the report item (registry/report.h) that makes this critical serfHealth pass. */
void host_liveness_report(const struct registry_item *check, struct rk_buf *items);
/* Appends to `kept` the report items that no recent TTL update contradicts. */
void host_liveness_filter(const struct host_liveness *liveness, struct rk_bytes items,
                          struct rk_buf *kept);

#endif
