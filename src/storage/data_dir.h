/* data_dir.h -- creates, locks and checks the data directory, and monitors its free space.
 *
 *    raft.db       SQLite: log, hard state, identity
 *    ballast       reserved space, released to recover from a full disk
 *    cluster-exists  the directory belongs to an existing cluster, even while it has no log
 *    rebuilt-from  names the backup from which the directory was built
 *    snapshots/    snapshot files
 *    LOCK          flock()ed while a process runs; holds its pid
 *
 * Thread: open and close on the main thread; data_dir_space() and data_dir_has_*() on the disk thread;
 * data_dir_lost() on any. */
#ifndef RK_STORAGE_DATA_DIR_H
#define RK_STORAGE_DATA_DIR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "storage/data_access.h"

struct data_dir;

/* Opens and locks the directory for inspection, without changing it. Errors: RK_BUSY (locked by another
 * process), RK_INVALID (not a data directory), RK_IO. `message` then has the reason, and *ret is
 * unchanged. */
RK_MUST_USE enum rk_status data_dir_look(const char *path, struct data_dir **ret, char *message,
                                         size_t message_size);

/* Creates the directory and its parents (0700) if needed, restricts access (data_access.h), locks it,
 * removes leftovers, and creates the ballast if there is space. Errors: RK_BUSY (locked by another
 * process), RK_INVALID (not a directory, wrong owner, unsafe permissions, snapshots without raft.db), RK_IO, RK_FULL (no space for
 * the lock file). `message` then has the reason, and *ret is unchanged. */
RK_MUST_USE enum rk_status data_dir_open(const char *path, struct data_dir **ret, char *message,
                                         size_t message_size);

/* Like data_dir_open(), for a command that gives the directory its data. A directory without raft.db is marked with
 * data_dir_mark() before anything else is put into it. */
RK_MUST_USE enum rk_status data_dir_open_marked(const char *path, struct data_dir **ret,
                                                char *message, size_t message_size);

/* Creates cluster-exists, so that no node founds a cluster here. Returns false, and sets errno, if that fails. */
RK_MUST_USE bool data_dir_mark(struct data_dir *dir);

/* Returns the path of `name` in the directory, valid until the next call. */
const char *data_dir_path(struct data_dir *dir, const char *name);

bool data_dir_is_new(const struct data_dir *dir);             /* had no raft.db when opened */
enum data_access data_dir_access(const struct data_dir *dir); /* as determined at open */

/* Free disk space. Writes are rejected while free_bytes < soft_limit_bytes + reserved_bytes, which leaves
 * room for a snapshot, compaction and elections. */
struct data_dir_space {
    uint64_t free_bytes;       /* available to this user, excluding the ballast */
    uint64_t soft_limit_bytes; /* scaled to the file system: min(64 MiB, 1/16 of it) */
    bool is_tight;             /* within another soft limit of being nearly full */
    bool is_nearly_full;       /* with hysteresis: false again only at 1.25 x the limit */
};
/* Errors: RK_IO; *ret is then untouched. */
RK_MUST_USE enum rk_status data_dir_space(struct data_dir *dir, uint64_t reserved_bytes,
                                          struct data_dir_space *ret);

/* Frees the ballast's space when the disk is full at startup. A later open recreates it if possible. */
void data_dir_drop_ballast(struct data_dir *dir);

/* Records the inodes of the node's files for the checks below. Call it once all files are open. */
void data_dir_hold(struct data_dir *dir);

/* Whether the next start would find the log that this process writes: nobody has removed, replaced or moved
 * raft.db, its WAL, or the directory. Two system calls, cheap enough for every write. */
bool data_dir_has_log(struct data_dir *dir);

/* Like data_dir_has_log(), but also checks the high-water mark file. */
bool data_dir_has_all(struct data_dir *dir);

/* Whether there is a file `name` that holds `size` bytes, encrypted or not. */
bool data_dir_has_file(const struct data_dir *dir, const char *name, uint64_t size);

/* Returns the path that failed data_dir_has_log() or _has_all(), or NULL. Valid until data_dir_close(). */
const char *data_dir_lost(const struct data_dir *dir);

void data_dir_close(struct data_dir *dir); /* unlocks; NULL is allowed */

#endif
