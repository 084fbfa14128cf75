/* maintenance.h -- service-wide maintenance, and maintenance with a time limit.
 *
 * Service-wide maintenance is one row that appears as a critical check on every current and future
 * instance. It outlives the last instance, so that all instances can be restarted during maintenance.
 *
 * Thread: any thread may read a held root. Only the node thread writes. */
#ifndef RK_REGISTRY_MAINTENANCE_H
#define RK_REGISTRY_MAINTENANCE_H

#include "registry/registry.h"

enum { REGISTRY_MAINTENANCES_MAX = 4096 }; /* services that are in maintenance */

struct registry_maintenance {
    struct rk_bytes service;
    struct rk_bytes record; /* the check's record; empty to end the maintenance */
};

/* Starts or ends maintenance. Ongoing maintenance is replaced only if the new one has a duration.
 * `time_ms` is cluster time. On failure nothing changes, and *ret_refusal is REGISTRY_SERVICE_UNKNOWN or
 * REGISTRY_TOO_MANY. */
bool registry_maintain(struct registry *registry, raft_index index, uint64_t time_ms,
                       const struct registry_maintenance *maintenance,
                       enum registry_refusal *ret_refusal);

/* Builds the instance's check for service-wide maintenance. Returns false if the service is not in
 * maintenance. */
bool registry_maintenance_of(const struct registry_root *root, const struct registry_item *instance,
                             struct registry_item *ret);
/* The index at which the maintenance of the service was last set; 0 if it is not in maintenance. */
raft_index registry_maintenance_index(const struct registry_root *root, struct rk_bytes service);

/* Finds the next service in maintenance, in the order of names. An empty `after` finds the first. */
bool registry_maintenance_next(const struct registry_root *root, struct rk_bytes after,
                               struct rk_bytes *ret_service);

/* Returns the cluster time at which the next maintenance expires, or UINT64_MAX. */
uint64_t registry_maintenance_next_ms(const struct registry_root *root);
/* Appends the items of one report (report.h) that ends the maintenance that has expired by `time_ms`. */
void registry_maintenance_find_over(const struct registry_root *root, uint64_t time_ms,
                                    struct rk_buf *items);

#endif
