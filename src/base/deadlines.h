/* deadlines.h -- a priority queue of cancellable deadlines.
 *
 * It is a heap of pointers, so setting and cancelling cost O(log n), and even distant deadlines are exact
 * to the millisecond. It is needed because libmicrohttpd never times out suspended connections.
 *
 * Thread: the owner's. Memory: the caller embeds each deadline in its own struct. */
#ifndef RK_BASE_DEADLINES_H
#define RK_BASE_DEADLINES_H

#include <stdint.h>

/* A zeroed deadline is not set. */
struct deadline {
    uint64_t at_ms;
    uint32_t place; /* 1-based heap position; 0 if not set */
};

struct deadlines {
    struct deadline **heap; /* heap[0] is not used */
    uint32_t count;
    uint32_t capacity;
};

void deadlines_init(struct deadlines *deadlines);
void deadlines_done(struct deadlines *deadlines);

/* `deadline` must not already be set (asserted). */
void deadlines_set(struct deadlines *deadlines, struct deadline *deadline, uint64_t at_ms);
/* Nothing happens if it is not set. */
void deadlines_cancel(struct deadlines *deadlines, struct deadline *deadline);

/* Returns the earliest deadline without removing it, or NULL. */
struct deadline *deadlines_first(const struct deadlines *deadlines);

#endif
