/* tables.h -- the numbering of the replicated tables, and the digest that is computed over them.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_TABLES_H
#define RK_STATEMACHINE_TABLES_H

#include <stdint.h>

#include "omap/omap.h"
#include "statemachine/query.h"

/* The record types of a serialized state (image/image.h), in the order in which they are written, except that the
 * history is last. The values are stored on disk: never renumber them. */
enum sm_image_type {
    SM_IMAGE_NUMBERS = 1,
    SM_IMAGE_KV = 2,
    SM_IMAGE_TOMBSTONES = 3,
    SM_IMAGE_TOMBSTONES_OLD = 4,
    SM_IMAGE_LOCKS = 5,
    SM_IMAGE_DELAYS = 6,
    SM_IMAGE_SESSIONS = 7,
    SM_IMAGE_TOKENS = 8,
    SM_IMAGE_TTLS = 9,
    SM_IMAGE_CATALOG = 10,
    SM_IMAGE_FEATURE_LEVEL = 11,
    SM_IMAGE_HISTORY = 12,
    SM_IMAGE_REGISTRY = 13,
    /* The following types need feature level 7. */
    SM_IMAGE_SCHEMAS = 14,
    SM_IMAGE_VERSIONS_STATE = 15,
    SM_IMAGE_VERSIONS = 16,
    SM_IMAGE_VERSIONS_NOTES = 17,
    SM_IMAGE_APPS = 18,    /* needs feature level 9 */
    SM_IMAGE_QUEUES = 19,  /* needs feature level 14; a restore omits it */
    SM_IMAGE_JOURNAL = 20, /* needs feature level 15; a restore omits it */

    /* From SM_IMAGE_KV on, all types hold entries, except the level, the history and SM_IMAGE_VERSIONS_STATE. */
    SM_IMAGE_TABLE_TYPE_MAX = SM_IMAGE_JOURNAL,
};

/* Stores the totals of each table at the index of its type. Types that are not tables get zeros. */
void sm_table_totals(const struct sm_root *root,
                     struct omap_total ret[SM_IMAGE_TABLE_TYPE_MAX + 1]);

/* Returns sm_digest() of a state whose tables have these totals. The tables of `numbers` are not read. */
uint64_t sm_digest_of(const struct omap_total totals[SM_IMAGE_TABLE_TYPE_MAX + 1],
                      const struct sm_root *numbers);

#endif
