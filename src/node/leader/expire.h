/* expire.h -- expiry of sessions, keys and other state that has a deadline in cluster time.
 *
 * State expires only through a log entry, which only the leader proposes. At most one such entry is in
 * flight, and it is never forwarded to another node. Thread: the node thread. */
#ifndef RK_NODE_LEADER_EXPIRE_H
#define RK_NODE_LEADER_EXPIRE_H

#include "node/propose/proposals.h"
#include "statemachine/cluster_time.h"

enum { EXPIRY_RETRY_MS = 50 }; /* the interval between entries, unless there is a backlog */

struct node_expiry {
    struct proposals *proposals; /* borrowed, like `time` */
    const struct cluster_time *time;
    struct raft_entry_id proposed; /* the latest entry */
    uint64_t retry_ms;             /* the earliest time for the next entry */
};

/* Proposes to expire as many of the overdue items as fit into one entry. */
void expiry_turn(struct node_expiry *expiry);
uint64_t expiry_deadline_ms(const struct node_expiry *expiry); /* UINT64_MAX: none */

#endif
