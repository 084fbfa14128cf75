/* disk_work.h -- executes disk jobs. The thread and its queues are in disk_thread.h.
 *
 * Consecutive writes share one transaction and one fsync (group commit), after which the high-water mark
 * is updated. After the first storage error, every job fails with that error without running.
 *
 * Thread: one at a time, normally the disk thread. */
#ifndef RK_NODE_LOG_DISK_WORK_H
#define RK_NODE_LOG_DISK_WORK_H

#include "base/meter.h"
#include "base/status.h"
#include "node/log/disk_job.h"
#include "storage/data_dir.h"
#include "storage/high_water.h"
#include "storage/log_store.h"

enum { DISK_WORK_MAX = 256 }; /* writes in one transaction */

/* The storage on which the jobs run. The caller owns it. */
struct disk_work {
    struct log_store *store;
    struct high_water *water; /* this and `dir` are NULL with an in-memory store */
    struct data_dir *dir;
    enum rk_status failed;  /* the first storage error; sticky */
    struct rk_meter *meter; /* NULL: no metrics are recorded */
};

/* Moves a free-space check that separates two writes behind them, so that they share a sync. On a slow disk, every batch
 * has such a check. */
void disk_work_join_writes(struct disk_job **jobs, uint32_t count);

/* Runs the first of `jobs` and, if it is a write, the writes that directly follow it. Returns the number of
 * jobs that have finished. A write gets RK_OK when it is durable and its term and vote are in the high-water
 * mark. */
uint32_t disk_work_run(struct disk_work *work, struct disk_job *const *jobs, uint32_t count);

/* Runs the store's maintenance. Call it between batches. */
void disk_work_maintain(struct disk_work *work);

/* When the high-water mark must be flushed; UINT64_MAX: never. */
uint64_t disk_work_deadline_ms(const struct disk_work *work);
/* Flushes the high-water mark if that is due or, with `is_last`, if it has any unflushed change. */
void disk_work_flush(struct disk_work *work, bool is_last);

#endif
