/* log_db_keys.h -- records in raft.db which encryption keys the data directory may use, for log_store_sqlite.c.
 *
 * A key is recorded before anything is written with it, and stays recorded until an erasure has rewritten all files.
 *
 * Thread: the store's.
 */
#ifndef RK_STORAGE_LOG_DB_KEYS_H
#define RK_STORAGE_LOG_DB_KEYS_H

#include "encryption/keyring.h"
#include "storage/log_db.h"

/* Reads the keys of a database in format 4. Errors: RK_CORRUPT, RK_INVALID (the keyring lacks one of them). */
RK_MUST_USE enum rk_status log_db_keys_load(const struct complaint *complaint, sqlite3 *db,
                                            struct stored_keys *ret);

/* Writes the keys, the matching format version and the erasure mark in one transaction. Returns SQLite's code. */
int log_db_keys_save(sqlite3 *db, const struct stored_keys *keys, bool is_erasing);

/* Makes `key` the last of `keys`. Returns false, and changes nothing, if it is already the last or there is no room. */
bool log_db_keys_activate(struct stored_keys *keys, struct key_id key);

#endif
