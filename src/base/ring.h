/* ring.h -- a ring buffer of equally sized items that grows on demand. The caller bounds the number
 * of items. It is not thread-safe; use queue.h between threads.
 *
 * A pointer to an item stays valid until the next rk_ring_push(), even if the item is removed. */
#ifndef RK_BASE_RING_H
#define RK_BASE_RING_H

#include <stddef.h>
#include <stdint.h>

struct rk_ring {
    uint8_t *items;
    size_t item_size;
    uint32_t capacity; /* in items; zero or a power of two */
    uint32_t first;    /* the position of the oldest item */
    uint32_t count;
};

void rk_ring_init(struct rk_ring *ring, size_t item_size);
void rk_ring_done(struct rk_ring *ring);

/* Appends a copy of `item`, which must not point into the ring. */
void rk_ring_push(struct rk_ring *ring, const void *item);

/* Return the oldest and the newest item, or NULL if the ring is empty. */
const void *rk_ring_first(const struct rk_ring *ring);
const void *rk_ring_last(const struct rk_ring *ring);

/* The ring must not be empty. */
void rk_ring_drop_first(struct rk_ring *ring);
void rk_ring_drop_last(struct rk_ring *ring);

#endif
