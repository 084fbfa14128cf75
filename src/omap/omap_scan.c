/* omap_scan.c -- visits very many items. Their memory is scattered, so the time goes into cache misses. Unlike
 * omap_next(), this knows the following leaves and can load them early. */
#include "omap/omap_scan.h"

#include "omap/omap_node.h"

enum { ITEM_PREFETCH_SIZE = OMAP_CACHE_LINE_SIZE };

struct scan {
    omap_scan_visit *visit;
    void *context;
};

static void prefetch_items(const struct omap_node *leaf)
{
    omap_prefetch_each((const void *const *)leaf->keys, leaf->count, ITEM_PREFETCH_SIZE);
}

/* `low` and `high` are NULL where the node is not on that border of the range. */
static void scan_node(const struct omap_node *node, const struct omap_cut *low,
                      const struct omap_cut *high, const struct scan *scan)
{
    const uint32_t first = low != NULL ? omap_node_cut_slot(node, *low) : 0;

    if (node->level == 0) {
        const uint32_t end = high != NULL ? omap_node_cut_slot(node, *high) : node->count;
        for (uint32_t slot = first; slot < end; slot++) {
            scan->visit(scan->context, node->keys[slot]);
        }
        return;
    }
    const struct omap_branch *branch = omap_branch_read(node);
    const uint32_t last = high != NULL ? omap_node_cut_slot(node, *high) : node->count - 1U;
    omap_prefetch_each((const void *const *)&branch->children[first], last + 1 - first,
                       sizeof(*node));
    for (uint32_t slot = first; slot <= last; slot++) {
        if (node->level == 1 && slot < last) {
            prefetch_items(branch->children[slot + 1]);
        }
        scan_node(branch->children[slot], slot == first ? low : NULL, slot == last ? high : NULL,
                  scan);
    }
}

void omap_scan(const struct omap_node *root, struct rk_bytes prefix, omap_scan_visit *visit,
               void *context)
{
    if (root != NULL) {
        scan_node(root, &(struct omap_cut){.key = prefix, .side = OMAP_BEFORE},
                  &(struct omap_cut){.key = prefix, .side = OMAP_AFTER_PREFIX},
                  &(struct scan){.visit = visit, .context = context});
    }
}
