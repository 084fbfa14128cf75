/* disk_thread.h -- the thread that owns the log store. It writes entries, reads those that have left the log
 * cache, and runs checkpoints between batches.
 *
 * Jobs run in the order of submission, and consecutive writes share one transaction and one fsync (group
 * commit). Finished jobs return through the results queue. After the first storage error, every job fails
 * with that error without running. As an exception to the order, writes may overtake a DISK_SPACE.
 *
 * Thread: the node thread submits jobs and takes their results. */
#ifndef RK_NODE_LOG_DISK_THREAD_H
#define RK_NODE_LOG_DISK_THREAD_H

#include <stdbool.h>

#include "base/queue.h"
#include "node/log/disk_work.h"

enum { DISK_JOBS_MAX = 16384 };

struct disk_thread;

/* Takes over `store` and `water`, and borrows `dir` and `meter`. With a memory store, `dir` and `water` are
 * NULL. A write completes only when its term and vote are also in the high-water mark; its last entry is
 * recorded there afterwards (storage/high_water.h). */
struct disk_thread *disk_thread_start(struct log_store *store, struct high_water *water,
                                      struct data_dir *dir, struct rk_meter *meter);

/* Finishes the submitted jobs, joins the thread and closes the store. NULL is allowed. */
void disk_thread_stop(struct disk_thread *disk);

/* Submits a job. The caller must keep at most DISK_JOBS_MAX jobs in flight. */
void disk_submit(struct disk_thread *disk, struct disk_job *job);

/* The queue of finished jobs (struct disk_job *). */
struct rk_queue *disk_results(struct disk_thread *disk);

/* The rk_monotonic_ms() at which the current operation began; 0: idle. Thread: any. */
uint64_t disk_busy_since_ms(const struct disk_thread *disk);

#endif
