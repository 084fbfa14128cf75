/* noted.h -- the snapshots of this node that count: a file is one once the disk thread has noted it down
 * beside the log. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_NOTED_H
#define RK_NODE_SNAPSHOT_NOTED_H

#include "node/common/context.h"
#include "node/log/disk_work.h"
#include "snapshots/work.h"

struct node;

/* Zeroed: there is none. */
struct noted_snapshots {
    struct snap_info items[LOG_SNAPSHOTS_MAX]; /* ascending */
    uint32_t count;
    raft_index lost[LOG_SNAPSHOTS_MAX]; /* noted down, and cannot be read: go with the next one */
    uint32_t lost_count;
    bool is_noting; /* the disk thread notes one down */
    struct raft_entry_id noting;
};

/* At start: what the store says of one. Errors: RK_CORRUPT, the configuration cannot be read. */
RK_MUST_USE enum rk_status noted_decode(const struct log_snapshot *noted, struct snap_info *ret);
/* At start: this one can be read and stays, newer than the one before; those of the store cannot. */
void noted_hold(struct noted_snapshots *noted, const struct snap_info *info);
void noted_lose_all(struct noted_snapshots *noted, const struct log_store *store);

/* NULL: there is none. Lent until the list changes. */
const struct snap_info *noted_find(const struct noted_snapshots *noted, struct raft_entry_id id);
const struct snap_info *noted_newest(const struct noted_snapshots *noted);
raft_index noted_newest_index(const struct noted_snapshots *noted); /* 0: there is none */

uint32_t noted_ids(const struct noted_snapshots *noted,
                   struct raft_entry_id ret[LOG_SNAPSHOTS_MAX]);             /* returns how many */
void noted_to_raft(const struct snap_info *info, struct raft_snapshot *ret); /* for the core */

/* Beside those that stay there is a place for a new one at `newest`. */
bool noted_has_place(const struct noted_snapshots *noted, const struct node_context *context,
                     raft_index newest, const struct node *node);
/* Has it noted down, and those forgotten that do not stay. There is a place, and nothing is being noted down
 * (asserted). */
void noted_add(struct noted_snapshots *noted, const struct node_context *context,
               const struct snap_info *info, struct node *node);
/* The job has come back, and it counts. */
void noted_added(struct noted_snapshots *noted, const struct disk_job *job);

/* A DISK_SPACE that is done: what it found missing counts no more. True: a new one is to be taken. */
RK_MUST_USE bool noted_miss(struct noted_snapshots *noted, const struct disk_job *job);

#endif
