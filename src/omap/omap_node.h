/* omap_node.h -- items and nodes of the ordered map; for the omap_*.c files only.
 *
 * An item is one allocation: a fixed part, the numbers that differ from their usual value, key,
 * value. A leaf points to its items. A branch with n children has n - 1 separators, items
 * without a value, in keys[1 .. n-1]: what is below child i is >= keys[i] and < keys[i + 1].
 * Every node has at least one entry. All leaves are on level 0.
 *
 * To compare without leaving the node, it keeps 8 bytes of each key as a big-endian number, taken
 * behind the `skip` bytes that all its keys have in common. It also has a copy of the common bytes if
 * they fit, because reading them from an item would cost a cache miss on every level.
 */
#ifndef RK_OMAP_OMAP_NODE_H
#define RK_OMAP_OMAP_NODE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "omap/omap.h"

enum {
    OMAP_FANOUT = 32,
    OMAP_FILL_MIN = 8, /* a deletion rebalances a node with fewer entries */
    OMAP_COMMON_SIZE = 42,
    OMAP_CACHE_LINE_SIZE = 64,
};

/* Optional fields, stored in this order after the fixed part if they differ from their defaults. */
enum omap_extra {
    OMAP_EXTRA_FLAGS = 1,  /* default: 0 */
    OMAP_EXTRA_CREATE = 2, /* default: modify_index */
    OMAP_EXTRA_LOCK = 4,   /* default: 0 */
};

struct omap_item {
    uint64_t modify_index;
    uint64_t digest;
    uint32_t value_size;
    uint16_t key_size;
    uint8_t extras;     /* set of enum omap_extra */
    uint8_t key_offset; /* offset of the key in bytes[]: 8 for each extra */
    uint8_t bytes[];    /* extras, key, value */
};

struct omap_node {
    uint64_t version; /* version that created the node; only the owner reads it */
    uint16_t count;   /* entries, 1 .. OMAP_FANOUT */
    uint16_t level;   /* 0: leaf */
    uint16_t skip;    /* length of a prefix shared by all keys, not always the longest */
    uint8_t common[OMAP_COMMON_SIZE];
    uint64_t hints[OMAP_FANOUT];
    struct omap_item *keys[OMAP_FANOUT]; /* leaf: items. Branch: separators, keys[0] is NULL */
};

struct omap_branch {
    struct omap_node node;
    struct omap_node *children[OMAP_FANOUT];
    struct omap_total totals[OMAP_FANOUT]; /* totals[i] covers children[i] */
};

enum omap_retired_kind { OMAP_RETIRED_NODE, OMAP_RETIRED_ITEM, OMAP_RETIRED_SUBTREE };

/* Queues `thing` for omap_heap_reclaim(). Only a SUBTREE includes its descendants. NULL is allowed. */
void omap_retire(struct omap_heap *heap, enum omap_retired_kind kind, void *thing);

/* The memory of items and nodes. Both functions update heap->memory. */
void *omap_alloc(struct omap_heap *heap, size_t size);
void omap_free(struct omap_heap *heap, void *block, size_t size);
/* Frees the spare blocks, and stops keeping them. */
void omap_spares_done(struct omap_heap *heap);

/* Items. */
struct omap_item *omap_item_new(struct omap_heap *heap, const struct omap_entry *entry);
/* Creates the shortest separator with left < separator <= right. */
struct omap_item *omap_separator_new(struct omap_heap *heap, const struct omap_item *left,
                                     const struct omap_item *right);
void omap_item_free(struct omap_heap *heap, struct omap_item *item); /* without retiring it */
bool omap_cut_is_above(struct omap_cut cut, const struct omap_item *item);

static inline struct omap_total omap_item_total(const struct omap_item *item)
{
    return (struct omap_total){.count = 1,
                               .index_max = item->modify_index,
                               .digest = item->digest,
                               .size = omap_size_of(item->key_size, item->value_size)};
}

static inline void omap_total_add(struct omap_total *total, const struct omap_total *more)
{
    total->count += more->count;
    total->digest += more->digest;
    total->size += more->size;
    if (more->index_max > total->index_max) {
        total->index_max = more->index_max;
    }
}

/* In a large map, the time goes into cache misses. This lets them overlap. */
static inline void omap_prefetch(const void *start, size_t size)
{
#pragma GCC unroll 16
    for (size_t offset = 0; offset < size; offset += OMAP_CACHE_LINE_SIZE) {
        __builtin_prefetch((const uint8_t *)start + offset);
    }
}

/* Prefetches `size` bytes of each block, starting with all first cache lines so that the page table walks overlap. */
static inline void omap_prefetch_each(const void *const *blocks, uint32_t count, size_t size)
{
    for (uint32_t i = 0; i < count; i++) {
        __builtin_prefetch(blocks[i]);
    }
    for (uint32_t i = 0; i < count; i++) {
        omap_prefetch(blocks[i], size + OMAP_CACHE_LINE_SIZE - 1);
    }
    __asm__ volatile(""); /* GCC removes calls of a function that only prefetches */
}

/* Returns a child of the branch, and prefetches the parts of it that a search reads. */
static inline struct omap_node *omap_descend(const struct omap_node *branch, uint32_t slot)
{
    struct omap_node *child = ((const struct omap_branch *)branch)->children[slot];

    omap_prefetch(child, sizeof(*child) + OMAP_CACHE_LINE_SIZE - 1);
    if (branch->level > 1) {
        omap_prefetch(((struct omap_branch *)child)->children, sizeof(child) * OMAP_FANOUT);
    }
    return child;
}

/* Nodes. */
struct omap_node *omap_node_new(struct omap_heap *heap, uint32_t level);
void omap_node_free(struct omap_heap *heap, struct omap_node *node); /* immediate; not recursive */
/* Frees the node, or retires it if a published root can reach it. Not recursive. */
void omap_node_discard(struct omap_heap *heap, struct omap_node *node);
/* Returns a writable node: `node` if this version created it, or else a copy, retiring `node`. */
struct omap_node *omap_node_own(struct omap_heap *heap, struct omap_node *node);
struct omap_branch *omap_branch(struct omap_node *node);                  /* level > 0 (asserted) */
const struct omap_branch *omap_branch_read(const struct omap_node *node); /* level > 0 too */
void omap_node_sum(const struct omap_node *node, struct omap_total *ret);

/* NULL: the leaf has no such key. */
const struct omap_item *omap_leaf_find(const struct omap_node *leaf, struct rk_bytes key);
/* First slot of a leaf whose key is >= `key`, or count. */
uint32_t omap_leaf_slot(const struct omap_node *leaf, struct rk_bytes key, bool *found);
/* Slot of the child whose range holds `key`. */
uint32_t omap_branch_slot(const struct omap_node *branch, struct rk_bytes key);
/* Returns the slot of a leaf's first key after the cut, or of the branch's child that contains the cut. */
uint32_t omap_node_cut_slot(const struct omap_node *node, struct omap_cut cut);
/* Like omap_node_cut_slot(), but a key that has the same hint as the cut counts as before the cut and is not read. */
uint32_t omap_node_guess_cut_slot(const struct omap_node *node, struct omap_cut cut);

/* The following functions require writable nodes; see omap_node_own(). */
void omap_leaf_insert(struct omap_node *leaf, uint32_t slot, struct omap_item *item);
void omap_leaf_remove(struct omap_heap *heap, struct omap_node *leaf, uint32_t from, uint32_t to);
void omap_branch_insert(struct omap_branch *branch, uint32_t slot, struct omap_item *separator,
                        struct omap_node *child);
/* Takes child `slot` out of the branch and retires its separator, not the child. */
void omap_branch_take(struct omap_heap *heap, struct omap_branch *branch, uint32_t slot);
/* Moves the entries from `at` onward to a new node, and stores their separator in *separator. */
struct omap_node *omap_node_split(struct omap_heap *heap, struct omap_node *node, uint32_t at,
                                  struct omap_item **separator);
/* Merges children `slot` and `slot + 1`, or rebalances them if they do not fit in one node. */
void omap_branch_even(struct omap_heap *heap, struct omap_branch *branch, uint32_t slot);

#endif
