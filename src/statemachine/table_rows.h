/* table_rows.h -- names the numbers in the rows of the tables that reuse the fields of a key.
 *
 * Each function fills *ret from a row, whose bytes it borrows. It returns false if the row does not have the layout of its
 * table, which only a damaged snapshot can cause. Deadlines are in cluster time.
 *
 * Thread: any, on a held root. */
#ifndef RK_STATEMACHINE_TABLE_ROWS_H
#define RK_STATEMACHINE_TABLE_ROWS_H

#include "omap/omap.h"
#include "statemachine/schemas.h"

struct sm_tombstone_row {
    raft_index delete_index; /* the latest deletion, as a key or as a prefix */
    raft_index prefix_index; /* the latest deletion as a prefix, or 0 */
};
bool sm_tombstone_row_read(const struct omap_entry *row, struct sm_tombstone_row *ret);

struct sm_lock_row {
    struct rk_bytes key;
    struct rk_bytes session;
    raft_index acquire_index;
    bool is_protected;
};
bool sm_lock_row_read(const struct omap_entry *row, struct sm_lock_row *ret);

struct sm_delay_row {
    struct rk_bytes key;
    uint64_t ends_ms; /* until then, the key cannot be locked */
};
bool sm_delay_row_read(const struct omap_entry *row, struct sm_delay_row *ret);

struct sm_session_row {
    struct rk_bytes id;
    struct rk_bytes record; /* for session_record_decode() */
    uint64_t ends_ms;       /* 0: never; or SM_SESSION_OVERDUE */
    raft_index modify_index;
    raft_index renew_index;
};
bool sm_session_row_read(const struct omap_entry *row, struct sm_session_row *ret);

/* The table `tokens` holds idempotency keys. */
struct sm_once_row {
    struct rk_bytes key;
    struct rk_bytes fingerprint; /* of the request */
    struct rk_bytes result;      /* for sm_result_decode() */
    struct rk_bytes client;      /* may be empty */
    uint64_t ends_ms;
};
bool sm_once_row_read(const struct omap_entry *row, struct sm_once_row *ret);

struct sm_ttl_row {
    struct rk_bytes key;
    uint64_t ttl_ms;
    uint64_t ends_ms;
    raft_index write_index; /* of the write that set the TTL */
};
bool sm_ttl_row_read(const struct omap_entry *row, struct sm_ttl_row *ret);

bool sm_schema_row_read(const struct omap_entry *row, struct sm_schema *ret);

#endif
