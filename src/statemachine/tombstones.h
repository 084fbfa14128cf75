/* tombstones.h -- records deletions, so that the index of a prefix never decreases.
 *
 * A deleted key leaves a tombstone with its deletion index. A deleted prefix leaves a single tombstone,
 * which applies to every shorter and longer prefix and replaces the tombstones under it.
 *
 * There are two generations. When the young one reaches half of SM_TOMBSTONES_MAX, it replaces the old
 * one, whose highest index becomes the floor. Eviction is thus O(1), and the floor, which raises every
 * lower prefix index, moves only once in tens of thousands of deletions. All of this is deterministic.
 *
 * Thread: the node thread writes; any thread may read a held root. */
#ifndef RK_STATEMACHINE_TOMBSTONES_H
#define RK_STATEMACHINE_TOMBSTONES_H

#include <stdbool.h>

#include "base/bytes.h"
#include "omap/omap.h"
#include "raft/types.h"

/* An item's modify_index is the latest deletion at its key, as a key or as a prefix. Its lock_index is the
 * latest deletion as a prefix, or 0. */
struct sm_tombstones {
    struct omap young;
    struct omap old;
    raft_index floor; /* highest evicted index */
};

void sm_tombstones_init(struct sm_tombstones *tombstones, struct omap_heap *heap);
void sm_tombstones_clear(struct sm_tombstones *tombstones);

/* Checks the size limits of both generations after they were loaded. */
bool sm_tombstones_are_legal(const struct sm_tombstones *tombstones);

/* `index` must not decrease between calls. */
void sm_tombstones_add_key(struct sm_tombstones *tombstones, struct rk_bytes key, raft_index index);
void sm_tombstones_add_prefix(struct sm_tombstones *tombstones, struct rk_bytes prefix,
                              raft_index index);
/* Drops the tombstone of a recreated key, whose own index supersedes it. */
void sm_tombstones_forget_key(struct sm_tombstones *tombstones, struct rk_bytes key);

/* The greatest index of a deletion that touched the prefix; 0: none is known. `root` is that of
 * one generation. */
raft_index sm_tombstones_index(const struct omap_node *root, struct rk_bytes prefix);
/* Finds the latest recursive deletion of `prefix` or of a shorter prefix. Its lock_index is 0 if there is none. */
struct omap_entry sm_tombstones_above(const struct omap_node *root, struct rk_bytes prefix);

#endif
