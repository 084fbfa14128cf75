/* endpoint.h -- finds instances by address and port, and decides which of them have failed.
 *
 * Replicated commands depend on these results, so the rules and the limit must not change.
 *
 * Thread: the node thread.
 */
#ifndef RK_REGISTRY_ENDPOINT_H
#define RK_REGISTRY_ENDPOINT_H

#include "registry/registry.h"

/* Nodes and instances that one search examines. It bounds the cost of a registration. */
enum { REGISTRY_ENDPOINT_SEARCH_MAX = 256 };

/* Appends the node and the ID, as two parts (registry_part_put()), of each instance that has the address and port of
 * `instance` and that failed before the entry `index`. An instance has failed if one of its checks, or its host's
 * serfHealth, reported it critical. Maintenance and checks without a first result do not count. Neither do
 * the checks that RaftKV declines to run, if `ignores_declined`. */
void registry_endpoint_find_failed(const struct registry_root *root, raft_index index,
                                   const struct registry_item *instance, bool ignores_declined,
                                   struct rk_buf *ret);

/* Returns the name of the first node after `after` (empty: of all) that has exactly this address, or an empty name.
 * Both must fit REGISTRY_NAME_SIZE_MAX. Thread: any, on a held root. */
struct rk_bytes registry_endpoint_next_node(const struct registry_root *root,
                                            struct rk_bytes address, struct rk_bytes after);

#endif
