/* log_db_erase.h -- removes the remains of deleted log entries from raft.db and its WAL, for log_store_sqlite.c.
 * docs/internals/storage.md explains where SQLite leaves such remains.
 *
 * Thread: the store's. The functions return an SQLite result code. Scrub only outside a transaction.
 */
#ifndef RK_STORAGE_LOG_DB_ERASE_H
#define RK_STORAGE_LOG_DB_ERASE_H

#include "storage/log_rows.h"

/* These read and write the row behind log_store.is_erasing. Removing the row also restores the usual, faster way of
 * deleting entries. */
int log_db_load_erasing(sqlite3 *db, bool *ret);
int log_db_set_erasing(sqlite3 *db, bool is_erasing);

/* Implements log_store_ops.scrub for a log that begins after `base`. Leaves the WAL empty. */
int log_db_scrub(sqlite3 *db, struct log_rows *rows, raft_index base, enum log_scrub *ret);

#endif
