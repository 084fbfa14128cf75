/* node_alias.h -- lets the catalog routes take a machine's address for the name of its proxy, because the host has that
 * address as its name for as long as its proxy has none.
 *
 * A host is a proxy's if it has the proxy's check, or if `cluster join` has claimed its name. The policy from that claim
 * outlasts the check, so a dead machine is still found.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_NODE_ALIAS_H
#define RK_API_CATALOG_NODE_ALIAS_H

#include "api/api.h"

/* Whether `name` is an IP address, and no node has it as its name. */
bool node_alias_applies(const struct sm_root *root, struct rk_bytes name);

/* Returns the name of the only proxy's host at the address `name`, unless that is a member. Otherwise returns `name`. */
struct rk_bytes node_alias_resolve(const struct sm_root *root, struct rk_bytes name);

/* The `begin` and `data_index` functions of the routes that read the node in their path. */
enum api_action node_alias_read_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response);
raft_index node_alias_data_index(struct api_call *call, const struct sm_root *root);
/* Returns the X-Consul-Index of such a route. */
raft_index node_alias_read_index(const struct api_call *call, const struct sm_root *root);

#endif
