/* omap_prefetch.c -- loads the paths to several keys into the CPU's cache.
 *
 * A single search waits for one cache miss on each level of the tree. Here all searches descend one level together,
 * so their misses overlap.
 */
#include <stddef.h>

#include "base/assert.h"
#include "omap/omap_node.h"

static struct omap_cut cut_after(struct rk_bytes key)
{
    return (struct omap_cut){.key = key, .side = OMAP_AFTER};
}

void omap_prefetch_paths(const struct omap_node *root, struct omap_batch *batch, size_t item_size)
{
    const void **places = batch->places;

    RK_ASSERT(batch->count <= OMAP_BATCH_MAX);
    if (root == NULL) {
        return;
    }
    for (uint32_t i = 0; i < batch->count; i++) {
        places[i] = root;
    }
    for (uint32_t level = root->level; level > 0; level--) {
        for (uint32_t i = 0; i < batch->count; i++) {
            const struct omap_branch *branch = omap_branch_read(places[i]);
            const uint32_t slot =
                omap_node_guess_cut_slot(&branch->node, cut_after(batch->keys[i]));
            __builtin_prefetch(&branch->totals[slot]); /* a write updates it */
            places[i] = branch->children[slot];
        }
        omap_prefetch_each(places, batch->count,
                           level > 1 ? offsetof(struct omap_branch, totals) : sizeof(*root));
    }
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct omap_node *leaf = places[i];
        const uint32_t slot = omap_node_guess_cut_slot(leaf, cut_after(batch->keys[i]));
        places[i] = leaf->keys[slot > 0 ? slot - 1 : 0];
    }
    omap_prefetch_each(places, batch->count, item_size);
}
