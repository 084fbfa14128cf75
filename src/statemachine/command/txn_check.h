/* txn_check.h -- evaluates a transaction before any of its operations is applied. */
#ifndef RK_STATEMACHINE_COMMAND_TXN_CHECK_H
#define RK_STATEMACHINE_COMMAND_TXN_CHECK_H

#include "statemachine/sm_internal.h"
#include "statemachine/txn.h"

/* Evaluates all operations, appends an error for each that fails, and returns true if none does. `root` is
 * the current state, and `sm` is NULL for a read-only transaction. If `holders` is not NULL, node IDs
 * identify nodes, and each operation's sm_txn_registry_holder() is stored there. */
bool sm_txn_check(const struct sm_root *root, struct sm *sm, const struct sm_place *place,
                  const struct sm_command_txn *txn, struct rk_bytes *holders,
                  struct rk_buf *errors);

#endif
