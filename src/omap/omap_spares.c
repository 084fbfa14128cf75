/* omap_spares.c -- allocates nodes and items, and reuses recently freed ones.
 *
 * Evicted history records lie scattered over the process heap. free() and the next malloc() merge
 * and sort such blocks, at several cache misses each, although a block of the same size is needed
 * again right away.
 */
#include "base/assert.h"
#include "base/heap.h"
#include "omap/omap_node.h"

enum {
    /* More than one eviction frees at the default size of the history. */
    SPARES_SIZE_MAX = 512 << 10,
    CLASSES_COUNT = 128,
    /* glibc's blocks have 8, 24, 40, ... usable bytes, so rounding up to these sizes wastes nothing. */
    CLASS_FIRST_SIZE = 8,
    CLASS_STEP = 16,
    PREFETCH_COUNT = 8,
    PREFETCH_SIZE_MAX = sizeof(struct omap_node),
};

/* The spare blocks of one size. Unlike a linked list, an array allows several blocks to be prefetched at once. */
struct stack {
    void **blocks;
    uint32_t count;
    uint32_t capacity;
};

struct omap_spares {
    size_t size;
    struct stack stacks[CLASSES_COUNT];
};

static size_t class_of(size_t size)
{
    return (size + CLASS_STEP - 1 - CLASS_FIRST_SIZE) / CLASS_STEP;
}

static size_t class_size(size_t size_class)
{
    return CLASS_FIRST_SIZE + size_class * CLASS_STEP;
}

static void stack_push(struct stack *stack, void *block)
{
    if (stack->count == stack->capacity) {
        stack->capacity = 2 * stack->capacity + PREFETCH_COUNT;
        stack->blocks = rk_heap_realloc(stack->blocks, stack->capacity * sizeof(*stack->blocks));
    }
    stack->blocks[stack->count++] = block;
}

static void *stack_pop(struct stack *stack, size_t size)
{
    if (stack->count % PREFETCH_COUNT == 0) {
        omap_prefetch_each((const void *const *)&stack->blocks[stack->count - PREFETCH_COUNT],
                           PREFETCH_COUNT, size < PREFETCH_SIZE_MAX ? size : PREFETCH_SIZE_MAX);
    }
    return stack->blocks[--stack->count];
}

static void free_all(struct omap_spares *spares)
{
    for (size_t i = 0; i < CLASSES_COUNT; i++) {
        struct stack *stack = &spares->stacks[i];
        for (uint32_t j = 0; j < stack->count; j++) {
            rk_heap_free(stack->blocks[j]);
        }
        rk_heap_free(stack->blocks);
        *stack = (struct stack){.blocks = NULL};
    }
    spares->size = 0;
}

void omap_heap_keep_spares(struct omap_heap *heap)
{
    RK_ASSERT(heap->memory == 0 && heap->spares == NULL);
    heap->spares = rk_heap_zalloc(1, sizeof(*heap->spares));
}

void omap_spares_done(struct omap_heap *heap)
{
    if (heap->spares != NULL) {
        free_all(heap->spares);
        rk_heap_free(heap->spares);
        heap->spares = NULL;
    }
}

void *omap_alloc(struct omap_heap *heap, size_t size)
{
    struct omap_spares *spares = heap->spares;
    const size_t size_class = class_of(size);

    heap->memory += size;
    if (spares == NULL || size_class >= CLASSES_COUNT) {
        return rk_heap_alloc(size);
    }
    if (spares->stacks[size_class].count == 0) {
        return rk_heap_alloc(class_size(size_class));
    }
    spares->size -= class_size(size_class);
    return stack_pop(&spares->stacks[size_class], size);
}

void omap_free(struct omap_heap *heap, void *block, size_t size)
{
    struct omap_spares *spares = heap->spares;
    const size_t size_class = class_of(size);

    heap->memory -= size;
    if (spares == NULL || size_class >= CLASSES_COUNT) {
        rk_heap_free(block);
        return;
    }
    /* Starting afresh also drops the sizes that are no longer in use. */
    if (spares->size + class_size(size_class) > SPARES_SIZE_MAX) {
        free_all(spares);
    }
    stack_push(&spares->stacks[size_class], block);
    spares->size += class_size(size_class);
}
