/* kept.h -- maintenance of an instance that outlasts its registration.
 *
 * An empty row marks the instance's maintenance check as kept. While the instance is absent, the row holds the name of
 * its service and that check. Only the removal of the check itself deletes the row.
 *
 * Thread: the node thread. */
#ifndef RK_REGISTRY_KEPT_H
#define RK_REGISTRY_KEPT_H

#include "registry/registry.h"

enum { REGISTRY_KEPT_MAX = 4096 }; /* beyond that, the row that changed least recently is dropped */

/* Keeps the check, if it is the maintenance check of an instance. */
void registry_kept_add(struct registry *registry, raft_index index, struct rk_bytes node,
                       struct rk_bytes check_id);
/* Whether the first check of the registration exists and is kept. */
bool registry_kept_has(const struct registry *registry,
                       const struct registry_registration *registration);
/* Whether the instance has kept maintenance, or would get it back if it registered for `service`. The names must be valid.
 * Thread: any, on a held root. */
bool registry_kept_applies(const struct registry_root *root, uint64_t time_ms, struct rk_bytes node,
                           struct rk_bytes id, struct rk_bytes service);
/* Whether the instance has a maintenance check, kept or not. The names must be valid. Thread: any, on a held root. */
bool registry_has_maintenance_check(const struct registry_root *root, struct rk_bytes node,
                                    struct rk_bytes id);
/* Call before a check is removed on its own. */
void registry_kept_remove(struct registry *registry, const struct registry_item *check);

/* Call before an instance is removed with its checks. */
void registry_kept_save(struct registry *registry, raft_index index,
                        const struct registry_item *instance);
/* Call after a registration. `time_ms` is cluster time. */
void registry_kept_restore(struct registry *registry, raft_index index, uint64_t time_ms,
                           struct rk_bytes node, struct rk_bytes id);

/* Call after a registration that cannot restore the check. Otherwise a later one would, although nobody could end it. */
void registry_kept_discard(struct registry *registry, struct rk_bytes node, struct rk_bytes id);

bool registry_kept_row_is_legal(const struct omap_entry *row);

#endif
