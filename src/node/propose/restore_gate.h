/* restore_gate.h -- on the leader: keeps other entries out of the log while a backup is being restored,
 * because the parts of a restore count only if they are consecutive (statemachine/image/restore.h).
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_RESTORE_GATE_H
#define RK_NODE_PROPOSE_RESTORE_GATE_H

#include "node/common/context.h"

/* A zeroed gate is open. */
struct restore_gate {
    uint64_t id; /* the restore in progress; 0: none */
    raft_term term;
    uint64_t heard_ms; /* when its latest part arrived */
};

/* Decides whether `command` may be proposed. Errors: RK_RESTORING (it is not a part of the restore in
 * progress), RK_CONFLICT (it is a part of a restore that has ended), RK_CORRUPT. */
RK_MUST_USE enum rk_status restore_gate_admit(struct restore_gate *gate,
                                              const struct node_context *context,
                                              struct rk_bytes command);
/* The gate opens when the leadership in which it was closed ends. */
bool restore_gate_is_closed(const struct restore_gate *gate, const struct node_context *context);
/* When the restore counts as abandoned, unless another part arrives; UINT64_MAX: the gate is open. */
uint64_t restore_gate_deadline_ms(const struct restore_gate *gate,
                                  const struct node_context *context);

#endif
