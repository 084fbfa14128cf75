/* machines.h -- carries what runs on the machines over from one registry to another, for a restore.
 *
 * A machine is a catalog node that /v1/agent has created, or on which it has registered a check. Its rows describe running
 * programs. The other nodes come from /v1/catalog, and are data like the keys.
 *
 * Thread: any thread may read a held root. Only the node thread writes. */
#ifndef RK_REGISTRY_MACHINES_H
#define RK_REGISTRY_MACHINES_H

#include "registry/registry.h"

/* Whether the node or check shows that its node is a machine. A drain does not, because any instance can be drained. */
bool registry_item_is_of_machine(const struct registry_item *item);
bool registry_is_machine(const struct registry_root *root, struct rk_bytes node);

/* Gives the node all that it has in `from`, and removes what has stopped: everything that `from` lacks, except the instances and
 * checks that may have come from /v1/catalog. Returns the number of items that it has visited. */
uint64_t registry_machine_copy(struct registry *registry, raft_index index,
                               const struct registry_root *from, struct rk_bytes node);

/* Call this after the machines were copied. It does the same for the drains that are stored apart from any instance. */
void registry_drains_copy(struct registry *registry, const struct registry_root *from);

#endif
