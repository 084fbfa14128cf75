/* snap_store.h -- the interface for snapshot storage, implemented in a directory and in memory.
 *
 * A snapshot starts as a partial file, a "part". At most one is being taken and one received.
 * snap_store_publish() syncs and renames the part, then syncs the directory. The snapshot may be relied on
 * only after it has been read back and recorded in the log store. A received part survives a restart so
 * that the transfer can resume; the file digest detects corruption in its unsynced data.
 *
 * File names are generated locally from numbers, and never supplied by a peer.
 *
 * Thread: the startup thread, and later the snapshot worker. */
#ifndef RK_STORAGE_SNAP_STORE_H
#define RK_STORAGE_SNAP_STORE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/status.h"
#include "raft/types.h"
#include "storage/snap_file.h"

enum snap_part { SNAP_TAKEN, SNAP_RECEIVED, SNAP_PARTS };

struct snap_store;

/* The methods of an implementation. snap_store.c validates their arguments. */
struct snap_store_ops {
    enum rk_status (*open_part)(struct snap_store *store, enum snap_part part,
                                const struct snap_ref *what, uint64_t *ret_size);
    enum rk_status (*append)(struct snap_store *store, enum snap_part part, struct rk_bytes bytes);
    enum rk_status (*publish)(struct snap_store *store, enum snap_part part,
                              struct raft_entry_id id);
    void (*drop)(struct snap_store *store, enum snap_part part);
    enum rk_status (*read)(struct snap_store *store, struct raft_entry_id id, uint64_t offset,
                           uint8_t *to, size_t size, size_t *ret_size);
    enum rk_status (*retain)(struct snap_store *store, const struct raft_entry_id *ids,
                             uint32_t ids_count);
    enum rk_status (*rekey)(struct snap_store *store, const struct raft_entry_id *ids,
                            uint32_t ids_count); /* NULL if the store has no files */
    void (*close)(struct snap_store *store);
};

/* First member of every implementation. */
struct snap_store {
    const struct snap_store_ops *ops;
    bool is_open[SNAP_PARTS];
    uint64_t size[SNAP_PARTS];    /* bytes in each open part */
    bool defers_sync[SNAP_PARTS]; /* set by the caller: appends sync much less often */
};

/* Opens the directory, creating it (0700) if needed, and removes unfinished local snapshots. Errors:
 * RK_IO, RK_FULL. `message` then has the reason, and *ret is unchanged. */
RK_MUST_USE enum rk_status snap_store_file_open(const char *path, struct snap_store **ret,
                                                char *message, size_t message_size);
struct snap_store *snap_store_mem_new(void);

/* Opens an empty SNAP_TAKEN part, recreating the directory if it is missing. Errors: RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status snap_store_take(struct snap_store *store);

/* Starts or resumes receiving `what`, and discards any other partly received snapshot. *ret_size is the
 * number of bytes already stored. Errors: RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status snap_store_receive(struct snap_store *store, const struct snap_ref *what,
                                              uint64_t *ret_size);

/* Appends to the open part. Errors: RK_IO, RK_FULL, after which the part must be dropped. */
RK_MUST_USE enum rk_status snap_store_append(struct snap_store *store, enum snap_part part,
                                             struct rk_bytes bytes);

/* Durably turns the open part into snapshot `id`, replacing any with that ID. The part is always consumed.
 * Errors: RK_IO, RK_FULL, after which the snapshot may or may not exist. */
RK_MUST_USE enum rk_status snap_store_publish(struct snap_store *store, enum snap_part part,
                                              struct raft_entry_id id);

/* Removes the part, if one is open. */
void snap_store_drop(struct snap_store *store, enum snap_part part);

/* Reads `size` bytes at `offset`, or fewer at the end of the snapshot. Errors: RK_NOT_FOUND, RK_IO, and
 * RK_CORRUPT if it is encrypted. */
RK_MUST_USE enum rk_status snap_store_read(struct snap_store *store, struct raft_entry_id id,
                                           uint64_t offset, uint8_t *to, size_t size,
                                           size_t *ret_size);

/* Reads and verifies a whole snapshot, passing each record to `on_record`, which may be NULL. Trust the
 * records only after RK_OK. *ret receives the size and digest. Errors: RK_NOT_FOUND, RK_IO, RK_CORRUPT, or
 * an error from on_record, which stops the read; *ret is then unchanged. */
typedef enum rk_status snap_store_visit(void *context, const struct snap_head *head, uint8_t type,
                                        struct rk_bytes body);
RK_MUST_USE enum rk_status snap_store_load(struct snap_store *store, struct raft_entry_id id,
                                           snap_store_visit *on_record, void *context,
                                           struct snap_ref *ret);

/* Durably removes all snapshots except `ids`, and outdated received parts that are not open. Errors:
 * RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status snap_store_retain(struct snap_store *store,
                                             const struct raft_entry_id *ids, uint32_t ids_count);

/* Like snap_store_retain(), and leaves no file that has another encryption key than the active one: it rewrites snapshots
 * and deletes parts. Errors: RK_BUSY (an open part is in the way), RK_NOT_FOUND, RK_CORRUPT, RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status snap_store_rekey(struct snap_store *store,
                                            const struct raft_entry_id *ids, uint32_t ids_count);

/* Does not delete open parts. NULL is allowed. */
void snap_store_close(struct snap_store *store);

#endif
