/* compaction.h -- log compaction: deletes the entries that a snapshot covers. The Raft core decides how
 * far. The disk thread deletes them in slices, with pauses for writes. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_COMPACTION_H
#define RK_NODE_SNAPSHOT_COMPACTION_H

#include "node/common/context.h"
#include "node/log/disk_job.h"
#include "node/snapshot/env.h"

enum {
    /* The fixed part of a slice, and the pause after it. Without pauses every write waited for a slice, and throughput
     * fell from 16,000 to 2,000 writes per second. */
    COMPACTION_SLICE_BYTES = 256 << 10,
    COMPACTION_PAUSE_MS = 3,
    COMPACTION_URGENT_FACTOR = 16, /* multiplies both */
    COMPACTION_NOTIFY_MS = 1000,   /* between two notifications of the core */
};

enum compaction_urgency {
    COMPACTION_ROUTINE,
    COMPACTION_URGENT,  /* slices are larger, because each may wait for a slow sync */
    COMPACTION_OVERDUE, /* in addition, no entries are kept for lagging peers */
};

struct compaction {
    const struct snapshot_env *env;
    raft_index wanted;  /* index to compact up to, unless a peer needs the entries */
    uint64_t notify_ms; /* the earliest time at which the core is notified again */
    bool is_busy;       /* the disk thread is deleting a slice */
    enum compaction_urgency urgency;
    /* node_log.applied_bytes at the previous slice, or when none was needed. */
    uint64_t applied_bytes;
    uint64_t slice_due_ms; /* the earliest time for the next slice */
};

/* At startup: `bounds` describes the log on disk. */
void compaction_open(struct compaction *compaction, const struct log_bounds *bounds);

/* Compacts the log up to the snapshot that was just recorded, except for the trailing entries. */
void compaction_begin(struct compaction *compaction);

/* Also compacts the trailing entries up to `index`, which the newest snapshot covers. */
void compaction_set_urgency(struct compaction *compaction, enum compaction_urgency urgency,
                            raft_index index);

/* Takes the result of a DISK_COMPACT. */
void compaction_done(struct compaction *compaction, const struct disk_job *job);

void compaction_turn(struct compaction *compaction);
uint64_t compaction_deadline_ms(const struct compaction *compaction);

/* How many entries are kept for a peer that lags or is receiving a snapshot. */
uint64_t compaction_lag_max(const struct snapshot_env *env);

#endif
