/* endpoint.h -- finds instances by address and port.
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

/* The filters serve the feature levels before life.h. */
enum registry_endpoint_filter {
    REGISTRY_ENDPOINT_ALL,
    REGISTRY_ENDPOINT_FAILED, /* a check with a result, or the host's serfHealth, was critical before the entry */
    REGISTRY_ENDPOINT_FAILED_OR_DECLINED,
};

/* Appends the node and the ID, as two parts (registry_part_put()), of each instance that has the address and port of
 * `instance`, and that the entry `index` has not changed. */
void registry_endpoint_find(const struct registry_root *root, raft_index index,
                            const struct registry_item *instance,
                            enum registry_endpoint_filter filter, struct rk_buf *ret);

/* Returns the name of the first node after `after` (empty: of all) that has exactly this address, or an empty name.
 * Both must fit REGISTRY_NAME_SIZE_MAX. Thread: any, on a held root. */
struct rk_bytes registry_endpoint_next_node(const struct registry_root *root,
                                            struct rk_bytes address, struct rk_bytes after);

#endif
