/* log_rows.h -- stores log entries in the `log` table of raft.db, for log_store_sqlite.c.
 *
 * A row holds the frames of consecutive entries, and its key is the index of the last one. In database format 2, each
 * row has one entry. The first write converts it to format 3, which
 * packs the entries of a transaction into few rows, because SQLite's cost of inserting and
 * deleting is mostly per row, and because it frees the overflow pages of a large row without writing them.
 *
 * In format 4, a row can be encrypted as a whole.
 *
 * Compaction deletes whole rows, so the first row can start with entries that precede the log's base.
 *
 * Thread: the store's. The functions that return an int return an SQLite result code.
 */
#ifndef RK_STORAGE_LOG_ROWS_H
#define RK_STORAGE_LOG_ROWS_H

#include "base/buf.h"
#include "encryption/seal.h"
#include "storage/log_db.h"

enum {
    LOG_ROW_ENTRIES_MAX = 64,
    LOG_ROW_SIZE_MAX = 64 << 10, /* a larger entry has a row of its own */
    LOG_ROWS_STATEMENTS_COUNT = 6,
};

struct log_rows {
    bool is_packing;      /* the database has format 3 or 4 */
    struct key_id key;    /* for new rows */
    uint64_t incarnation; /* of the directory, to which encrypted rows are bound */
    sqlite3_stmt *statements[LOG_ROWS_STATEMENTS_COUNT];
    const struct raft_entry *waiting[LOG_ROW_ENTRIES_MAX]; /* borrowed until they are flushed */
    uint32_t waiting_count;
    uint32_t waiting_size;
    struct rk_buf packed;
    struct rk_buf sealed; /* the row that is being written */
    struct rk_buf opened; /* the row that is being read */
};

/* `rows` is zeroed. Call log_rows_close() even after an error. */
int log_rows_open(struct log_rows *rows, sqlite3 *db);
void log_rows_close(struct log_rows *rows);

/* Appends an entry. Call log_rows_flush() before any other change to the table, and before the commit. */
int log_rows_append(struct log_rows *rows, const struct raft_entry *entry);
int log_rows_flush(struct log_rows *rows);

/* Deletes the entries from `from` on, which may be corrupt. */
int log_rows_truncate(struct log_rows *rows, raft_index from);

/* Removes the entries up to `base` that compaction has left in the first row. */
int log_rows_trim(struct log_rows *rows, raft_index base);

/* Counts the entries after `base` in the fewest rows that hold `bytes`, without reading their frames. */
int log_rows_count_oldest(struct log_rows *rows, raft_index base, uint64_t bytes, uint64_t *ret);

/* Finds the index that the last frame of the row `key` has, even if the key disagrees. 0: a frame is corrupt. */
int log_rows_last_index(struct log_rows *rows, raft_index key, raft_index *ret);

/* Implements log_store_ops.read. After RK_CORRUPT, `buf` has the entries that precede the corrupt or missing one. */
RK_MUST_USE enum rk_status log_rows_read(struct log_rows *rows, raft_index first, raft_index last,
                                         size_t bytes_max, struct rk_buf *buf,
                                         raft_index *ret_last);

#endif
