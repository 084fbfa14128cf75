/* disk_work.h -- how jobs for the disk are done: no thread and no queue here.
 *
 * All writes that wait become one transaction with one fsync (group commit), after which the
 * high-water mark follows. The first storage error ends it: no job after that is done, every one
 * comes back with the error (F2).
 *
 * Thread: that of the caller, one at a time: the disk thread.
 */
#ifndef RK_NODE_LOG_DISK_WORK_H
#define RK_NODE_LOG_DISK_WORK_H

#include "base/meter.h"
#include "base/status.h"
#include "node/log/disk_job.h"
#include "storage/data_dir.h"
#include "storage/high_water.h"
#include "storage/log_store.h"

enum { DISK_WORK_MAX = 256 }; /* writes in one transaction */

/* What the jobs are done on; owned by whoever runs them. */
struct disk_work {
    struct log_store *store;
    struct high_water *water; /* NULL with a memory store; so is dir */
    struct data_dir *dir;
    enum rk_status failed;  /* the first storage error; sticky */
    struct rk_meter *meter; /* NULL: nobody measures */
};

/* Does the first of `jobs` and, when it is a write, the writes right behind it with it; returns how
 * many have their status now. A write is RK_OK when it is durable, its term and vote in the
 * high-water mark too. */
uint32_t disk_work_run(struct disk_work *work, struct disk_job *const *jobs, uint32_t count);

/* Between batches: the store's own upkeep. */
void disk_work_maintain(struct disk_work *work);

/* When the high-water mark wants to be flushed; UINT64_MAX: not at all. */
uint64_t disk_work_deadline_ms(const struct disk_work *work);
/* Flushes it when that is due, or, `is_last`, when anything waits. */
void disk_work_flush(struct disk_work *work, bool is_last);

#endif
