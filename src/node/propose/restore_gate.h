/* restore_gate.h -- on the leader: from the beginning of a restore that it has proposed to its end nothing
 * else is proposed, since the parts count only one behind the other (statemachine/image/restore.h).
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_RESTORE_GATE_H
#define RK_NODE_PROPOSE_RESTORE_GATE_H

#include "node/common/context.h"
#include "node/propose/leader.h"

/* Zeroed: open. */
struct restore_gate {
    uint64_t id; /* of the restore; 0: open */
    raft_term term;
    uint64_t heard_ms; /* its last part came */
};

/* Whether the command may be proposed now: RK_OK; RK_RESTORING, a restore is under way and this is not
 * its next part; RK_CONFLICT, a part of one that is over; RK_CORRUPT. */
RK_MUST_USE enum rk_status restore_gate_admit(struct restore_gate *gate,
                                              const struct node_context *context,
                                              struct rk_bytes command);
/* It is closed only for the term in which this node leads. */
bool restore_gate_is_closed(const struct restore_gate *gate, const struct node_context *context);
/* When the restore counts as abandoned, unless its next part comes; UINT64_MAX: the gate is open. */
uint64_t restore_gate_deadline_ms(const struct restore_gate *gate,
                                  const struct node_context *context);
/* Ends a restore that is abandoned: what was gathered is given up everywhere, and snapshots are taken again. */
void restore_gate_turn(struct restore_gate *gate, const struct node_context *context,
                       struct node *node);

#endif
