#include "base/ring.h"

#include <string.h>

#include "base/assert.h"
#include "base/heap.h"

enum { CAPACITY_MIN = 64 };

void rk_ring_init(struct rk_ring *ring, size_t item_size)
{
    *ring = (struct rk_ring){.item_size = item_size};
}

void rk_ring_done(struct rk_ring *ring)
{
    rk_heap_free(ring->items);
    rk_ring_init(ring, ring->item_size);
}

static void *item_at(const struct rk_ring *ring, uint32_t offset)
{
    return ring->items + ((ring->first + offset) & (ring->capacity - 1)) * ring->item_size;
}

void rk_ring_push(struct rk_ring *ring, const void *item)
{
    if (ring->count == ring->capacity) {
        ring->capacity = ring->capacity == 0 ? CAPACITY_MIN : 2 * ring->capacity;
        ring->items = rk_heap_realloc(ring->items, ring->capacity * ring->item_size);
        /* The items that had wrapped around to the start now belong after the old end. */
        memcpy(ring->items + ring->count * ring->item_size, ring->items,
               ring->first * ring->item_size);
    }
    memcpy(item_at(ring, ring->count), item, ring->item_size);
    ring->count++;
}

const void *rk_ring_first(const struct rk_ring *ring)
{
    return ring->count > 0 ? item_at(ring, 0) : NULL;
}

const void *rk_ring_last(const struct rk_ring *ring)
{
    return ring->count > 0 ? item_at(ring, ring->count - 1) : NULL;
}

void rk_ring_drop_first(struct rk_ring *ring)
{
    RK_ASSERT(ring->count > 0);
    ring->first = (ring->first + 1) & (ring->capacity - 1);
    ring->count--;
}

void rk_ring_drop_last(struct rk_ring *ring)
{
    RK_ASSERT(ring->count > 0);
    ring->count--;
}
