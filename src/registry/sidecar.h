/* sidecar.h -- the instance "ID-sidecar-proxy" that is registered together with the instance ID.
 *
 * Thread: the node thread.
 */
#ifndef RK_REGISTRY_SIDECAR_H
#define RK_REGISTRY_SIDECAR_H

#include "registry/registry.h"

#define REGISTRY_SIDECAR_SUFFIX "-sidecar-proxy"
#define REGISTRY_SIDECAR_KIND   "connect-proxy"

/* Returns a registration of only the sidecar, with the same node and options. */
struct registry_registration registry_sidecar_of(const struct registry_registration *registration);

/* Registers an instance and its sidecar atomically. The registration must have a sidecar. */
bool registry_register_with_sidecar(struct registry *registry, raft_index index,
                                    const struct registry_registration *registration,
                                    struct registry_fault *ret_fault);

/* Finds the sidecar of instance `id`. If the instance exists, the proxy must be named after its service. */
bool registry_sidecar_find(const struct registry_root *root, struct rk_bytes node,
                           struct rk_bytes id, struct registry_item *ret);

/* Removes the sidecar of a deregistered instance. An instance with that ID but another kind is left alone. */
void registry_sidecar_remove(struct registry *registry, raft_index index, struct rk_bytes node,
                             struct rk_bytes id);

#endif
