#include "node/apps/merge_thread.h"

#include "base/assert.h"
#include "base/heap.h"
#include "base/queue.h"
#include "base/thread.h"

enum { IDLE_WAIT_MS = 60 * 1000 };

struct merge_thread {
    struct rk_queue *jobs; /* a NULL job ends the thread */
    struct rk_queue *results;
    pthread_t thread;
    bool is_started;
};

static void push(struct rk_queue *queue, struct merge_job *job)
{
    const enum rk_status status = rk_queue_push(queue, &job, 1);

    RK_ASSERT(status == RK_OK);
}

static void *run(void *context)
{
    struct merge_thread *thread = context;

    for (;;) {
        struct merge_job *job = NULL;
        if (rk_queue_pop_wait(thread->jobs, &job, 1, IDLE_WAIT_MS) == 0) {
            continue;
        }
        if (job == NULL) {
            return NULL;
        }
        merge_job_run(job);
        push(thread->results, job);
    }
}

struct merge_thread *merge_thread_new(void)
{
    struct merge_thread *thread = rk_heap_zalloc(1, sizeof(*thread));

    thread->jobs = rk_queue_new(2, sizeof(struct merge_job *));
    thread->results = rk_queue_new(1, sizeof(struct merge_job *));
    return thread;
}

void merge_thread_free(struct merge_thread *thread)
{
    if (thread->is_started) {
        push(thread->jobs, NULL);
        const int failed = pthread_join(thread->thread, NULL);
        RK_ASSERT(failed == 0);
    }
    rk_queue_free(thread->jobs);
    rk_queue_free(thread->results);
    rk_heap_free(thread);
}

int merge_thread_fd(struct merge_thread *thread)
{
    return rk_queue_fd(thread->results);
}

bool merge_thread_submit(struct merge_thread *thread, struct merge_job *job)
{
    if (!thread->is_started && rk_thread_start(&thread->thread, "rk-merge", run, thread) != RK_OK) {
        return false;
    }
    thread->is_started = true;
    push(thread->jobs, job);
    return true;
}

bool merge_thread_collect(struct merge_thread *thread)
{
    struct merge_job *job = NULL;

    return thread->is_started && rk_queue_pop(thread->results, &job, 1) == 1;
}
