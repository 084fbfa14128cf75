/* log_store_sqlite.h -- the SQLite log store: raft.db in WAL mode with synchronous=FULL.
 *
 * It uses one exclusive connection, because SQLite 3.40 can corrupt a WAL database that has two.
 * Checkpoints run between batches, so that they do not delay commits. The schema is at the top of
 * log_db.c. */
#ifndef RK_STORAGE_LOG_STORE_SQLITE_H
#define RK_STORAGE_LOG_STORE_SQLITE_H

#include "storage/log_store.h"

struct log_store_sqlite_options {
    const char *path; /* path of raft.db; created 0600 when absent */
    /* Stored in a new database, and must match in an existing one. NULL accepts any name, but the database
     * must then exist. */
    const char *node_name;
    uint64_t incarnation;      /* for a new database */
    uint64_t checkpoint_bytes; /* WAL size from which maintain() checkpoints; 0: the default */
    bool accepts_any_name;     /* in an existing database, despite node_name */
    bool changes_key; /* activate the keyring's wanted key, as log_store_set_erasing() does */
};

/* Opens or creates the store. It first checkpoints the WAL, and fails if that fails. Corrupt entries are
 * left for log_store_scan() to report. If the last row is corrupt, the bounds still include it, with an
 * upper bound for its term. Errors: RK_IO, RK_FULL, RK_CORRUPT, RK_CONFLICT (another node's database),
 * RK_INVALID (an encryption key is missing). `message` then has the reason, and *ret is unchanged. */
RK_MUST_USE enum rk_status log_store_sqlite_open(const struct log_store_sqlite_options *options,
                                                 struct log_store **ret, char *message,
                                                 size_t message_size);

/* Returns the SQLite version, such as "3.40.1". */
const char *log_store_sqlite_version(void);

#endif
