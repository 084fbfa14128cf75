/* thread.h -- the worker thread that writes, reads and loads snapshot files.
 *
 * Jobs run in submission order, except that SNAP_TAKE is interleaved with the others. Finished jobs are
 * returned through the results queue.
 *
 * Thread: the node thread submits jobs and reads the results. */
#ifndef RK_SNAPSHOTS_THREAD_H
#define RK_SNAPSHOTS_THREAD_H

#include "base/queue.h"
#include "snapshots/work.h"

enum { SNAP_JOBS_MAX = 64 };

struct snap_thread;

/* Takes ownership of `store`. */
struct snap_thread *snap_thread_start(struct snap_store *store);

/* Cancels SNAP_TAKE, finishes the other jobs, joins the thread and closes the store. NULL is allowed. */
void snap_thread_stop(struct snap_thread *snaps);

/* Queues a job. At most SNAP_JOBS_MAX may be outstanding (asserted). */
void snap_submit(struct snap_thread *snaps, struct snap_job *job);

/* Returns the queue of finished jobs (struct snap_job *). */
struct rk_queue *snap_results(struct snap_thread *snaps);

#endif
