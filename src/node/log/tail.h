/* tail.h -- the log cache: the newest entries of the log, in memory.
 *
 * It holds the entries that are not yet durable or applied, and a bounded number of older ones for lagging
 * peers. The bound is lower for entries that all peers have. The disk thread reads the entries that have
 * been evicted.
 *
 * The entries first .. last are contiguous; the cache is empty when last == first - 1. The chain hash and
 * term of the entry before `first` are kept, so that the next entry can always be sealed or verified.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LOG_TAIL_H
#define RK_NODE_LOG_TAIL_H

#include <stdbool.h>

#include "base/bytes.h"
#include "node/log/block.h"
#include "raft/types.h"

enum {
    TAIL_BYTES_KEPT = 24 << 20,   /* applied, durable entries are evicted above this size */
    TAIL_BYTES_SETTLED = 1 << 20, /* the limit for entries that every peer has */
    TAIL_BLOCK_COST = 64,         /* the memory overhead of a block */
};

struct tail_entry {
    raft_term term;
    uint64_t chain;
    enum raft_entry_type type;
    struct rk_bytes frame; /* sealed; inside block */
    struct block *block;
    uint64_t end; /* the total size of all frames appended, including this one */
};

struct tail {
    raft_index first;
    raft_index last;
    uint64_t chain_before; /* chain hash at first - 1 */
    raft_term term_before; /* term at first - 1; 0 when first is 1 */
    struct tail_entry *slots;
    uint64_t slots_count; /* a power of two; entry i is slots[i & (slots_count - 1)] */
    uint64_t bytes;       /* the memory used by the entries and their blocks */
    uint64_t end;         /* `end` of the last entry */
};

/* Creates an empty cache that continues after the entry `last`, whose chain hash is `chain`. */
void tail_init(struct tail *tail, struct raft_entry_id last, uint64_t chain);
void tail_done(struct tail *tail);

/* Returns NULL if the entry is not cached. The result is valid until the next call on `tail`. */
const struct tail_entry *tail_get(const struct tail *tail, raft_index index);

/* Stores the chain hash at `index` in *ret. Returns false unless `index` is in first - 1 .. last. */
bool tail_chain(const struct tail *tail, raft_index index, uint64_t *ret);

/* The total size of the cached frames after `index`. */
uint64_t tail_bytes_after(const struct tail *tail, raft_index index);

/* Appends the entry last + 1, sets its `end`, and takes a reference to its block. */
void tail_append(struct tail *tail, const struct tail_entry *entry);

/* Removes the entries from `index` on, which must be at least `first`. Evicted entries are applied, and so
 * are never truncated. Entries from before a restart were never cached and may be truncated; the caller then
 * starts over with tail_init(). */
void tail_truncate(struct tail *tail, raft_index index);

/* Evicts the oldest entries, up to `index`, while the cache is larger than TAIL_BYTES_KEPT. For the entries
 * up to `settled`, which every peer has, the limit is TAIL_BYTES_SETTLED. */
void tail_trim(struct tail *tail, raft_index index, raft_index settled);

#endif
