/* extent.h -- measures what the history would record of a recursive delete.
 *
 * Thread: any; the functions read only root->kv, root->ttls and root->versions. */
#ifndef RK_STATEMACHINE_VERSIONS_EXTENT_H
#define RK_STATEMACHINE_VERSIONS_EXTENT_H

#include "omap/omap.h"
#include "statemachine/query.h"

struct versions_extent {
    uint64_t
        examined_count; /* the keys outside excluded prefixes; above the limit if some were not examined */
    uint64_t count; /* of those, the keys that may get a record */
    uint64_t size;  /* their size in the map */
};

struct versions_extent versions_extent_of(const struct sm_root *root, struct rk_bytes prefix,
                                          uint64_t examined_count_max);

/* Returns the first key from `at` on that is not under an excluded prefix. */
struct omap_place versions_skip_excluded(const struct sm_root *root, struct omap_place at);

#endif
