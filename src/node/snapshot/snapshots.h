/* snapshots.h -- coordinates the node's snapshots and the jobs of the snapshot thread.
 *
 * The snapshot thread writes, syncs and verifies a file (create.h), the disk thread records it in the
 * log store (list.h), and the log that it covers is compacted (compaction.h). Snapshots also travel to
 * peers (sending.h) and arrive from the leader (receiving.h). Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_SNAPSHOTS_H
#define RK_NODE_SNAPSHOT_SNAPSHOTS_H

#include "node/consensus/apply.h"
#include "node/log/disk_job.h"
#include "node/request/writes.h"
#include "node/snapshot/compaction.h"
#include "node/snapshot/create.h"
#include "node/snapshot/env.h"
#include "node/snapshot/erasure.h"
#include "node/snapshot/list.h"
#include "node/snapshot/receiving.h"
#include "node/snapshot/replaced_states.h"
#include "node/snapshot/restore.h"

struct node_snapshots {
    struct snapshot_env env;
    struct node_applier *applier; /* borrowed */
    struct snapshot_create create;
    struct snapshot_list list;
    struct compaction compaction;
    struct erasure erasure;
    struct node_receiving receiving;
    struct node_restore restore;
    struct replaced_sm *replaced; /* replaced states that readers may still use */
};

/* `snaps` is zeroed. The caller sets env.thread when it has started the thread. */
void snapshots_open(struct node_snapshots *snaps, struct node_applier *applier,
                    struct node_writes *writes);
void snapshots_close(struct node_snapshots *snaps); /* after the thread has stopped */

/* Must be called after every applied entry. The last entry of a restore replaces context->sm. */
void snapshots_applied(struct node_snapshots *snaps, const struct rk_frame *frame);

/* Takes the result of a DISK_SNAPSHOT. */
void snapshots_recorded(struct node_snapshots *snaps, const struct disk_job *job);

/* Takes the list of missing files from a DISK_SPACE. */
void snapshots_files_checked(struct node_snapshots *snaps, const struct disk_job *job);

/* Takes the offers and responses out of the consensus results. */
void snapshots_deliver(struct node_snapshots *snaps);

void snapshots_turn(struct node_snapshots *snaps);
uint64_t snapshots_deadline_ms(const struct node_snapshots *snaps);

/* The version of the state that is being written to a file; UINT64_MAX: none. */
static inline uint64_t snapshots_pinned_version(const struct node_snapshots *snaps)
{
    return snaps->create.is_busy ? snaps->create.root_version : UINT64_MAX;
}

#endif
