/* log_store.h -- durable log entries plus hard state: one interface, several stores.
 *
 * Why one interface for both: a vote, a truncation and an append that belong to one step must
 * reach the disk together (dissertation 3.8), and one transaction costs one fsync.
 *
 * Call the log_store_*() functions, never ops: they check the contract before and after every
 * call, so log_store_sqlite.c and log_store_mem.c are held to the same rules.
 *
 * Thread: the disk thread (open, recovery and close: the thread that starts and stops it).
 * Memory: arguments are borrowed for the call only.
 */
#ifndef RK_STORAGE_LOG_STORE_H
#define RK_STORAGE_LOG_STORE_H

#include "base/buf.h"
#include "base/status.h"
#include "raft/types.h"

/* Entries held are base.index + 1 .. last.index. base is the last entry that a snapshot
 * replaced, {0, 0} before the first one. Invariant: base <= last, in index and in term. */
struct log_bounds {
    struct raft_entry_id base;
    uint64_t base_chain; /* hash chain value at base; 0 before the first entry */
    struct raft_entry_id last;
    uint64_t last_chain;
};

/* The log store's record of a durable snapshot file (snap_store.h). */
struct log_snapshot {
    struct raft_entry_id id; /* the last entry that it covers */
    uint64_t chain;          /* hash chain value at that entry */
    raft_index config_index; /* index of the entry with `config`; <= id.index */
    struct rk_bytes config;  /* encoded configuration as of `id`; opaque, never empty */
    uint64_t size;           /* size of the file, in bytes */
    uint64_t digest;         /* digest of the file */
};

enum {
    LOG_SNAPSHOTS_MAX = 4, /* the newest two, plus those being added or removed */
    LOG_SNAPSHOT_CONFIG_SIZE_MAX = 64 * 1024,
};

struct log_store;

/* The result of log_store_scrub(). */
enum log_scrub {
    LOG_SCRUB_MORE,      /* call it again */
    LOG_SCRUB_DONE,      /* deleted data remains at most in the pages of the entries held now */
    LOG_SCRUB_REWRITTEN, /* no deleted data remains */
};

/* Identifies the node that owns the data directory. Written once, at creation. */
struct log_identity {
    char node_name[65];   /* NUL-terminated */
    uint64_t incarnation; /* random, drawn when the directory was made; never 0 */
};

/* The methods of an implementation. log_store.c validates their arguments and the frames that `read`
 * returns. After a failed write, the store must show no state that reopening it would not show. */
struct log_store_ops {
    enum rk_status (*write)(struct log_store *store, const struct raft_write *const *writes,
                            uint32_t writes_count);
    enum rk_status (*read)(struct log_store *store, raft_index first, raft_index last,
                           size_t bytes_max, struct rk_buf *buf, raft_index *ret_last);
    enum rk_status (*compact)(struct log_store *store, struct raft_entry_id base,
                              uint64_t base_chain, bool is_last /* last step of this compaction */);
    enum rk_status (*count_oldest)(struct log_store *store, uint64_t bytes, uint64_t *ret);
    enum rk_status (*add_snapshot)(struct log_store *store, const struct log_snapshot *snapshot);
    enum rk_status (*remove_snapshot)(struct log_store *store, raft_index index);
    /* Deletes all entries; base becomes {0, 0}. */
    enum rk_status (*forget)(struct log_store *store);
    enum rk_status (*maintain)(struct log_store *store);
    enum rk_status (*set_erasing)(struct log_store *store, bool is_erasing);
    enum rk_status (*scrub)(struct log_store *store, enum log_scrub *ret);
    void (*close)(struct log_store *store);
};

/* The first member of every implementation, which initializes it at open. After that, only log_store.c
 * updates bounds and hard_state. */
struct log_store {
    const struct log_store_ops *ops;
    bool has_failed; /* a write, checkpoint or read failed, so all later calls fail */
    struct log_bounds bounds;
    struct raft_hard_state hard_state;
    struct log_identity identity;
    struct log_snapshot snapshots[LOG_SNAPSHOTS_MAX]; /* ascending by index; configs are owned */
    uint32_t snapshots_count;
    bool is_compacting; /* a compaction has further steps to run */
    bool is_erasing;    /* see log_store_set_erasing() */
    uint64_t commit_us; /* commit duration of the last write; 0 if not measured */
    /* Set by the caller. Unless it is 0, log_store_maintain() keeps no freed space for reuse, and returns up to this
     * much in each call. It needs as much free space to do so. */
    uint32_t shrink_bytes;
};

/* Applies `writes` in order, in one transaction with one fsync. After RK_OK they survive any crash. Entry
 * frames must be sealed (base/frame.h). A write's snapshot must have been added before (asserted); the log
 * and its hash chain then continue from that snapshot.
 * Errors: RK_IO, RK_FULL, RK_CORRUPT (the entry before a truncation is corrupt). The bounds and hard state
 * in memory are then unchanged, all later calls return RK_IO, and the process must stop. A failed fsync
 * cannot be retried, because the kernel may already have dropped the pages. */
RK_MUST_USE enum rk_status log_store_write(struct log_store *store,
                                           const struct raft_write *const *writes,
                                           uint32_t writes_count);

/* Appends to `buf` the frames of entries first .. last, stopping after the first one that makes
 * at least `bytes_max` bytes; *ret_last is the last index appended. Each frame is checked.
 * Errors: RK_COMPACTED (first <= base), RK_NOT_FOUND (last > last held), RK_IO, RK_CORRUPT,
 * RK_TOO_LARGE (buf's ceiling); buf may then hold a part, *ret_last is untouched. After RK_IO
 * every later call on the store returns RK_IO. */
RK_MUST_USE enum rk_status log_store_read(struct log_store *store, raft_index first,
                                          raft_index last, size_t bytes_max, struct rk_buf *buf,
                                          raft_index *ret_last);

/* Returns about how many of the oldest entries it takes to reach `bytes`, and at least 1. Errors: RK_IO, RK_CORRUPT. */
RK_MUST_USE enum rk_status log_store_count_oldest(struct log_store *store, uint64_t bytes,
                                                  uint32_t *ret);

/* Deletes up to `entries_max` of the oldest entries, no further than `index`, in one transaction, and
 * advances the base. A recorded snapshot must cover `index` (asserted). *ret_is_more reports that entries
 * up to `index` remain. Such a step is not synced, so a crash may undo it until the next durable change.
 * Errors: as for a write. */
RK_MUST_USE enum rk_status log_store_compact(struct log_store *store, raft_index index,
                                             uint32_t entries_max, bool *ret_is_more);

/* Durably records a snapshot whose file has been synced, renamed and verified. It must be newer than all
 * recorded snapshots, and the list must have room (asserted). Errors: as for a write. */
RK_MUST_USE enum rk_status log_store_add_snapshot(struct log_store *store,
                                                  const struct log_snapshot *snapshot);

/* Durably removes the record of the snapshot at `index`, if any. Delete the file afterwards, so that no
 * record refers to a missing file. Errors: as for a write. */
RK_MUST_USE enum rk_status log_store_remove_snapshot(struct log_store *store, raft_index index);

/* Durably deletes all entries and resets the base to 0, keeping the term, vote and snapshot list. This is
 * for a node that rebuilds its state from the leader; high_water.h remembers what it had acknowledged.
 * Errors: as for a write. */
RK_MUST_USE enum rk_status log_store_forget(struct log_store *store);

/* Call between batches when no write is waiting. Checkpoints a large WAL, and gradually returns space
 * freed by compaction to the file system. Errors: as for a write. */
RK_MUST_USE enum rk_status log_store_maintain(struct log_store *store);

/* Durably marks that erased values may still be in the node's files, or removes the mark. Call it only
 * between erasures: it also records that the files use no encryption key but the active one. Setting the mark then
 * activates the wanted key (encryption/keyring.h).
 * Errors: as for a write. */
RK_MUST_USE enum rk_status log_store_set_erasing(struct log_store *store, bool is_erasing);

/* Does one short step of removing deleted entries from the store's files. From the first step until the mark is
 * removed, entries are overwritten when they are deleted. Errors: as for a write. */
RK_MUST_USE enum rk_status log_store_scrub(struct log_store *store, enum log_scrub *ret);

/* Scans the log at startup and verifies contiguous indexes, nondecreasing terms, CRCs and the hash chain.
 * Calls `on_entry` for each entry in order; the entry is valid only during the call.
 * Errors: RK_IO, RK_CORRUPT, or an error from on_entry, which stops the scan. *ret_bad_index is then set. */
typedef enum rk_status log_store_visit(void *context, const struct raft_entry *entry);
RK_MUST_USE enum rk_status log_store_scan(struct log_store *store, log_store_visit *on_entry,
                                          void *context, raft_index *ret_bad_index);

/* For implementations, at open: appends a copy of `snapshot` to store->snapshots. */
void log_snapshots_push(struct log_store *store, const struct log_snapshot *snapshot);

/* Frees the store, which invalidates all pointers into it. NULL is allowed. */
void log_store_close(struct log_store *store);

#endif
