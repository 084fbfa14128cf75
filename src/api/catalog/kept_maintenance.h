/* kept_maintenance.h -- tells users about maintenance that outlasts an instance's restart, because a script that drains and
 * restarts each instance would otherwise take its service down in silence.
 *
 * Thread: the HTTP loop that owns the request, in a route's `begin` function. */
#ifndef RK_API_CATALOG_KEPT_MAINTENANCE_H
#define RK_API_CATALOG_KEPT_MAINTENANCE_H

#include "api/api.h"
#include "api/findings/findings.h"

/* Adds a warning to the registration of an instance that will be in such maintenance. */
void kept_maintenance_warn(struct api_call *call, struct rk_bytes node, struct rk_bytes id,
                           struct rk_bytes service);

/* Adds a finding for each service that has only such instances, as far as the caller may read it. */
void kept_maintenance_check(const struct api_call *call, struct findings *findings);

#endif
