/* victim.h -- chooses the part of the key history that is evicted when the history is full.
 *
 * The choice is made from samples that are evenly spaced by size, so recording a write maintains no ranking:
 *   1. A key with more than a sixteenth of the history loses its oldest versions.
 *   2. Otherwise, if busy keys have a quarter of the samples, only they are considered.
 *   3. The search narrows to the largest prefix, as long as that has a quarter of the samples.
 *   4. There, the most often written busy keys lose their oldest versions. If there are few, large keys do. If there
 *      are few of those too, the oldest records go. Rarely written and small keys keep theirs if enough others remain.
 *
 * Feature level 7 has no step 2. In step 4 it ranks a key by its retained records instead of its writes, and does
 * not spare rarely written or small keys.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_VERSIONS_VICTIM_H
#define RK_STATEMACHINE_VERSIONS_VICTIM_H

#include "omap/omap.h"

struct victim {
    struct rk_bytes first;  /* the key at which eviction starts */
    struct rk_bytes prefix; /* eviction stops at the first key outside it */
    bool is_flat;           /* or at the first key with a separator after the prefix */
    uint64_t size_to_keep;  /* bytes to keep per key; 0: evict by position instead */
    uint64_t count_min;     /* keys with fewer records are spared, except for the first key */
    uint32_t writes_min;    /* keys with fewer writes keep all their records */
    uint64_t position;      /* records up to this position are evicted */
    uint64_t size_min;      /* keys whose records total fewer bytes are spared */
};

/* `records` is not empty. `seed` shifts the samples. */
struct victim victim_choose(const struct omap_node *records, uint64_t seed, uint32_t feature_level);
bool victim_covers(const struct victim *victim, struct rk_bytes key);

#endif
