#include <stddef.h>

#include "omap/omap.h"
#include "omap/omap_node.h"

static bool visit_leaf(const struct omap_node *leaf, struct omap_changes *changes)
{
    for (uint32_t slot = 0; slot < leaf->count; slot++) {
        if (leaf->keys[slot]->modify_index <= changes->after) {
            continue;
        }
        if (changes->budget == 0) {
            return false;
        }
        changes->budget--;
        changes->visit(changes->context, leaf->keys[slot]);
    }
    return true;
}

/* As deep as the map is: OMAP_DEPTH_MAX at most. */
static bool visit_node(const struct omap_node *node, struct omap_changes *changes)
{
    bool is_whole = true;

    if (node->level == 0) {
        return visit_leaf(node, changes);
    }
    const struct omap_branch *branch = omap_branch_read(node);
    for (uint32_t slot = 0; slot < node->count && is_whole; slot++) {
        if (branch->totals[slot].index_max > changes->after) {
            is_whole = visit_node(branch->children[slot], changes);
        }
    }
    return is_whole;
}

bool omap_visit_changes(const struct omap_node *root, struct omap_changes *changes)
{
    return root == NULL || visit_node(root, changes);
}

static const struct omap_item *change_at(const struct omap_node *node, uint32_t slot,
                                         struct omap_cut cut, uint64_t after)
{
    if (node->level == 0) {
        return node->keys[slot]->modify_index > after ? node->keys[slot] : NULL;
    }
    const struct omap_branch *branch = omap_branch_read(node);
    return branch->totals[slot].index_max > after
               ? omap_next_change(branch->children[slot], cut, after)
               : NULL;
}

const struct omap_item *omap_next_change(const struct omap_node *root, struct omap_cut cut,
                                         uint64_t after)
{
    const struct omap_item *found = NULL;

    if (root == NULL) {
        return NULL;
    }
    for (uint32_t slot = omap_node_cut_slot(root, cut); slot < root->count && found == NULL;
         slot++) {
        found = change_at(root, slot, cut, after);
    }
    return found;
}

/* `low` and `high` are NULL where the node is not on that border of the range. */
static void visit_newest(const struct omap_node *node, const struct omap_cut *low,
                         const struct omap_cut *high, struct omap_newest *newest)
{
    const uint32_t first = low != NULL ? omap_node_cut_slot(node, *low) : 0;

    if (node->level == 0) {
        for (uint32_t end = high != NULL ? omap_node_cut_slot(node, *high) : node->count;
             end > first; end--) {
            const struct omap_item *item = node->keys[end - 1];
            if (item->modify_index > newest->after &&
                (newest->before == 0 || item->modify_index < newest->before)) {
                newest->visit(newest->context, item);
            }
        }
        return;
    }
    const struct omap_branch *branch = omap_branch_read(node);
    const uint32_t last = high != NULL ? omap_node_cut_slot(node, *high) : node->count - 1U;
    uint32_t order[OMAP_FANOUT];
    uint32_t count = 0;
    for (uint32_t slot = first; slot <= last; slot++) {
        uint32_t at = count++;
        for (; at > 0 && branch->totals[order[at - 1]].index_max < branch->totals[slot].index_max;
             at--) {
            order[at] = order[at - 1];
        }
        order[at] = slot;
    }
    for (uint32_t i = 0; i < count && branch->totals[order[i]].index_max > newest->after; i++) {
        visit_newest(branch->children[order[i]], order[i] == first ? low : NULL,
                     order[i] == last ? high : NULL, newest);
    }
}

void omap_visit_newest(const struct omap_node *root, struct rk_bytes prefix,
                       struct omap_newest *newest)
{
    omap_visit_newest_range(root, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE},
                            (struct omap_cut){.key = prefix, .side = OMAP_AFTER_PREFIX}, newest);
}

void omap_visit_newest_range(const struct omap_node *root, struct omap_cut low,
                             struct omap_cut high, struct omap_newest *newest)
{
    if (root != NULL) {
        visit_newest(root, &low, &high, newest);
    }
}
