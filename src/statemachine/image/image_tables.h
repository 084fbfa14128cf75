/* image_tables.h -- describes the tables of an image, for image*.c. image.c documents the byte layout. */
#ifndef RK_STATEMACHINE_IMAGE_IMAGE_TABLES_H
#define RK_STATEMACHINE_IMAGE_IMAGE_TABLES_H

#include <stddef.h>

#include "statemachine/image/image.h"
#include "statemachine/sm_internal.h"

enum {
    IMAGE_NUMBERS_VERSION = 1,
    IMAGE_NUMBERS_COUNT = 6,
    IMAGE_NUMBERS_SIZE = 8 + IMAGE_NUMBERS_COUNT * 8,
    IMAGE_ENTRY_FIXED_SIZE = 40,
    IMAGE_TABLES_COUNT = 18,
};

/* A table is either one map of the state machine or a single record. */
struct sm_image_table {
    uint8_t type;
    size_t root_offset; /* in struct sm_root: const struct omap_node * */
    size_t map_offset;  /* in struct sm: struct omap */
    bool (*is_legal)(const struct omap_entry *entry);
    bool has_positions; /* stores positions (versions/rows.h), not indexes; allows larger entries */

    /* For a single record: appends its body, or nothing if the record is omitted. NULL for a map. */
    void (*append)(struct rk_buf *buf, const struct sm_root *root);
    enum rk_status (*read)(struct sm *sm, struct rk_bytes body);
};

extern const struct sm_image_table sm_image_tables[IMAGE_TABLES_COUNT]; /* sorted by type */

/* Returns NULL if no table has this type. */
const struct sm_image_table *sm_image_table_of(uint8_t type);
const struct omap_node *sm_image_table_root(const struct sm_image_table *table,
                                            const struct sm_root *root);
struct omap *sm_image_table_map(const struct sm_image_table *table, struct sm *sm);

#endif
