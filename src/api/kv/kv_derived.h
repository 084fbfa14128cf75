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
#include "settings/value.h"
#include "statemachine/command.h"

/* `command` is the put that the request would propose without its conditional headers. */
enum api_action kv_derived_put(struct api_call *call, const struct node_view *node,
                               struct sm_command *command, struct http_response *response);
enum api_action kv_derived_delete(struct api_call *call, const struct node_view *node,
                                  struct http_response *response);

/* Returns true if the request is denied, or is the retry of a completed write. Its action is then API_PROPOSE. */
bool kv_derived_skip_put(struct api_call *call);
/* Call it after kv_derived_skip_put() has returned false. `patch` is a JSON object. */
enum api_action kv_derived_patch(struct api_call *call, const struct node_view *node,
                                 const struct document_node *patch, struct http_response *response);
/* Appends the value that a PATCH would store. Returns false after it has built the error response. Any handler may call it. */
bool kv_derived_value_patch(struct api_call *call, const struct settings_source *source,
                            const struct document_node *patch, struct rk_buf *ret,
                            struct http_response *response);

#endif
