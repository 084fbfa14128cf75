/* create.h -- decides when this node takes a snapshot, and pins a root of the state for the snapshot
 * thread to write. Thread: the node thread, unless stated otherwise. */
#ifndef RK_NODE_SNAPSHOT_CREATE_H
#define RK_NODE_SNAPSHOT_CREATE_H

#include <stdatomic.h>

#include "node/snapshot/env.h"

enum {
    SNAPSHOT_CREATE_RETRY_MS = 30 * 1000, /* after the disk was full */

    /* The interval if `snapshot-entries` is not set. Between the two limits, a snapshot is due when the entries are
     * SNAPSHOT_LOG_FACTOR times as large as the newest snapshot. */
    SNAPSHOT_ENTRIES_MIN = 100000,
    SNAPSHOT_ENTRIES_MAX = 400000,
    SNAPSHOT_LOG_FACTOR = 4,
};

struct snapshot_create {
    const struct snapshot_env *env;
    _Atomic bool is_requested;
    bool is_busy;            /* the snapshot thread is writing a snapshot */
    struct raft_entry_id id; /* its last entry */
    uint64_t root_version;   /* the version of its pinned root */
    uint64_t retry_ms;       /* the earliest time for the next snapshot */
    uint64_t warn_ms;        /* the earliest time at which a lack of room is logged again */
    /* The size of the entries applied since the last snapshot began. The snapshot thread reads it. */
    _Atomic uint64_t applied_bytes;
};

/* The limits of the number of entries between two snapshots. They are equal if `snapshot-entries` is set. */
struct snapshot_interval {
    uint32_t min;
    uint32_t max;
};

struct snapshot_interval snapshot_create_interval(const struct options *options);

/* The size of the applied entries that makes a snapshot due. */
uint64_t snapshot_create_interval_bytes(const struct snapshot_env *env);

/* Requests a snapshot, which is taken as soon as the newest one is out of date. Thread: any. */
void snapshot_create_request(struct snapshot_create *create);

/* Starts a snapshot if one is due. */
void snapshot_create_turn(struct snapshot_create *create);

/* Takes the result of a SNAP_TAKE. Returns false if the disk was full; other errors are fatal. */
RK_MUST_USE bool snapshot_create_done(struct snapshot_create *create, const struct snap_job *job);

#endif
