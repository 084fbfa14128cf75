/* txn.h -- encodes a transaction's results, or the errors that rolled it back, as the body of an
 * sm_result. txn.c documents the byte layout.
 *
 * A transaction is fully evaluated before anything changes, and each operation sees the effects of the
 * earlier ones. Thread: any. */
#ifndef RK_STATEMACHINE_TXN_H
#define RK_STATEMACHINE_TXN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "statemachine/command.h"
#include "statemachine/query.h"
#include "statemachine/result.h"

/* Limits on the worst-case JSON size of a transaction's results; see sm_txn_cost(). */
enum { SM_TXN_COST_MAX = 4 << 20, SM_ONCE_COST_MAX = 2 * SM_ONCE_BODY_SIZE_MAX };

/* An operation that failed. */
struct sm_txn_error {
    uint32_t op;             /* its position in the transaction */
    enum sm_reason reason;   /* not SM_DONE */
    raft_index modify_index; /* SM_INDEX_DIFFERS: the key's actual index */
    struct rk_uuid session;  /* SM_SESSION_DIFFERS or a refused delete: the holder, or all zeros */
};

/* Append one entry or error to a body. */
void sm_txn_entry_append(const struct sm_kv_entry *entry, bool has_value, struct rk_buf *buf);
/* The result of an operation on the registry: the key and the record of its row. */
void sm_txn_registered_append(const struct sm_kv_entry *row, struct rk_buf *buf);
void sm_txn_error_append(const struct sm_txn_error *error, struct rk_buf *buf);
/* Returns an upper bound of an entry's size in the JSON response. */
uint64_t sm_txn_cost(uint32_t key_size, uint32_t value_size);

/* Consumes one entry, which points into the body. Returns false at the end, or at a malformed entry, since
 * the body may come from another node. */
bool sm_txn_entry_next(struct rk_bytes *rest, struct sm_kv_entry *ret, bool *ret_has_value);
/* Changes the modify index of the entry that begins at `offset` in the body. */
void sm_txn_entry_set_index(struct rk_buf *body, size_t offset, raft_index modify_index);
/* Whether the next entry is a row of the registry: its key and record (registry/key.h). */
bool sm_txn_next_is_registered(struct rk_bytes rest);
bool sm_txn_error_next(struct rk_bytes *rest, struct sm_txn_error *ret);

/* Runs a read-only transaction at `root`. Sets ret->reason and ret->body as applying it would. */
void sm_txn_read(const struct sm_root *root, const struct sm_command_txn *txn,
                 struct sm_result *ret);
/* Returns true for a read-only verb. */
bool sm_kv_verb_reads(enum sm_kv_verb verb);

#endif
