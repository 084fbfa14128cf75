/* heap.h -- per-host heaps. A crash frees all memory of the host's process, whatever it was doing. After a
 * clean shutdown the heap must be empty.
 *
 * rk_heap_*() allocate from the current heap, and each block records which heap owns it. */
#ifndef RK_TESTS_SIM_NODE_HEAP_H
#define RK_TESTS_SIM_NODE_HEAP_H

#include <stddef.h>
#include <stdint.h>

struct sim_heap_block {
    struct sim_heap *heap;
    struct sim_heap_block *previous;
    struct sim_heap_block *next;
    size_t size;
};

struct sim_heap {
    struct sim_heap_block *blocks;
    uint64_t count;
    uint64_t bytes;
};

/* Makes `heap` the current heap and returns the previous one. */
struct sim_heap *sim_heap_use(struct sim_heap *heap);
void sim_heap_drop(struct sim_heap *heap); /* frees all of its blocks */

#endif
