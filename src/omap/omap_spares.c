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
};

struct spare {
    struct spare *next;
};

struct omap_spares {
    size_t size;
    struct spare *lists[CLASSES_COUNT];
};

static size_t class_of(size_t size)
{
    return (size + CLASS_STEP - 1 - CLASS_FIRST_SIZE) / CLASS_STEP;
}

static size_t class_size(size_t size_class)
{
    return CLASS_FIRST_SIZE + size_class * CLASS_STEP;
}

static void free_all(struct omap_spares *spares)
{
    for (size_t i = 0; i < CLASSES_COUNT; i++) {
        while (spares->lists[i] != NULL) {
            struct spare *spare = spares->lists[i];
            spares->lists[i] = spare->next;
            rk_heap_free(spare);
        }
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
    struct spare *spare = spares->lists[size_class];
    if (spare == NULL) {
        return rk_heap_alloc(class_size(size_class));
    }
    spares->lists[size_class] = spare->next;
    spares->size -= class_size(size_class);
    if (spare->next != NULL) {
        omap_prefetch(spare->next, size);
    }
    return spare;
}

void omap_free(struct omap_heap *heap, void *block, size_t size)
{
    struct omap_spares *spares = heap->spares;
    const size_t size_class = class_of(size);
    struct spare *spare = block;

    heap->memory -= size;
    if (spares == NULL || size_class >= CLASSES_COUNT) {
        rk_heap_free(block);
        return;
    }
    /* Starting afresh also drops the sizes that are no longer in use. */
    if (spares->size + class_size(size_class) > SPARES_SIZE_MAX) {
        free_all(spares);
    }
    spare->next = spares->lists[size_class];
    spares->lists[size_class] = spare;
    spares->size += class_size(size_class);
}
