/* list.h -- the list of this node's snapshots, and their retention. A file counts as a snapshot only
 * after the disk thread has recorded it in the log store. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_LIST_H
#define RK_NODE_SNAPSHOT_LIST_H

#include "node/log/disk_job.h"
#include "node/log/log.h"
#include "node/peer/peers.h"
#include "snapshots/work.h"

struct snapshot_list {
    struct node_log *log; /* borrowed, like the next */
    const struct node_peers *peers;
    struct snap_info items[LOG_SNAPSHOTS_MAX]; /* by ascending index */
    uint32_t count;
    raft_index lost[LOG_SNAPSHOTS_MAX]; /* recorded but unreadable; the next add removes them */
    uint32_t lost_count;
    bool keeps_only_newest; /* older snapshots may have erased values; see erasure.h */
    bool is_recording;      /* the disk thread is recording `recording` */
    struct raft_entry_id recording;
};

/* At startup: decodes a record of the log store. Errors: RK_CORRUPT, its configuration is invalid. */
RK_MUST_USE enum rk_status snapshot_list_decode(const struct log_snapshot *recorded,
                                                struct snap_info *ret);
/* At startup: appends a recorded snapshot whose file is readable. The oldest comes first. */
void snapshot_list_hold(struct snapshot_list *list, const struct snap_info *info);
/* At startup: marks all snapshots that `store` records as unreadable. */
void snapshot_list_lose_all(struct snapshot_list *list, const struct log_store *store);

/* These return NULL, or 0, if there is no such snapshot. A pointer is valid until the list changes. */
const struct snap_info *snapshot_list_find(const struct snapshot_list *list,
                                           struct raft_entry_id id);
const struct snap_info *snapshot_list_newest(const struct snapshot_list *list);
raft_index snapshot_list_newest_index(const struct snapshot_list *list);

/* Returns the number of IDs. */
uint32_t snapshot_list_ids(const struct snapshot_list *list,
                           struct raft_entry_id ret[LOG_SNAPSHOTS_MAX]);
void snapshot_list_to_raft(const struct snap_info *info, struct raft_snapshot *ret);

/* Whether a new snapshot at index `newest` fits beside the snapshots that must be retained. */
bool snapshot_list_has_slot(const struct snapshot_list *list, raft_index newest);

/* Submits a DISK_SNAPSHOT that records `info` and removes the snapshots that are not retained. There
 * must be a slot, and no other snapshot may be being recorded. The result goes to the next function. */
void snapshot_list_add(struct snapshot_list *list, const struct snap_info *info);
void snapshot_list_added(struct snapshot_list *list, const struct disk_job *job);

/* Removes the snapshots that are neither the newest nor being sent, if any, by adding the newest again. */
void snapshot_list_prune(struct snapshot_list *list);

/* Drops the snapshots whose files a DISK_SPACE found missing. Returns whether it dropped any. */
RK_MUST_USE bool snapshot_list_drop_missing(struct snapshot_list *list, const struct disk_job *job);

#endif
