/* txn_registry.h -- transaction operations on nodes, services and checks. Private to txn*.c and
 * command_txn.c.
 *
 * An operation's key is the row key (registry/key.h), and its value is the record. */
#ifndef RK_STATEMACHINE_COMMAND_TXN_REGISTRY_H
#define RK_STATEMACHINE_COMMAND_TXN_REGISTRY_H

#include "statemachine/sm_internal.h"

/* The registry as it would be after the operations evaluated so far. */
struct txn_registry {
    const struct sm_root *root;
    raft_index index;
    bool identifies_nodes;
    struct omap overlay; /* row key -> struct row_state */
    uint32_t new_count[REGISTRY_KINDS_COUNT];
};

/* Returns the node that a node operation refers to by ID: the one that a get returns instead of a missing name, or
 * the one that a set renames. Returns an empty name for all other operations. */
struct rk_bytes sm_txn_registry_holder(const struct txn_registry *registry,
                                       const struct sm_kv_op *op);
/* Redirects a get to the node `holder`, unless that is empty. The new key is stored in `room`. */
void sm_txn_registry_redirect(struct sm_kv_op *op, struct rk_bytes holder,
                              struct registry_key *room);
/* Removes the node that a checked operation renames, and ends the sessions of a renamed or deleted node. */
void sm_txn_registry_retire(struct sm *sm, raft_index index, const struct sm_kv_op *op,
                            struct rk_bytes holder);

/* Evaluates an operation. If it returns SM_DONE, later operations see its effect in the overlay. */
enum sm_reason sm_txn_registry_check(struct txn_registry *registry, const struct sm_kv_op *op);

/* Applies an operation that passed sm_txn_registry_check(). */
void sm_txn_registry_do(struct sm *sm, raft_index index, const struct sm_kv_op *op);
/* Appends the operation's result row, if it has one. */
void sm_txn_registry_yield(const struct sm_root *root, const struct sm_kv_op *op,
                           struct rk_buf *body);

#endif
