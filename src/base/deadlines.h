/* deadlines.h -- a priority queue of deadlines, any of which can be cancelled.
 *
 * It is a heap of pointers, so setting and cancelling cost O(log n), and the next deadline is exact to the
 * millisecond however distant it is. It is needed because suspended connections never time out by themselves
 * (pitfall 138).
 *
 * Thread: the owner's. Memory: the caller embeds each deadline in its own struct. */
#ifndef RK_BASE_DEADLINES_H
#define RK_BASE_DEADLINES_H

#include <stdint.h>

/* Zeroed: not set. */
struct deadline {
    uint64_t at_ms;
    uint32_t place; /* in the heap, from 1; 0: not set */
};

struct deadlines {
    struct deadline **heap; /* heap[0] is not used */
    uint32_t count;
    uint32_t capacity;
};

void deadlines_init(struct deadlines *deadlines);
void deadlines_done(struct deadlines *deadlines);

/* `deadline` is not set (asserted). */
void deadlines_set(struct deadlines *deadlines, struct deadline *deadline, uint64_t at_ms);
/* Nothing happens if it is not set. */
void deadlines_cancel(struct deadlines *deadlines, struct deadline *deadline);

/* Returns the earliest deadline without removing it, or NULL. */
struct deadline *deadlines_first(const struct deadlines *deadlines);

#endif
