/* tags.h -- collects the distinct tags of many instances, sorted bytewise.
 *
 * Thread: the owner's, while it holds the root. */
#ifndef RK_REGISTRY_TAGS_H
#define RK_REGISTRY_TAGS_H

#include "registry/read.h"

enum { REGISTRY_TAGS_SIZE_MAX = 2 << 20 }; /* in bytes; further tags are dropped */

struct registry_tags {
    struct omap_heap heap;
    struct omap set;
    size_t size;
};

void registry_tags_init(struct registry_tags *tags);
void registry_tags_done(struct registry_tags *tags);
void registry_tags_add(struct registry_tags *tags, struct rk_bytes list);
/* Adds the tags of all instances of the service. */
void registry_tags_add_service(struct registry_tags *tags, const struct registry_root *root,
                               struct rk_bytes service);
/* Appends the collected tags as a list (record.h). */
void registry_tags_list(const struct registry_tags *tags, struct rk_buf *list);

#endif
