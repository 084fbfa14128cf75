/* log.h -- this node's Raft log: the recent entries in memory, the jobs submitted to the disk
 * thread, and the free space on the disk. Thread: the node thread. */
#ifndef RK_NODE_LOG_LOG_H
#define RK_NODE_LOG_LOG_H

#include "network/wire.h"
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

enum { LOG_MARK_BYTES = 512 << 10, LOG_MARKS_MAX = 4096 };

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
    struct data_dir_space space; /* the latest measurement */
    /* While a snapshot is being written, its room is not reserved a second time until applied_bytes reaches this. */
    uint64_t unreserved_until_bytes;

    uint64_t applied_bytes;          /* the size of the entries applied since the start */
    raft_index marks[LOG_MARKS_MAX]; /* a ring: the entry at each multiple of LOG_MARK_BYTES */
};

enum { NODE_DISK_JOBS_MAX = DISK_JOBS_MAX / 4 }; /* from this backlog on, nothing is proposed */

/* Submits a job to the disk thread. The event loop receives it back and calls node_log_finish(). */
void node_log_submit(struct node_log *log, struct disk_job *job);
void node_log_finish(struct node_log *log, struct disk_job *job); /* frees the job */

/* Counts the size of the entry that was just applied. */
void node_log_applied(struct node_log *log, uint64_t size);
/* Returns an index that about `bytes` of applied entries follow, or 0 if fewer are known. */
raft_index node_log_index_before(const struct node_log *log, uint64_t bytes);
/* The unit of the limits on the log's size. It is the soft limit, and therefore smaller on a small disk. */
uint64_t node_log_unit_bytes(const struct node_log *log);
/* The index up to which entries take too much space to be kept as trailing entries. */
raft_index node_log_trailing_floor(const struct node_log *log);

enum wire_disk node_log_disk(const struct node_log *log);

/* Periodically submits a DISK_SPACE job, whose result goes to node_log_space_measured(). */
void node_log_turn(struct node_log *log);
void node_log_space_measured(struct node_log *log, const struct disk_job *job);
uint64_t node_log_deadline_ms(const struct node_log *log);

#endif
