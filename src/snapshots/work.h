/* work.h -- executes snapshot jobs. The thread and its queues are in thread.h.
 *
 * SNAP_TAKE runs in slices between other jobs so that it does not delay transfers to peers. The submitter
 * must hold its state root until the job returns. All other jobs run in one step.
 *
 * Thread: one at a time, normally the snapshot worker. */
#ifndef RK_SNAPSHOTS_WORK_H
#define RK_SNAPSHOTS_WORK_H

#include "base/buf.h"
#include "base/status.h"
#include "raft/types.h"
#include "snapshots/restore_source.h"
#include "statemachine/image/image.h"
#include "statemachine/membership.h"
#include "statemachine/sm.h"
#include "storage/log_store.h"
#include "storage/snap_store.h"

enum { SNAP_PIECE_SIZE = 1 << 20 }; /* chunk size of a transfer to a peer */

enum snap_job_type {
    SNAP_TAKE = 1,
    SNAP_PIECE,
    SNAP_RECEIVE,
    SNAP_BUILD,
    SNAP_RETAIN,
    SNAP_FREE,
    SNAP_CHECK,
    SNAP_RECORDS,
    SNAP_REKEY, /* like SNAP_RETAIN, with snap_store_rekey() */
};

/* The metadata of a snapshot and its file. */
struct snap_info {
    struct snap_ref ref;
    uint64_t chain;
    raft_index config_index;
    struct membership membership;
};

struct snap_job {
    enum snap_job_type type;
    enum rk_status status; /* result of the job */

    /* TAKE: writes `root`, the state at entry info.ref.id, and sets the size and digest. A failure leaves
     * no file. RK_DIFFERS means memory corruption in data written by entry `offset`.
     * BUILD: publishes the received file and loads it into `sm`, which the caller then owns. RK_CORRUPT
     * means that the file does not match info.ref. */
    struct sm_root root;
    struct snap_info info;
    struct sm *sm; /* FREE: the state machine to free, with all its roots */
    /* TAKE: how much the log has grown since `root`, which the submitter keeps up to date. May be NULL. */
    const _Atomic uint64_t *log_growth_bytes;

    /* PIECE: reads up to SNAP_PIECE_SIZE bytes at `offset` of snapshot info.ref.id, for `peer`.
     * RECEIVE: appends `bytes` to the partial file of info.ref if its size is exactly `offset`. In either
     * case, sets `offset` to the file's size. */
    raft_node_id peer;
    uint64_t offset;
    struct rk_buf bytes;

    /* CHECK, RECORDS: an uploaded backup, owned by the submitter. RECORDS returns its data in `bytes`. */
    struct restore_source *restore;

    /* RETAIN: the snapshots to keep. All others are removed. */
    struct raft_entry_id ids[LOG_SNAPSHOTS_MAX + 3]; /* recorded ones, plus taken and received */
    uint32_t ids_count;
    bool drops_received; /* RETAIN: also remove the partial file that is being received */
};

struct snap_job *snap_job_new(enum snap_job_type type);
void snap_job_free(struct snap_job *job); /* also frees job->sm */

/* The worker's state between jobs. */
struct snap_work {
    struct snap_store *store; /* owned by the caller */
    struct snap_ref received; /* the snapshot being received */
    struct snap_job *taking;  /* the SNAP_TAKE in progress, or NULL */
    struct sm_image_writer writer;
    struct snap_sum sum;
};

/* Runs the job. Returns false if it is a SNAP_TAKE that needs snap_work_slice(). Only one snapshot may be
 * taken at a time (asserted). */
RK_MUST_USE bool snap_work_run(struct snap_work *work, struct snap_job *job);

/* Writes the next slice of work->taking, which must be set. Returns the job once it has finished. */
struct snap_job *snap_work_slice(struct snap_work *work);

/* Whether the log has grown by more than what is written of work->taking, which must be set. The next slice should
 * then follow without a pause, and is rarely synced. This bounds the log's growth by the snapshot's size on any disk. */
bool snap_work_is_behind(const struct snap_work *work);

/* Cancels the snapshot being taken. Returns its job, or NULL if there is none. */
struct snap_job *snap_work_stop(struct snap_work *work);

/* Loads a snapshot into a new state machine and returns its metadata. Errors: RK_NOT_FOUND, RK_IO,
 * RK_CORRUPT; the outputs are then unchanged. */
RK_MUST_USE enum rk_status snap_load(struct snap_store *store, struct raft_entry_id id,
                                     struct sm **ret_sm, struct snap_info *ret);

#endif
