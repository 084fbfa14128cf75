#include "registry/tags.h"

#include <string.h>

void registry_tags_init(struct registry_tags *tags)
{
    omap_heap_init(&tags->heap, 1);
    omap_init(&tags->set, &tags->heap);
    tags->size = 0;
}

void registry_tags_done(struct registry_tags *tags)
{
    omap_clear(&tags->set);
    omap_heap_done(&tags->heap);
}

void registry_tags_add(struct registry_tags *tags, struct rk_bytes list)
{
    struct rk_bytes tag;

    while (rk_list_next(&list, &tag)) {
        if (tags->size + tag.size <= REGISTRY_TAGS_SIZE_MAX &&
            omap_find(tags->set.root, tag) == NULL) {
            omap_put(&tags->set, &(struct omap_entry){.key = tag});
            tags->size += tag.size + sizeof(uint64_t);
        }
    }
}

/* Reads the tags from the secondary index, which avoids a lookup per instance. Most instances have the
 * same tags as the previous one and are skipped. */
void registry_tags_add_service(struct registry_tags *tags, const struct registry_root *root,
                               struct rk_bytes service)
{
    struct rk_bytes before = {.data = NULL, .size = 0};
    struct registry_walk walk;
    struct omap_entry entry;

    registry_walk_service(&walk, root, service);
    for (; walk.place.item != NULL; walk.place = omap_next(walk.map, walk.place)) {
        omap_item_read(walk.place.item, &entry);
        if (!rk_bytes_has_prefix(entry.key, registry_key_bytes(&walk.prefix))) {
            return;
        }
        if (rk_bytes_compare(before, entry.value) != 0) {
            registry_tags_add(tags, entry.value);
            before = entry.value;
        }
    }
}

void registry_tags_list(const struct registry_tags *tags, struct rk_buf *list)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(tags->set.root, start); at.item != NULL;
         at = omap_next(tags->set.root, at)) {
        omap_item_read(at.item, &entry);
        rk_list_put(list, entry.key);
    }
}
