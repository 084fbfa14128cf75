/* txn_check.h -- evaluates a transaction before any of its operations is applied. */
#ifndef RK_STATEMACHINE_COMMAND_TXN_CHECK_H
#define RK_STATEMACHINE_COMMAND_TXN_CHECK_H

#include "statemachine/sm_internal.h"
#include "statemachine/txn.h"

/* Evaluates all operations and appends an error for each that fails; true: none does. `sm` is NULL
 * for a transaction that only reads; `root` is what it holds now. If `holders` is not NULL, node
 * IDs identify nodes, and each operation's sm_txn_registry_holder() is stored there. */
bool sm_txn_check(const struct sm_root *root, struct sm *sm, const struct sm_place *place,
                  const struct sm_command_txn *txn, struct rk_bytes *holders,
                  struct rk_buf *errors);

#endif
