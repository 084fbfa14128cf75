/* busy_poll.h -- adaptive busy polling. While it raises throughput (poll_policy.h), threads on the request
 * path poll for up to a millisecond before they sleep.
 *
 * Waking an idle CPU takes longer than most stages of a request. The decision applies to the whole
 * process, because a request passes through all these threads. Thread: any. */
#ifndef RK_BASE_OS_BUSY_POLL_H
#define RK_BASE_OS_BUSY_POLL_H

#include <stdint.h>
#include <sys/epoll.h>

#include "base/os/poll_policy.h"
#include "base/queue.h"

/* Call once. Polling is disabled until then. */
void rk_busy_poll_enable(void);

/* Counts requests received or entries applied, which the policy uses to measure throughput. */
void rk_busy_poll_count(uint64_t work_count);

/* Polling replacements for epoll_wait() and rk_queue_pop_wait(). `timeout_ms` must not be negative. */
int rk_busy_poll_epoll(int epoll, struct epoll_event *events, int max, int timeout_ms);
uint32_t rk_busy_poll_queue(struct rk_queue *queue, void *items, uint32_t max, uint32_t timeout_ms);

/* Totals since startup. */
struct rk_busy_poll_totals {
    uint64_t spent_us; /* elapsed time spent polling, summed over all threads */
    struct rk_poll_trials trials;
};

struct rk_busy_poll_totals rk_busy_poll_totals(void);

#endif
