/* busy_poll.h -- how the threads on a request's way wait for work: asleep, or, while that pays
 * (poll_policy.h), by looking for it for up to a millisecond first.
 *
 * Waking an idle processor takes longer than most steps of a request. There is one verdict for the process,
 * because a request passes all its threads. Thread: any.
 */
#ifndef RK_BASE_OS_BUSY_POLL_H
#define RK_BASE_OS_BUSY_POLL_H

#include <stdint.h>
#include <sys/epoll.h>

#include "base/os/poll_policy.h"
#include "base/queue.h"

/* Until this is called, once, threads only sleep. */
void rk_busy_poll_enable(void);

/* So many requests were taken, or entries applied: what polling is judged by. */
void rk_busy_poll_count(uint64_t work_count);

/* epoll_wait() and rk_queue_pop_wait(), with their results and errors. `timeout_ms` is not negative. */
int rk_busy_poll_epoll(int epoll, struct epoll_event *events, int max, int timeout_ms);
uint32_t rk_busy_poll_queue(struct rk_queue *queue, void *items, uint32_t max, uint32_t timeout_ms);

/* Since the start. */
struct rk_busy_poll_totals {
    uint64_t spent_us; /* by all threads together, on the clock */
    struct rk_poll_trials trials;
};

struct rk_busy_poll_totals rk_busy_poll_totals(void);

#endif
