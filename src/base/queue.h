/* queue.h -- a bounded multi-producer, single-consumer queue. Items are copied under a mutex, and an
 * eventfd is readable while the queue is not empty.
 *
 * A plain mutex suffices because the consumer locks once per batch. The eventfd is written only when the
 * queue becomes non-empty, so a burst costs one wake-up. It is written after unlocking, so that the
 * consumer does not block on the mutex. This can cause a spurious wake-up; the empty pop clears it.
 *
 * Thread: any for push; the consumer for pop. No push may be running when the queue is freed. */
#ifndef RK_BASE_QUEUE_H
#define RK_BASE_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

struct rk_queue;

/* Memory use grows with the largest backlog so far, not with `capacity`. */
struct rk_queue *rk_queue_new(uint32_t capacity, size_t item_size);
void rk_queue_free(struct rk_queue *queue); /* NULL is allowed; items left are dropped */

/* Pushes all `count` items or none. Errors: RK_BUSY (full). */
RK_MUST_USE enum rk_status rk_queue_push(struct rk_queue *queue, const void *items, uint32_t count);

/* Moves up to `max` items to `items`; returns how many. The eventfd is cleared when the queue is
 * empty then. */
uint32_t rk_queue_pop(struct rk_queue *queue, void *items, uint32_t max);

/* Like rk_queue_pop(), but waits up to `timeout_ms` for the first item. */
uint32_t rk_queue_pop_wait(struct rk_queue *queue, void *items, uint32_t max, uint32_t timeout_ms);

/* Returns the eventfd. It is created on first use, so users of rk_queue_pop_wait() do not pay for it. */
int rk_queue_fd(struct rk_queue *queue);
/* May be stale; always pop after a wake-up. */
uint32_t rk_queue_count(const struct rk_queue *queue);

#endif
