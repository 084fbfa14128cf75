/* omap_scan.h -- visits all items with a prefix, faster than omap_next() if there are many.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_OMAP_OMAP_SCAN_H
#define RK_OMAP_OMAP_SCAN_H

#include "omap/omap.h"

typedef void omap_scan_visit(void *context, const struct omap_item *item);

/* Visits the items in key order. `visit` must not change the map. */
void omap_scan(const struct omap_node *root, struct rk_bytes prefix, omap_scan_visit *visit,
               void *context);

#endif
