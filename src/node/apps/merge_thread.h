/* merge_thread.h -- runs one merge job at a time off the node thread, because a single merge can take longer than the
 * interval between heartbeats. The thread starts with its first job, so a cluster without apps does not have it.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_APPS_MERGE_THREAD_H
#define RK_NODE_APPS_MERGE_THREAD_H

#include "node/apps/merge_job.h"

struct merge_thread;

struct merge_thread *merge_thread_new(void);
void merge_thread_free(struct merge_thread *thread); /* waits for a running job */

/* The descriptor is readable when a job has finished. */
int merge_thread_fd(struct merge_thread *thread);

/* Returns false if the thread cannot be started. Otherwise the job belongs to the thread until it is collected. */
bool merge_thread_submit(struct merge_thread *thread, struct merge_job *job);
/* Returns true once for each job that has finished. Call it whenever the descriptor is readable. */
bool merge_thread_collect(struct merge_thread *thread);

#endif
