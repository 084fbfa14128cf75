/* erasure.h -- removes the values that `kv forget` has erased from this node's files.
 *
 * Every member does this on its own. It takes a snapshot that no longer has the values, deletes the older snapshots,
 * compacts the log without keeping trailing entries, and scrubs the database. A mark in the log store makes an
 * interrupted erasure start again after a restart. docs/internals/storage.md has the design.
 *
 * A change of the encryption key uses the same steps to remove everything that was written with the previous key.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_ERASURE_H
#define RK_NODE_SNAPSHOT_ERASURE_H

#include "base/frame.h"
#include "node/snapshot/compaction.h"
#include "node/snapshot/create.h"

enum {
    /* Minimum time between the starts of two rounds. Requests made meanwhile share the next round. */
    ERASURE_INTERVAL_MS = 5000,
    ERASURE_PEER_WAIT_MS = 20000, /* how long a request waits for peers that are catching up */
};

enum erasure_phase {
    ERASURE_IDLE,
    ERASURE_PREPARING, /* scrubbing, so that new entries do not reuse pages with old values */
    ERASURE_SNAPSHOTTING,
    ERASURE_COMPACTING,
    ERASURE_REKEYING,  /* rewriting the snapshots that have a previous encryption key */
    ERASURE_FINISHING, /* scrubbing what the compaction has left */
};

struct erasure {
    const struct snapshot_env *env; /* borrowed, like the next two */
    struct snapshot_create *create;
    struct compaction *compaction;

    raft_index applied_index;
    raft_index forget_index; /* the latest entry that was, or may have been, a `kv forget` */

    bool is_requested; /* another round is needed */
    uint64_t requested_ms;
    uint64_t next_round_ms; /* the earliest start of that round */

    enum erasure_phase phase;
    raft_index index;            /* the round removes the entries up to this one */
    uint64_t peer_wait_until_ms; /* see ERASURE_PEER_WAIT_MS */
    bool is_busy;                /* a scrub or a rekey is running */
    bool changes_key;
    uint64_t rekey_due_ms;
    uint64_t scrub_due_ms;
};

/* At startup: resumes the erasure that `store` has a mark for. */
void erasure_open(struct erasure *erasure, const struct log_store *store);

/* Requests an erasure of everything that the applied state no longer has. Call it before a snapshot of that state
 * is recorded. */
void erasure_request(struct erasure *erasure);

/* Requests an erasure if the applied entry is a `kv forget`, or a merge of apps that began before one. */
void erasure_applied(struct erasure *erasure, const struct rk_frame *frame);

/* Takes the result of a DISK_MARK_ERASING or DISK_SCRUB. */
void erasure_job_done(struct erasure *erasure, const struct disk_job *job);

/* If this returns true, the caller submits a SNAP_REKEY and passes its result to erasure_rekey_done(). */
bool erasure_begins_rekey(struct erasure *erasure);
void erasure_rekey_done(struct erasure *erasure, enum rk_status status);

void erasure_turn(struct erasure *erasure);
uint64_t erasure_deadline_ms(const struct erasure *erasure);

#endif
