/* acl_secrets.h -- the cluster setting ReadableSecrets, and the secrets that a response may contain.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_ACL_ACL_SECRETS_H
#define RK_API_ACL_ACL_SECRETS_H

#include "api/access.h"

/* Returns whether the caller has acl:write. Without ACLs, `access` is NULL and nobody reads secrets. */
bool acl_may_read_secrets(const struct api_access *access);

/* Returns the secret with this digest, borrowed from `rows`, or ACL_HIDDEN. */
struct rk_bytes acl_secret_shown(const struct omap_node *rows, bool may_read,
                                 struct rk_bytes digest);
/* Adds a warning to the call if that secret is hidden from the caller. */
void acl_secret_warn(struct api_call *call, const struct omap_node *rows, struct rk_bytes digest);

/* The functions of the routes PUT and GET /v1/acl/config. */
enum api_action acl_config_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response);
void acl_config_finish(struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct http_response *response,
                       bool *ret_streams);

#endif
