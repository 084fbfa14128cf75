/* log_db.h -- the format, creation and SQLite settings of raft.db. Private to log_store_sqlite.c,
 * log_rows.c and log_db_*.c. The schema is at the top of log_db.c.
 *
 * Thread: the store's. On failure, functions write the reason to `complaint`. */
#ifndef RK_STORAGE_LOG_DB_H
#define RK_STORAGE_LOG_DB_H

#include <sqlite3.h>

#include "raft/types.h"
#include "storage/files.h"
#include "storage/log_store_sqlite.h"

enum { LOG_DB_PAGE_SIZE = 4096, LOG_DB_BASE_SIZE = 3 * 17 };

enum log_db_format { LOG_DB_UNPACKED = 2, LOG_DB_PACKED = 3, LOG_DB_ENCRYPTED = 4 };

/* Maps an SQLite code to RK_OK (OK, ROW, DONE), RK_FULL, RK_CORRUPT (also for NOTADB) or RK_IO. Exits if
 * SQLite ran out of memory (base/heap.h). */
enum rk_status log_db_status(int code);

/* Formats "path: doing: SQLite's message" and returns the status of the last error on `db`. */
RK_MUST_USE enum rk_status log_db_refuse(const struct complaint *complaint, sqlite3 *db,
                                         const char *doing);

/* Binds `value` as a signed integer with the same 64 bits. */
void log_db_bind_u64(sqlite3_stmt *statement, int position, uint64_t value);

/* Prepares statements for repeated use, and returns SQLite's code. log_db_finalize() accepts NULL elements. */
int log_db_prepare(sqlite3 *db, const char *const *sql, sqlite3_stmt **ret, uint32_t count);
void log_db_finalize(sqlite3_stmt *const *statements, uint32_t count);

/* Runs a statement that returns no row, resets it, and returns SQLite's code. */
int log_db_run(sqlite3_stmt *statement);

/* Returns the checksum of the row in the hard_state table. */
uint32_t log_db_hard_state_checksum(const struct raft_hard_state *hard_state);

/* Returns the checksum of a row in the meta table. */
uint32_t log_db_meta_checksum(const char *key, const char *value);

/* Formats the value of the `base` row in the meta table. */
void log_db_format_base(struct raft_entry_id base, uint64_t chain, char text[LOG_DB_BASE_SIZE]);

/* These update the snapshot table, inside or outside a transaction, and return SQLite's code. */
int log_db_add_snapshot(sqlite3 *db, const struct log_snapshot *snapshot);
int log_db_remove_snapshot(sqlite3 *db, raft_index index);

/* Reads and checks all rows into the store's list, with log_snapshots_push(). Errors: RK_IO,
 * RK_CORRUPT. */
RK_MUST_USE enum rk_status log_db_load_snapshots(const struct complaint *complaint, sqlite3 *db,
                                                 struct log_store *store);

/* Atomically and durably creates a database at options->path, which must not exist.
 * Errors: RK_IO, RK_FULL, RK_CORRUPT (a WAL exists without its database). */
RK_MUST_USE enum rk_status log_db_create(const struct complaint *complaint,
                                         const struct log_store_sqlite_options *options);

/* Opens the only connection to the database, without a mutex or shared cache. Close it with
 * sqlite3_close(). Errors: RK_IO, RK_CORRUPT; *ret is then unchanged. */
RK_MUST_USE enum rk_status log_db_connect(const struct complaint *complaint, const char *path,
                                          sqlite3 **ret);

/* Selects exclusive locking, WAL mode, synchronous=FULL and manual checkpoints. Then checks the
 * application ID and format version. Errors: RK_IO, RK_FULL, RK_CORRUPT. */
RK_MUST_USE enum rk_status log_db_setup(const struct complaint *complaint, sqlite3 *db,
                                        enum log_db_format *ret_format);

/* Moves the whole WAL into the database. Errors: RK_IO, RK_FULL, RK_CORRUPT. */
RK_MUST_USE enum rk_status log_db_checkpoint(const struct complaint *complaint, sqlite3 *db);

/* Turns the sync of each commit off or on again, outside a transaction. Checkpoints always sync, so a crash can undo
 * unsynced commits but cannot corrupt the database. Returns SQLite's code. */
int log_db_sync_commits(sqlite3 *db, bool is_on);

/* Changes the format version (log_rows.h) in the current transaction. Returns SQLite's code. */
int log_db_set_format(sqlite3 *db, enum log_db_format format);

/* Runs a query that returns one row of one column; its text goes to `ret`.
 * Errors: RK_IO, RK_CORRUPT; *ret is then untouched. */
RK_MUST_USE enum rk_status log_db_query(const struct complaint *complaint, sqlite3 *db,
                                        const char *sql, char *ret, size_t ret_size);

/* Reads and verifies a value of the meta table. `key` contains no quotes. Errors: RK_CORRUPT, also
 * if the value cannot be read. */
RK_MUST_USE enum rk_status log_db_get_meta(const struct complaint *complaint, sqlite3 *db,
                                           const char *key, char *ret, size_t ret_size);

#endif
