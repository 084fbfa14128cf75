#include "statemachine/readable.h"

#include "base/min.h"
#include "statemachine/tombstones.h"

/* A recursive deletion has its only tombstone at the deleted prefix, which may be hidden from the token although keys
 * below it are not. Such a prefix reaches beyond its hidden range, so the range's end has that prefix. */
static void deletions_across(struct sm_readable_search *search, const struct omap_node *tombstones,
                             struct rk_bytes name)
{
    for (;;) {
        const struct omap_entry deletion = sm_tombstones_above(tombstones, name);
        if (deletion.lock_index <= search->index) {
            return;
        }
        search->steps += search->rights->count;
        if (acl_allows_some(search->rights, ACL_KEY, deletion.key, ACL_READ)) {
            search->index = deletion.lock_index;
        }
        if (deletion.key.size == 0) {
            return;
        }
        name = (struct rk_bytes){.data = deletion.key.data, .size = deletion.key.size - 1};
    }
}

/* Visits only the ranges of rules that have an item above the index found so far. */
static void search_in(struct sm_readable_search *search, const struct omap_node *map,
                      bool is_of_tombstones)
{
    const struct omap_cut end = {.key = search->prefix, .side = OMAP_AFTER_PREFIX};
    const struct omap_cut start = {.key = search->prefix, .side = OMAP_BEFORE};
    struct acl_key_walk walk;

    if (is_of_tombstones) {
        search->index =
            rk_max_u64(search->index, sm_tombstones_above(map, search->prefix).lock_index);
    }
    acl_key_walk_begin(&walk, search->rights);
    for (const struct omap_item *item = omap_next_change(map, start, search->index);
         item != NULL && rk_bytes_has_prefix(omap_item_key(item), search->prefix);
         item = omap_next_change(map, walk.end, search->index)) {
        const struct omap_cut low = {.key = omap_item_key(item), .side = OMAP_BEFORE};
        search->steps += walk.has_begun ? 1 : search->rights->count;
        const bool is_readable = acl_key_walk_to(&walk, low.key);
        const bool ends_inside = rk_bytes_has_prefix(walk.end.key, search->prefix);
        if (is_readable) {
            search->index = omap_range_total(map, low, ends_inside ? walk.end : end).index_max;
        } else if (is_of_tombstones && ends_inside && walk.end.side != OMAP_AFTER_PREFIX) {
            deletions_across(search, map, walk.end.key);
        }
    }
}

bool sm_readable_search(const struct sm_root *root, struct sm_readable_search *search)
{
    const raft_index since = search->index;

    search_in(search, root->kv, false);
    search_in(search, root->tombstones, true);
    search_in(search, root->tombstones_old, true);
    /* The deletion of a shorter prefix was counted without a look at the rules. */
    return search->index > since &&
           acl_allows_some(search->rights, ACL_KEY, search->prefix, ACL_READ);
}

raft_index sm_readable_index(const struct sm_root *root, const struct acl_rights *rights,
                             struct rk_bytes prefix)
{
    struct sm_readable_search search = {.rights = rights, .prefix = prefix};

    return sm_readable_search(root, &search) ? search.index : 0;
}
