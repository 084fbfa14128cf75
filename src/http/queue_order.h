/* queue_order.h -- decides which end of a queue of clients is served next.
 *
 * Clients are normally served in order. But when the queue is longer than their timeouts, the oldest is always about to give
 * up. Most turns then go to the newest, and the rest ensure that a patient client does not wait forever. */
#ifndef RK_HTTP_QUEUE_ORDER_H
#define RK_HTTP_QUEUE_ORDER_H

#include <stdbool.h>
#include <stdint.h>

enum {
    HTTP_QUEUE_TURNS_PER_OLDEST = 8,
    HTTP_QUEUE_OVERLOAD_MS = 1000, /* after the last queued client gave up */
};

/* Zero-initialize it. */
struct http_queue_order {
    uint64_t overload_until_ms;
    uint32_t served_count; /* the caller counts */
};

static inline void http_queue_order_note_gone(struct http_queue_order *order, uint64_t now_ms)
{
    order->overload_until_ms = now_ms + HTTP_QUEUE_OVERLOAD_MS;
}

static inline bool http_queue_order_is_overloaded(const struct http_queue_order *order,
                                                  uint64_t now_ms)
{
    return now_ms < order->overload_until_ms;
}

static inline bool http_queue_order_takes_newest(const struct http_queue_order *order,
                                                 uint64_t now_ms)
{
    return http_queue_order_is_overloaded(order, now_ms) &&
           order->served_count % HTTP_QUEUE_TURNS_PER_OLDEST != 0;
}

#endif
