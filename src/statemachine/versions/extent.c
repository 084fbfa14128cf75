#include "statemachine/versions/extent.h"

#include "statemachine/versions/rows.h"

struct omap_place versions_skip_excluded(const struct sm_root *root, struct omap_place at)
{
    const struct rk_bytes excludes = versions_excludes(root->versions.notes);
    struct rk_bytes prefix;

    for (struct rk_bytes rest = excludes;
         at.item != NULL && sm_versions_exclude_next(&rest, &prefix);) {
        if (rk_bytes_has_prefix(omap_item_key(at.item), prefix)) {
            at = omap_first_after(root->kv,
                                  (struct omap_cut){.key = prefix, .side = OMAP_AFTER_PREFIX});
            rest = excludes;
        }
    }
    return at;
}

/* A key that was once acquired can hold an ordinary value, but only if the history has the record of its put (store.h). */
static bool may_be_recorded(const struct sm_root *root, const struct omap_entry *entry)
{
    const struct sm_versions_state *state = &root->versions.state;
    struct undo_record last;

    return ((state->includes_locks || entry->lock_index == 0) &&
            (state->includes_ttl || omap_find(root->ttls, entry->key) == NULL)) ||
           (undo_find_before(root->versions.records, entry->key, UINT64_MAX, &last) &&
            (last.bits & (UNDO_IS_EXCLUDED | UNDO_DELETES)) == 0);
}

struct versions_extent versions_extent_of(const struct sm_root *root, struct rk_bytes prefix,
                                          uint64_t examined_count_max)
{
    struct omap_place at =
        omap_first_after(root->kv, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE});
    struct versions_extent extent = {.examined_count = 0};

    while ((at = versions_skip_excluded(root, at)).item != NULL &&
           rk_bytes_has_prefix(omap_item_key(at.item), prefix) &&
           ++extent.examined_count <= examined_count_max) {
        struct omap_entry entry;
        omap_item_read(at.item, &entry);
        if (may_be_recorded(root, &entry)) {
            extent.count++;
            extent.size += omap_size_of(entry.key.size, entry.value.size);
        }
        at = omap_next(root->kv, at);
    }
    return extent;
}
