/* victim.h -- chooses the part of the key history that is evicted when the history is full.
 *
 * The choice is made from 16 records that are evenly spaced by size, so recording a write maintains no ranking:
 *   1. A key with more than a sixteenth of the history loses its oldest versions.
 *   2. Otherwise, if keys with eight or more writes have a quarter of the samples, the other samples are ignored. A
 *      key's writes include its evicted records.
 *   3. The search narrows to the prefix with the most samples, as long as that has a quarter of them. A sample of a key
 *      with eight or more records counts twice.
 *   4. In that prefix, the most often written keys lose their oldest versions, if they have at least eight writes.
 *   5. If there are few such keys, those with several records and at least 2 KiB of history lose their oldest versions.
 *   6. If there are few of those too, the oldest records of all keys go. If keys with 2 KiB of history have half of the
 *      samples, only they lose records.
 *
 * If keys with three or more writes have a quarter of the prefix's samples, steps 5 and 6 spare the keys with fewer
 * writes. If the history is full before the busy keys have been written three times each, nothing distinguishes them
 * from a bulk import, and step 6 applies.
 *
 * Feature level 7 has no step 2, applies step 4 only to keys with eight retained records, and spares neither small nor
 * rarely written keys. Busy keys then need room for about ten small versions each.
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
