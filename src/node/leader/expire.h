/* expire.h -- what has come to its end in cluster time is ended by an entry that the leader proposes, and
 * nobody else: one entry at a time. Thread: the node thread. */
#ifndef RK_NODE_LEADER_EXPIRE_H
#define RK_NODE_LEADER_EXPIRE_H

#include "node/common/context.h"
#include "node/propose/leader.h"
#include "statemachine/cluster_time.h"
#include "statemachine/sm.h"

enum { EXPIRY_RETRY_MS = 50 }; /* between two entries, unless what they end is late */

/* Zeroed: none was proposed. */
struct node_expiry {
    struct raft_entry_id proposed; /* the last entry of it that this leader proposed */
    uint64_t retry_ms;             /* none is proposed before */
};

/* Proposes the end of what is over, as much of it as one entry may end. */
void expiry_turn(struct node_expiry *expiry, const struct node_context *context,
                 const struct cluster_time *time, const struct sm *sm, struct node *node);
/* When there is something to propose; UINT64_MAX: not before something else has happened. */
uint64_t expiry_deadline_ms(const struct node_expiry *expiry, const struct node_context *context,
                            const struct cluster_time *time, const struct sm *sm);

#endif
