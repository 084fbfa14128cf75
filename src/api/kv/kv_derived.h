/* kv_derived.h -- writes that depend on the current value of their key: a PATCH, and a PUT or DELETE with If-Match or
 * If-None-Match.
 *
 * The node that receives the request reads the key, evaluates the conditions, and proposes an ordinary write that
 * requires the key's modify index to be unchanged. If another write came first, the server begins the request again
 * (api_write_lost_race()). A restore cannot defeat that check, because it gives every key a new index.
 *
 * Thread: the HTTP loop that owns the request. All functions are for a route's `begin` function. */
#ifndef RK_API_KV_KV_DERIVED_H
#define RK_API_KV_KV_DERIVED_H

#include "api/api.h"
#include "statemachine/command.h"

/* `command` is the put that the request would propose without its conditional headers. */
enum api_action kv_derived_put(struct api_call *call, const struct node_view *node,
                               struct sm_command *command, struct http_response *response);
enum api_action kv_derived_delete(struct api_call *call, const struct node_view *node,
                                  struct http_response *response);
/* `patch` is a JSON object. */
struct document_node;
enum api_action kv_derived_patch(struct api_call *call, const struct node_view *node,
                                 const struct document_node *patch, struct http_response *response);

#endif
