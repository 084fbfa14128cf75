#include "server/gateway_worker.h"

#include <pthread.h>
#include <string.h>

#include "api/request.h"
#include "api/value_cache.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/thread.h"

enum {
    LANES_COUNT = 1024, /* keys with the same hash share a lane */
    QUEUED_MS_MAX = 30000,
    STREAK_MS_MAX = 1000,
    VALUES_SIZE_MAX = 32 << 20,
};

TAILQ_HEAD(job_queue, gateway_job);

struct gateway_lane {
    bool is_held;
    uint64_t streak_began_ms;
    struct job_queue waiters;
};

struct gateway_worker {
    struct gateway_loop loop; /* what handlers need of a loop: a root slot, a view and a guard */
    struct value_cache *values;
    pthread_t thread;

    pthread_mutex_t mutex; /* for the rest, and for the jobs in the queues */
    pthread_cond_t has_news;
    bool is_started;
    bool is_stopping;
    struct job_queue jobs; /* sorted by round */
    uint64_t round;        /* of the job that started last */
    struct gateway_lane lanes[LANES_COUNT];
};

/* The job belongs to its loop again, which may free it at once. */
static void hand_back(struct gateway_job *job, enum gateway_job_state state, enum rk_status status)
{
    struct client_request *request = &job->call->request;

    job->state = state;
    request->status = status;
    http_server_complete(request->server, request->exchange, request);
}

static struct gateway_job *queue_pop(struct job_queue *queue)
{
    struct gateway_job *job = TAILQ_FIRST(queue);

    if (job != NULL) {
        TAILQ_REMOVE(queue, job, in_queue);
    }
    return job;
}

static void queue_reject(struct job_queue *queue, enum rk_status status)
{
    for (struct gateway_job *job = queue_pop(queue); job != NULL; job = queue_pop(queue)) {
        hand_back(job, JOB_QUEUED, status);
    }
}

/* --- the worker thread --- */

static void call_move(struct call *call, struct gateway_loop *loop, bool may_defer)
{
    call->loop = loop;
    call->may_defer = may_defer;
    if (call->access != NULL) {
        call->access->guard = loop->guard;
    }
}

static void job_run(struct gateway_worker *worker, struct gateway_job *job)
{
    struct call *call = job->call;
    struct gateway_loop *home = call->loop;
    const struct http_request *request = call->api.request;
    const uint64_t began_us = rk_monotonic_us();

    if (rk_monotonic_ms() > job->until_ms) {
        hand_back(job, JOB_QUEUED, RK_BUSY);
        return;
    }
    node_view_refresh(home->gateway->node, &worker->loop.view, &worker->loop.view_version);
    call_move(call, &worker->loop, false);
    if (job->is_read) {
        call->api.options = &home->gateway->api_options;
        call->api.is_deferred = false;
        call->api.values = worker->values;
        gateway_read_job_run(job);
        call->api.values = NULL;
    } else {
        api_end(&call->api);
        (void)gateway_acl_begin(call, request, &worker->loop.view, &job->response);
    }
    call_move(call, home, true);
    job->spent_us = rk_monotonic_us() - began_us;
    hand_back(job, JOB_DONE, RK_OK);
}

static void *run(void *context)
{
    struct gateway_worker *worker = context;

    (void)pthread_mutex_lock(&worker->mutex);
    while (!worker->is_stopping) {
        struct gateway_job *job = queue_pop(&worker->jobs);
        if (job == NULL) {
            (void)pthread_cond_wait(&worker->has_news, &worker->mutex);
            continue;
        }
        worker->round = job->round;
        (void)pthread_mutex_unlock(&worker->mutex);
        job_run(worker, job);
        (void)pthread_mutex_lock(&worker->mutex);
    }
    (void)pthread_mutex_unlock(&worker->mutex);
    return NULL;
}

/* --- lanes --- */

/* Returns false if the job has to wait. */
static bool lane_take(struct gateway_worker *worker, struct gateway_job *job)
{
    struct gateway_lane *lane =
        &worker->lanes[rk_hash(0, request_key(&job->call->api)) % LANES_COUNT];

    if (lane->is_held) {
        TAILQ_INSERT_TAIL(&lane->waiters, job, in_queue);
        return false;
    }
    lane->is_held = true;
    lane->streak_began_ms = rk_monotonic_ms();
    job->lane = lane;
    return true;
}

static void lane_pass(const struct gateway_job *job)
{
    struct gateway_lane *lane = job->lane;
    const enum rk_status status = job->call->request.status;
    const uint64_t now_ms = rk_monotonic_ms();

    /* Otherwise each waiter would wait for a leader in turn. */
    if (status == RK_NO_LEADER || status == RK_LAGGING) {
        queue_reject(&lane->waiters, status);
    }
    struct gateway_job *next = queue_pop(&lane->waiters);
    lane->is_held = next != NULL;
    if (next == NULL) {
        return;
    }
    /* A busy lane would win every race, so it leaves a gap in which a patch on another node can start first. */
    if (now_ms >= lane->streak_began_ms + STREAK_MS_MAX) {
        lane->streak_began_ms = now_ms + (1 << GATEWAY_RACE_PAUSE_SHIFT_MAX) + job->spent_us / 1000;
        next->call->request.wait.until_ms = lane->streak_began_ms;
    }
    next->lane = lane;
    hand_back(next, JOB_HAS_LANE, RK_OK);
}

/* --- jobs --- */

/* Puts the job at the end of the first future round in which its client has none. */
static void job_insert(struct gateway_worker *worker, struct gateway_job *job)
{
    struct gateway_job *own = TAILQ_LAST(&worker->jobs, job_queue);

    while (own != NULL && memcmp(&own->client, &job->client, sizeof(job->client)) != 0) {
        own = TAILQ_PREV(own, job_queue, in_queue);
    }
    job->round = (own != NULL ? own->round : worker->round) + 1;
    struct gateway_job *next = own != NULL ? own : TAILQ_FIRST(&worker->jobs);
    while (next != NULL && next->round <= job->round) {
        next = TAILQ_NEXT(next, in_queue);
    }
    if (next != NULL) {
        TAILQ_INSERT_BEFORE(next, job, in_queue);
    } else {
        TAILQ_INSERT_TAIL(&worker->jobs, job, in_queue);
    }
}

static void job_enqueue(struct gateway_worker *worker, struct gateway_job *job)
{
    worker->is_started =
        worker->is_started || rk_thread_start(&worker->thread, "rk-worker", run, worker) == RK_OK;
    if (worker->is_started) {
        job_insert(worker, job);
        (void)pthread_cond_signal(&worker->has_news);
    } else {
        job_run(worker, job); /* the process is at its limit of threads */
    }
}

void gateway_job_submit(struct call *call, struct cached_response *placeholder)
{
    struct gateway_worker *worker = call->loop->gateway->worker;

    if (call->job == NULL) {
        call->job = rk_heap_zalloc(1, sizeof(*call->job));
        call->job->call = call;
        call->job->client = gateway_client_of(call).identity;
        call->job->until_ms = rk_monotonic_ms() + QUEUED_MS_MAX;
    }
    struct gateway_job *job = call->job;
    job->state = JOB_QUEUED;
    job->is_read = !call->api.wants_refresh;
    job->placeholder = placeholder;
    call->request.kind = CLIENT_READ;
    call->completions_due++;
    http_exchange_suspend(call->request.exchange);

    (void)pthread_mutex_lock(&worker->mutex);
    if (worker->is_stopping) {
        hand_back(job, JOB_QUEUED, RK_BUSY);
    } else if (call->api.request->method != HTTP_PATCH || job->lane != NULL ||
               lane_take(worker, job)) {
        job_enqueue(worker, job);
    }
    (void)pthread_mutex_unlock(&worker->mutex);
}

bool gateway_job_complete(struct call *call)
{
    struct gateway_job *job = call->job;
    const enum gateway_job_state state = job->state;

    job->state = JOB_IDLE;
    if (job->placeholder != NULL) {
        gateway_wake_all(&job->placeholder->waiters);
        response_cache_remove(job->placeholder);
        response_cache_release(job->placeholder);
        job->placeholder = NULL;
    }
    if (state == JOB_HAS_LANE) { /* a follower may not have applied the previous patch yet */
        call->request.is_strict = true;
        http_exchange_suspend(call->request.exchange);
        gateway_submit(call);
    } else if (state == JOB_DONE) {
        gateway_charge(call->loop, gateway_client_of(call), 0, job->spent_us);
        if (job->is_read) {
            gateway_read_job_finish(job);
        } else {
            gateway_proceed(call, &job->response);
        }
    }
    return state == JOB_HAS_LANE || state == JOB_DONE;
}

void gateway_job_end(struct call *call)
{
    struct gateway_worker *worker = call->loop->gateway->worker;
    struct gateway_job *job = call->job;

    if (job->lane != NULL) {
        (void)pthread_mutex_lock(&worker->mutex);
        lane_pass(job);
        (void)pthread_mutex_unlock(&worker->mutex);
    }
    rk_buf_done(&job->identity);
    rk_heap_free(job);
    call->job = NULL;
}

/* --- startup and shutdown --- */

void gateway_add_worker(struct gateway *gateway, uint32_t slot)
{
    struct gateway_worker *worker = rk_heap_zalloc(1, sizeof(*worker));

    worker->loop.gateway = gateway;
    worker->loop.slots_first = slot;
    worker->loop.guard = gateway_guard_new(gateway->options);
    worker->values = value_cache_new(rk_min_u64(VALUES_SIZE_MAX, gateway->memory_share / 8));
    (void)pthread_mutex_init(&worker->mutex, NULL);
    (void)pthread_cond_init(&worker->has_news, NULL);
    TAILQ_INIT(&worker->jobs);
    for (uint32_t i = 0; i < LANES_COUNT; i++) {
        TAILQ_INIT(&worker->lanes[i].waiters);
    }
    gateway->worker = worker;
    gateway->deferring_options = gateway->api_options;
    gateway->deferring_options.defers_parsing = true;
}

void gateway_stop_worker(struct gateway *gateway)
{
    struct gateway_worker *worker = gateway->worker;

    (void)pthread_mutex_lock(&worker->mutex);
    worker->is_stopping = true;
    queue_reject(&worker->jobs, RK_BUSY);
    for (uint32_t i = 0; i < LANES_COUNT; i++) {
        queue_reject(&worker->lanes[i].waiters, RK_BUSY);
    }
    (void)pthread_cond_signal(&worker->has_news);
    (void)pthread_mutex_unlock(&worker->mutex);
    if (worker->is_started) {
        const int failed = pthread_join(worker->thread, NULL);
        RK_ASSERT(failed == 0);
    }
}

void gateway_worker_free(struct gateway_worker *worker)
{
    if (worker == NULL) {
        return;
    }
    (void)pthread_cond_destroy(&worker->has_news);
    (void)pthread_mutex_destroy(&worker->mutex);
    value_cache_free(worker->values);
    rk_heap_free(worker->loop.guard);
    rk_heap_free(worker);
}
