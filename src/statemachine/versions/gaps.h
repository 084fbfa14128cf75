/* gaps.h -- tracks which keys can no longer be reconstructed, and up to which position.
 *
 * A missing write is marked in one of three places: the floor of a key that still has records, a gap that covers a
 * range of keys, or the floor of the whole history. A read at an earlier position that overlaps a mark fails instead of
 * returning a partial tree.
 *
 * Gaps are disjoint. When there are more than 1,024, or they take more than a sixteenth of the size limit, the neighbours
 * with the longest common prefixes merge, so the gaps of one prefix do not spread to another.
 *
 * Thread: gaps_newest() any, on a held root; the others the node thread.
 */
#ifndef RK_STATEMACHINE_VERSIONS_GAPS_H
#define RK_STATEMACHINE_VERSIONS_GAPS_H

#include "statemachine/versions/store.h"
#include "statemachine/versions/versions.h"

/* A write that is missing from the history. Reads at its position and later are not affected. */
struct gap_mark {
    uint64_t position;
    uint64_t wall_ms;
};

/* Returns the newest missing write that may belong to the scope. Ignores the erasure of a part of a prefix. */
struct gap_mark gaps_newest(const struct sm_versions_root *versions,
                            struct sm_versions_scope scope);

/* Marks the keys from `first` to the end of `last`. Deletes the floors that this makes redundant. */
void gaps_add(struct sm_versions *versions, struct rk_bytes first, struct sm_versions_scope last,
              struct gap_mark mark);
/* Marks one key that still has records. */
void gaps_set_floor(struct sm_versions *versions, struct rk_bytes key, struct gap_mark mark);
/* Marks all keys. */
void gaps_raise_floor(struct sm_versions_state *state, struct gap_mark mark);

#endif
