/* log.h -- this node's Raft log: the recent entries in memory, the jobs submitted to the disk
 * thread, and the free space on the disk. Thread: the node thread. */
#ifndef RK_NODE_LOG_LOG_H
#define RK_NODE_LOG_LOG_H

#include "node/common/context.h"
#include "node/log/disk_job.h"
#include "node/log/disk_thread.h"
#include "node/log/tail.h"
#include "statemachine/cluster_time.h"

struct disk_thread;

/* The entry before the first one on disk, and its chain hash. */
struct log_base {
    struct raft_entry_id id;
    uint64_t chain;
};

struct node_log {
    struct node_context *context;
    struct disk_thread *disk;
    uint32_t jobs_count; /* submitted and not finished */
    struct log_base base;
    struct tail tail;
    struct cluster_time time; /* follows the timestamps of the entries */

    bool is_space_known; /* the free space has been measured since the start */
    bool is_nearly_full;
    bool is_measuring_space;
    uint64_t measure_due_ms;
};

enum { NODE_DISK_JOBS_MAX = DISK_JOBS_MAX / 4 }; /* from this backlog on, nothing is proposed */

/* Submits a job to the disk thread. The event loop receives it back and calls node_log_finish(). */
void node_log_submit(struct node_log *log, struct disk_job *job);
void node_log_finish(struct node_log *log, struct disk_job *job); /* frees the job */

/* Whether new entries may be proposed. Errors: RK_FULL; RK_BUSY, the disk is not keeping up. */
RK_MUST_USE enum rk_status node_log_admit(const struct node_log *log);

/* Periodically submits a DISK_SPACE job, whose result goes to node_log_space_measured(). */
void node_log_turn(struct node_log *log);
void node_log_space_measured(struct node_log *log, const struct disk_job *job);
uint64_t node_log_deadline_ms(const struct node_log *log);

#endif
