/* maintenance.h -- maintenance of a whole service, and maintenance that ends by itself.
 *
 * That of a service is one row, shown as a critical check with each instance, those that come later too.
 * It outlasts the last instance, so that all may be restarted under it.
 *
 * Thread: reading any, on a root that somebody holds; writing the node thread.
 */
#ifndef RK_REGISTRY_MAINTENANCE_H
#define RK_REGISTRY_MAINTENANCE_H

#include "registry/registry.h"

enum { REGISTRY_MAINTENANCES_MAX = 4096 }; /* services that are in maintenance */

struct registry_maintenance {
    struct rk_bytes service;
    struct rk_bytes record; /* of its check; empty: it ends */
};

/* One that is under way stays as it is, unless this one has a time.
 * `time_ms` is the cluster's. False: nothing changed, because of
 * *ret_refusal: REGISTRY_SERVICE_UNKNOWN, REGISTRY_TOO_MANY. */
bool registry_maintain(struct registry *registry, raft_index index, uint64_t time_ms,
                       const struct registry_maintenance *maintenance,
                       enum registry_refusal *ret_refusal);

/* The check that the instance has because its service is in maintenance. False: it is not. */
bool registry_maintenance_of(const struct registry_root *root, const struct registry_item *instance,
                             struct registry_item *ret);
/* The index at which the maintenance of the service was last set; 0 if it is not in maintenance. */
raft_index registry_maintenance_index(const struct registry_root *root, struct rk_bytes service);

/* Finds the next service in maintenance, in the order of names. An empty `after` finds the first. */
bool registry_maintenance_next(const struct registry_root *root, struct rk_bytes after,
                               struct rk_bytes *ret_service);

/* Cluster time at which the next maintenance ends; UINT64_MAX: none does. */
uint64_t registry_maintenance_next_ms(const struct registry_root *root);
/* Appends the items of one report (report.h) that ends what is over at `time_ms`. */
void registry_maintenance_find_over(const struct registry_root *root, uint64_t time_ms,
                                    struct rk_buf *items);

#endif
