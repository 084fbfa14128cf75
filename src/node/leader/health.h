/* health.h -- the leader's failure detector for members. It keeps the catalog's table of nodes
 * (statemachine/catalog.h) in line with the configuration and with the members' reachability.
 *
 * Only differences are proposed, so a healthy cluster writes nothing, and a new leader continues the work of
 * the previous one. A member becomes critical after `health-timeout` without a response to this leader. That
 * time starts with the leadership at the earliest, so an election, a restart or a short network outage
 * invalidates no session.
 *
 * Long before that, the leader takes a member that fails to respond off the roster of health checks
 * (checks/roster.h), so that the others run its checks. That changes no status and invalidates no session. The
 * member puts itself back when it returns.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_HEALTH_H
#define RK_NODE_LEADER_HEALTH_H

#include "node/propose/proposals.h"

enum {
    HEALTH_SCAN_MS = 200,   /* the interval between scans of the members */
    HEALTH_STALL_MS = 1000, /* an iteration that is later than this means that this node stalled */
    HEALTH_HANDOVER_MS = 750, /* a member's checks move after requests to it fail this long */
};

struct node_health {
    struct proposals *proposals;   /* borrowed */
    struct raft_entry_id proposed; /* the latest entry */
    uint64_t due_ms;               /* the time of the next scan */
    uint64_t last_turn_ms;
    uint64_t resumed_ms; /* the end of this node's latest stall */
};

/* Proposes one entry for each node whose row is out of date. */
void health_turn(struct node_health *health);
uint64_t health_deadline_ms(const struct node_health *health); /* UINT64_MAX: none */

#endif
