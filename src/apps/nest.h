/* nest.h -- builds a tree from the flat names of a folder (`db/url`) or a .properties file (`db.hosts[0]`). */
#ifndef RK_APPS_NEST_H
#define RK_APPS_NEST_H

#include "apps/merger.h"

struct nest_entry {
    struct rk_bytes name; /* in a folder: the end of the key, whose start precedes it in memory */
    struct document_node value;
    /* The rest is for nest(), and starts as zeros. */
    uint32_t offset; /* of the part of the name that follows `step` */
    struct rk_bytes step;
    bool is_index;
};

/* Reorders `entries`. The tree is in merger->arena, and refers to their names and values. */
bool nest(struct merger *merger, const struct sm_app_layer *layer, struct nest_entry *entries,
          size_t count, struct document_node *ret);

#endif
