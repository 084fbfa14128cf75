/* omap.h -- a copy-on-write ordered map with byte-string keys. Published roots never change.
 *
 * It is a B+ tree. A change copies the nodes on its path, except that nodes created in the current,
 * unpublished version are modified in place. Each branch stores the count, greatest modify_index and
 * digest of each child. A count, prefix index or checksum therefore takes only a descent, and deleting a
 * range touches only its two ends.
 *
 * Replaced nodes and items are retired with the current version, meaning that only older roots can reach
 * them. omap_heap_reclaim() frees them incrementally once no such root is held.
 *
 * Thread: any thread may read a root that is held. All other functions belong to one owner. */
#ifndef RK_OMAP_OMAP_H
#define RK_OMAP_OMAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"

enum { OMAP_DEPTH_MAX = 12 };
/* Leaves room for a short internal prefix before a user's key. */
enum { OMAP_KEY_SIZE_MAX = RK_KEY_SIZE_MAX + 32 };

struct omap_item; /* an immutable key with its value and metadata */
struct omap_node;
struct omap_retired_chunk;
struct omap_spares;

/* The contents of an item. */
struct omap_entry {
    struct rk_bytes key; /* at most OMAP_KEY_SIZE_MAX bytes */
    struct rk_bytes value;
    uint64_t flags;
    uint64_t create_index;
    uint64_t modify_index;
    uint64_t lock_index;
};

/* The average memory of an item beyond its key and value: its header, its share of the tree, and
 * the allocator's overhead. */
enum { OMAP_ITEM_OVERHEAD = 80 };

static inline uint64_t omap_size_of(uint32_t key_size, uint32_t value_size)
{
    return (uint64_t)OMAP_ITEM_OVERHEAD + key_size + value_size;
}

/* Aggregates over a subtree or range. All zero if it is empty. */
struct omap_total {
    uint64_t count;
    uint64_t index_max; /* greatest modify_index */
    uint64_t digest;    /* sum of item hashes modulo 2^64; independent of the tree's shape */
    uint64_t size;      /* sum of omap_size_of() */
};

/* A subtree that is being freed, item by item. */
struct omap_dropping {
    struct omap_node *node;
    uint32_t next; /* entry to free next */
};

struct omap_retired {
    struct omap_retired_chunk *first;
    struct omap_retired_chunk *last;
};

/* Memory and version of any number of maps that are published together. */
struct omap_heap {
    uint64_t version; /* the unpublished version; increases when the owner publishes */
    uint64_t memory;  /* bytes of nodes and items, retired ones included */
    uint64_t pinned;  /* the version of a root that is held for long; 0: none */
    struct omap_retired retired;
    struct omap_retired unpinned; /* retired nodes that are newer than the pinned root */
    struct omap_dropping dropping[OMAP_DEPTH_MAX];
    uint32_t dropping_depth;
    struct omap_spares *spares; /* NULL: freed blocks are not kept */
};

struct omap {
    struct omap_heap *heap; /* borrowed */
    struct omap_node *root; /* NULL: empty */
};

/* The first version to build is `version`. */
void omap_heap_init(struct omap_heap *heap, uint64_t version);
/* Makes an empty heap reuse up to 512 KiB of freed nodes and items, which pays for large maps that change often. */
void omap_heap_keep_spares(struct omap_heap *heap);
/* Frees all retired memory, even if roots are still held. Clear every map on `heap` first. */
void omap_heap_done(struct omap_heap *heap);
/* Frees up to `budget` nodes and items retired in versions <= `oldest_version`. No older root may still be
 * held. Returns true if there is more to free. */
bool omap_heap_reclaim(struct omap_heap *heap, uint64_t oldest_version, uint32_t budget);
/* The same for the nodes that the pinned root cannot reach, so `oldest_version` may ignore it. */
bool omap_heap_reclaim_unpinned(struct omap_heap *heap, uint64_t oldest_version, uint32_t budget);

void omap_init(struct omap *map, struct omap_heap *heap);
/* Empties the map and retires its contents. O(1). */
void omap_clear(struct omap *map);
/* Inserts or replaces an item with a copy of `entry`. */
void omap_put(struct omap *map, const struct omap_entry *entry);
/* Returns false if the key does not exist. */
bool omap_delete(struct omap *map, struct rk_bytes key);
/* Deletes all keys with the prefix and returns their number. O(log n), since it retires whole subtrees. */
uint64_t omap_delete_prefix(struct omap *map, struct rk_bytes prefix);

/* Compares like memcmp(). A string sorts before longer strings that start with it. */
int omap_bytes_compare(struct rk_bytes a, struct rk_bytes b);

/* The readers below take a root, which is NULL for an empty map. Results are valid while it is held. */

/* Returns NULL if the key does not exist. */
const struct omap_item *omap_find(const struct omap_node *root, struct rk_bytes key);
/* Whether the item still matches its digest, which detects memory corruption. */
bool omap_item_is_whole(const struct omap_item *item);
/* Returns the entry's contribution to omap_total.digest. */
uint64_t omap_entry_hash(const struct omap_entry *entry);
struct rk_bytes omap_item_key(const struct omap_item *item);
void omap_item_read(const struct omap_item *item, struct omap_entry *ret);

struct omap_total omap_total(const struct omap_node *root);
struct omap_total omap_prefix_total(const struct omap_node *root, struct rk_bytes prefix);

/* A cut is a position between two keys in sort order. */
enum omap_cut_side {
    OMAP_BEFORE,       /* before the key and all keys with it as a prefix */
    OMAP_AFTER,        /* just after the key */
    OMAP_AFTER_PREFIX, /* after all keys with this prefix */
};
struct omap_cut {
    struct rk_bytes key;
    enum omap_cut_side side;
};

/* Returns the totals of the items between two cuts. `low` must not be after `high`. */
struct omap_total omap_range_total(const struct omap_node *root, struct omap_cut low,
                                   struct omap_cut high);

/* Like omap_delete_prefix(), for the keys between two cuts. `low` is not after `high`. */
uint64_t omap_delete_range(struct omap *map, struct omap_cut low, struct omap_cut high);

/* Returns the item that covers `offset` if the items are laid out in order with their omap_size_of(). The offset is
 * less than the total size. O(log n). */
const struct omap_item *omap_item_at_size(const struct omap_node *root, uint64_t offset);

/* A cursor into a leaf. `item` is NULL past the end. */
struct omap_place {
    const struct omap_item *item;
    const struct omap_node *leaf;
    uint32_t slot;
};
struct omap_place omap_place_at(const struct omap_node *leaf, uint32_t slot);
/* The first item after the cut, and the last one before it. */
struct omap_place omap_first_after(const struct omap_node *root, struct omap_cut cut);
struct omap_place omap_last_before(const struct omap_node *root, struct omap_cut cut);
/* Returns the item after `place`, which must not be past the end. Amortized O(1). */
struct omap_place omap_next(const struct omap_node *root, struct omap_place place);

/* Keys that are about to be searched. */
enum { OMAP_BATCH_MAX = 32 };
struct omap_batch {
    uint32_t count;
    struct rk_bytes keys[OMAP_BATCH_MAX];
    const void *places[OMAP_BATCH_MAX]; /* the current node of each search, finally its item */
};
/* Loads the path to each key into the CPU's cache, with `item_size` bytes of the last item that is not after the key.
 * To save cache misses, it compares only parts of the keys, so it may load a nearby item instead. */
void omap_prefetch_paths(const struct omap_node *root, struct omap_batch *batch, size_t item_size);

/* A search for the items modified after an index. */
struct omap_changes {
    uint64_t after;
    uint32_t budget; /* items that may still be visited; counted down */
    void (*visit)(void *context, const struct omap_item *item);
    void *context;
};
/* Visits, in key order, every item whose modify_index is above `after`. Unchanged subtrees are skipped.
 * Returns false if the budget ran out. */
RK_MUST_USE bool omap_visit_changes(const struct omap_node *root, struct omap_changes *changes);
/* The first item after the cut whose modify_index is above `after`; NULL: there is none. O(log n). */
const struct omap_item *omap_next_change(const struct omap_node *root, struct omap_cut cut,
                                         uint64_t after);

/* A search for the items with the greatest modify_index. */
struct omap_newest {
    uint64_t after;  /* only items above this index are visited; `visit` may raise it */
    uint64_t before; /* and only items below this index; 0: no bound */
    void (*visit)(void *context, const struct omap_item *item);
    void *context;
};
/* Visits the items with the prefix in no fixed order. Subtrees with newer items come first, so that a rising `after`
 * prunes most of the tree. */
void omap_visit_newest(const struct omap_node *root, struct rk_bytes prefix,
                       struct omap_newest *newest);
/* The same for the items between two cuts. `low` is not after `high`. */
void omap_visit_newest_range(const struct omap_node *root, struct omap_cut low,
                             struct omap_cut high, struct omap_newest *newest);

#endif
