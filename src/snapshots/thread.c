#include "snapshots/thread.h"

#include <pthread.h>
#include <stdatomic.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/thread.h"

enum {
    IDLE_WAIT_MS = 10 * 1000,
    SLICE_EVERY_MS = 20, /* some 50 MiB/s: a snapshot as fast as the disk takes it holds the log's
                            own writes up for seconds */
    PAUSE_MS_MAX = 1000, /* after a disk that hung */
};

struct snap_thread {
    struct snap_work work;
    struct rk_queue *jobs;
    struct rk_queue *results;
    uint64_t slice_due_ms; /* of what is being taken; not before */
    pthread_t thread;
    _Atomic bool stopping;
};

static void give_back(struct snap_thread *snaps, struct snap_job *job)
{
    const enum rk_status status = rk_queue_push(snaps->results, &job, 1);

    RK_ASSERT(status == RK_OK); /* as large as what can be under way */
}

static uint32_t wait_ms(const struct snap_thread *snaps)
{
    if (snaps->work.taking == NULL) {
        return IDLE_WAIT_MS;
    }
    if (snap_work_is_behind(&snaps->work)) {
        return 0;
    }
    const uint64_t now_ms = rk_monotonic_ms();
    return snaps->slice_due_ms > now_ms ? (uint32_t)(snaps->slice_due_ms - now_ms) : 0;
}

/* Where the disk is busy a slice takes long, and the pause is as long; a longer one would keep what the
 * root holds in memory for longer, and leave more of the log to be applied at the next start. */
static uint64_t next_slice_ms(uint64_t began_ms, uint64_t ended_ms)
{
    const uint64_t took_ms = ended_ms - began_ms;
    const uint64_t paused_ms = ended_ms + (took_ms < PAUSE_MS_MAX ? took_ms : PAUSE_MS_MAX);

    return paused_ms > began_ms + SLICE_EVERY_MS ? paused_ms : began_ms + SLICE_EVERY_MS;
}

/* One job, or one slice. */
static void work_on(struct snap_thread *snaps)
{
    struct snap_job *job = NULL;

    if (rk_queue_pop_wait(snaps->jobs, &job, 1, wait_ms(snaps)) == 1) {
        if (snap_work_run(&snaps->work, job)) {
            give_back(snaps, job);
        }
        return;
    }
    if (snaps->work.taking == NULL) {
        return;
    }
    const uint64_t began_ms = rk_monotonic_ms();
    job = snap_work_slice(&snaps->work);
    snaps->slice_due_ms = next_slice_ms(began_ms, rk_monotonic_ms());
    if (job != NULL) {
        give_back(snaps, job);
    }
}

/* Runs at the normal priority. At a lower one, the log would outgrow a snapshot many times over on a busy CPU. */
static void *snap_main(void *context)
{
    struct snap_thread *snaps = context;

    while (!atomic_load(&snaps->stopping) || rk_queue_count(snaps->jobs) > 0) {
        work_on(snaps);
    }
    return NULL;
}

struct snap_thread *snap_thread_start(struct snap_store *store)
{
    struct snap_thread *snaps = rk_heap_zalloc(1, sizeof(*snaps));

    snaps->work.store = store;
    snaps->jobs = rk_queue_new(SNAP_JOBS_MAX, sizeof(struct snap_job *));
    snaps->results = rk_queue_new(SNAP_JOBS_MAX, sizeof(struct snap_job *));
    rk_thread_need(&snaps->thread, "rk-snap", snap_main, snaps);
    return snaps;
}

void snap_thread_stop(struct snap_thread *snaps)
{
    if (snaps == NULL) {
        return;
    }
    struct snap_job *job = snap_job_new(SNAP_FREE); /* frees nothing, and wakes the thread */
    atomic_store(&snaps->stopping, true);
    snap_submit(snaps, job);
    const int failed = pthread_join(snaps->thread, NULL);
    RK_ASSERT(failed == 0);
    /* A thread that was awake may have ended before that job arrived. */
    while (rk_queue_pop(snaps->results, &job, 1) == 1 || rk_queue_pop(snaps->jobs, &job, 1) == 1) {
        snap_job_free(job);
    }
    job = snap_work_stop(&snaps->work);
    if (job != NULL) {
        snap_job_free(job);
    }
    rk_queue_free(snaps->jobs);
    rk_queue_free(snaps->results);
    snap_store_close(snaps->work.store);
    rk_heap_free(snaps);
}

void snap_submit(struct snap_thread *snaps, struct snap_job *job)
{
    const enum rk_status status = rk_queue_push(snaps->jobs, &job, 1);

    RK_ASSERT(status == RK_OK);
}

struct rk_queue *snap_results(struct snap_thread *snaps)
{
    return snaps->results;
}
