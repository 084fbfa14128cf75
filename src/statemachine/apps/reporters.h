/* reporters.h -- iterates over the instances that report to one app.
 *
 * Many apps may share a service, so walking the service for each of them would take quadratic time.
 *
 * Thread: any, on a held root. */
#ifndef RK_STATEMACHINE_APPS_REPORTERS_H
#define RK_STATEMACHINE_APPS_REPORTERS_H

#include "omap/omap.h"
#include "statemachine/apps/apps.h"

/* Borrows the root and the definition. */
struct sm_reporters {
    const struct sm_root *root;
    const struct sm_app_definition *definition;
    struct omap_place place;
};

/* The order is that of registry_walk_service(). */
void sm_reporters_begin(struct sm_reporters *walk, const struct sm_root *root,
                        const struct sm_app_definition *definition);
/* Continues after this instance, which need not exist. The names must be valid or empty. */
void sm_reporters_seek(struct sm_reporters *walk, struct rk_bytes node, struct rk_bytes id);
bool sm_reporters_next(struct sm_reporters *walk, struct registry_item *ret);

#endif
