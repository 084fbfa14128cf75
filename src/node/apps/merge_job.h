/* merge_job.h -- finds the stale apps of a root, and merges one batch of them into the items of a log entry.
 *
 * Thread: the merge thread while the job runs, and otherwise the node thread. */
#ifndef RK_NODE_APPS_MERGE_JOB_H
#define RK_NODE_APPS_MERGE_JOB_H

#include "node/apps/merge_queue.h"
#include "statemachine/apps/apps.h"

/* A batch ends when it has reached one of these limits. */
enum { MERGE_BATCH_APPS = 128, MERGE_BATCH_SIZE = 256 << 10, MERGE_BATCH_MS = 20 };

struct merge_job {
    /* The inputs of a run. */
    const struct sm_root *root; /* held by the caller */
    uint64_t now_ms;
    uint64_t wall_ms;
    uint64_t room;    /* the bytes left under max-state-size */
    uint64_t reserve; /* the part of the room that old versions must leave free */
    bool retries_parked;

    /* Kept between runs. */
    raft_index seen_index; /* the changes up to this entry have been queued */
    struct merge_queue queue;
    uint64_t wake_ms; /* when the next rest of a queued app ends */

    struct rk_buf items; /* the result, for SM_COMMAND_APP_MERGED; may be empty */
};

void merge_job_init(struct merge_job *job); /* must be zeroed */
/* Frees the queue and the items. The next run starts over. */
void merge_job_reset(struct merge_job *job);

/* The items of the previous run must have been applied to job->root, unless the job was reset. */
void merge_job_run(struct merge_job *job);

#endif
