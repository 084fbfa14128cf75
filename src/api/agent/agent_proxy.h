/* agent_proxy.h -- what the agent routes do for the requests that a named proxy makes itself. See docs/internals/proxy.md.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_AGENT_AGENT_PROXY_H
#define RK_API_AGENT_AGENT_PROXY_H

#include "api/catalog/machine.h"
#include "api/catalog/registration.h"

/* Begins a listing of the machine's instances or checks, and adds the headers that a proxy needs to compare it. */
void agent_proxy_list_begin(struct catalog_list *list, const struct api_call *call,
                            const struct node_view *node, enum registry_kind kind,
                            struct http_response *response);

/* Returns a hash of the instance, the definitions of its checks, and the address of its host. */
uint64_t agent_proxy_digest(const struct registry_root *root, const struct registry_item *instance);

/* Proposes the registration of PROXY_CHECK. An existing check is left as it is, so only one of several machines gets the name. */
enum api_action agent_proxy_claim(struct api_call *call, struct registration *registration);

/* Whether the instance has a mark (registry/mark.h), so that the registration must replace its checks. Adds those that stay. */
bool agent_proxy_replaces(const struct api_call *call, struct registration *registration);

/* With PROXY_MOVE_HEADER, gives the checks the status that they have on the host of the caller's address, and returns true. */
bool agent_proxy_move(const struct api_call *call, const struct caller *caller,
                      struct registration *registration);

/* Whether the registration of an instance comes through its machine's own proxy, and may set the host's address. A successor
 * finds the instances of a dead machine by that address. */
bool agent_proxy_moves_host(const struct api_call *call, const struct caller *caller);

#endif
