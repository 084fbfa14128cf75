#include "base/os/busy_poll.h"

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>

#include "base/clock.h"

enum {
    POLL_US_MAX = 1000,
    POLLERS_MAX = 4, /* a 10% gain does not justify spinning on every core */
};

static struct {
    _Atomic bool is_enabled;
    _Atomic bool is_polling;
    _Atomic uint64_t slice_end_us;
    _Atomic uint64_t work_count; /* in this slice */
    _Atomic uint64_t spent_us;
    _Atomic uint32_t pollers_count;
    pthread_mutex_t mutex;
    struct rk_poll_policy policy; /* under the mutex */
} shared = {.mutex = PTHREAD_MUTEX_INITIALIZER};

void rk_busy_poll_enable(void)
{
    rk_prng_seed(&shared.policy.prng, rk_random_u64());
    shared.is_enabled = true;
}

void rk_busy_poll_count(uint64_t work_count)
{
    if (work_count > 0) {
        shared.work_count += work_count;
    }
}

/* Any thread may end the time slice, because lease reads never wake the node thread. */
static void end_slice_if_due(uint64_t now_us)
{
    if (now_us < shared.slice_end_us || pthread_mutex_trylock(&shared.mutex) != 0) {
        return;
    }
    if (now_us >= shared.slice_end_us) {
        const uint64_t work_count = atomic_exchange(&shared.work_count, 0);
        shared.is_polling = rk_poll_policy_next(&shared.policy, now_us, work_count);
        shared.slice_end_us = now_us + RK_POLL_SLICE_US;
    }
    (void)pthread_mutex_unlock(&shared.mutex);
}

static bool shall_poll(void)
{
    if (shared.is_enabled) {
        end_slice_if_due(rk_monotonic_us());
    }
    return shared.is_polling && shared.pollers_count < POLLERS_MAX;
}

/* Calls `look` repeatedly, yielding the CPU in between. Subtracts the elapsed time from *timeout_ms. */
static bool poll_until(bool (*look)(void *context), void *context, uint32_t *timeout_ms)
{
    const uint64_t began_us = rk_monotonic_us();
    uint64_t spent_us = 0;
    bool has_found = look(context);

    shared.pollers_count++;
    while (!has_found && spent_us < POLL_US_MAX) {
        (void)sched_yield();
        has_found = look(context);
        spent_us = rk_monotonic_us() - began_us;
    }
    shared.pollers_count--;
    shared.spent_us += spent_us;
    *timeout_ms -= spent_us / 1000 < *timeout_ms ? (uint32_t)(spent_us / 1000) : *timeout_ms;
    return has_found;
}

struct epoll_attempt {
    int epoll;
    struct epoll_event *events;
    int max;
    int count;
};

static bool poll_epoll(void *context)
{
    struct epoll_attempt *look = context;

    look->count = epoll_wait(look->epoll, look->events, look->max, 0);
    return look->count != 0;
}

int rk_busy_poll_epoll(int epoll, struct epoll_event *events, int max, int timeout_ms)
{
    struct epoll_attempt look = {.epoll = epoll, .events = events, .max = max};
    uint32_t left_ms = (uint32_t)timeout_ms;

    if (shall_poll() && left_ms > 0 && poll_until(poll_epoll, &look, &left_ms)) {
        return look.count;
    }
    return epoll_wait(epoll, events, max, (int)left_ms);
}

static bool poll_queue(void *queue)
{
    return rk_queue_count(queue) > 0;
}

uint32_t rk_busy_poll_queue(struct rk_queue *queue, void *items, uint32_t max, uint32_t timeout_ms)
{
    if (shall_poll() && timeout_ms > 0 && poll_until(poll_queue, queue, &timeout_ms)) {
        return rk_queue_pop(queue, items, max);
    }
    return rk_queue_pop_wait(queue, items, max, timeout_ms);
}

struct rk_busy_poll_totals rk_busy_poll_totals(void)
{
    (void)pthread_mutex_lock(&shared.mutex);
    const struct rk_busy_poll_totals totals = {
        .spent_us = shared.spent_us,
        .trials = shared.policy.trials,
    };
    (void)pthread_mutex_unlock(&shared.mutex);
    return totals;
}
