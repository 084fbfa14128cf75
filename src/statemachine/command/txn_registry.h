/* txn_registry.h -- what a transaction does to nodes, services and checks; for txn*.c and command_txn.c alone.
 *
 * The key of such an operation is that of the row that it is about (registry/key.h), its value the record.
 */
#ifndef RK_STATEMACHINE_COMMAND_TXN_REGISTRY_H
#define RK_STATEMACHINE_COMMAND_TXN_REGISTRY_H

#include "statemachine/sm_internal.h"

/* What the operations so far would have made of the registry. */
struct txn_registry {
    const struct sm_root *root;
    raft_index index;
    bool identifies_nodes;
    struct omap overlay; /* a row's key: its struct row_state */
    uint32_t new_count[REGISTRY_KINDS_COUNT];
};

/* Returns the node that a node operation refers to by ID: the one that a get returns instead of a missing name, or
 * the one that a set renames. Returns an empty name for all other operations. */
struct rk_bytes sm_txn_registry_holder(const struct txn_registry *registry,
                                       const struct sm_kv_op *op);
/* Points a get at its holder, if it has one. The new key is stored in `room`. */
void sm_txn_registry_redirect(struct sm_kv_op *op, struct rk_bytes holder,
                              struct registry_key *room);
/* Removes the node that a checked operation renames, and ends the sessions of a renamed or deleted node. */
void sm_txn_registry_retire(struct sm *sm, raft_index index, const struct sm_kv_op *op,
                            struct rk_bytes holder);

/* What the operation would find. SM_DONE: it can be done, and counts as done from here on. */
enum sm_reason sm_txn_registry_check(struct txn_registry *registry, const struct sm_kv_op *op);

/* Does what was checked. */
void sm_txn_registry_do(struct sm *sm, raft_index index, const struct sm_kv_op *op);
/* Appends the row, unless the operation yields none. */
void sm_txn_registry_yield(const struct sm_root *root, const struct sm_kv_op *op,
                           struct rk_buf *body);

#endif
