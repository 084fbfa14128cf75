#include "registry/changes.h"

/* Returns false if nothing has changed. */
static bool pass_begin(struct registry_changes *changes, const struct registry_root *root)
{
    changes->pass = omap_total(root->rows).index_max;
    if (changes->pass <= changes->seen) {
        return false;
    }
    registry_key_begin(&changes->last, REGISTRY_ROW_CHECK);
    return true;
}

static bool pass_next(struct registry_changes *changes, const struct registry_root *root,
                      struct registry_item *ret)
{
    const struct omap_cut cut = {.key = registry_key_bytes(&changes->last), .side = OMAP_AFTER};
    const struct omap_item *item = omap_next_change(root->rows, cut, changes->seen);
    struct omap_entry row;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &row);
    return *row.key.data == REGISTRY_ROW_CHECK && registry_item_read(&row, ret);
}

bool registry_changes_next(struct registry_changes *changes, const struct registry_root *root,
                           struct registry_item *ret)
{
    while (changes->last.size > 0 || pass_begin(changes, root)) {
        if (pass_next(changes, root, ret)) {
            registry_key_of(&changes->last, REGISTRY_CHECK, ret->node, ret->id);
            return true;
        }
        changes->seen = changes->pass;
        changes->last.size = 0;
    }
    return false;
}
