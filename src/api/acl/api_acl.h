/* api_acl.h -- helpers shared by the /v1/acl routes. Thread: the HTTP loop that owns the request. */
#ifndef RK_API_ACL_API_ACL_H
#define RK_API_ACL_API_ACL_H

#include "api/acl/acl_json.h"

/* Returns the table that the route's path refers to. Login and logout refer to tokens. */
enum acl_table acl_table_of(const struct api_call *call);
/* Looks up the object whose ID is the rest of the path; for an auth method, that is its name. If the object is
 * missing, responds with 404 and returns false. */
bool acl_named_get(const struct api_call *call, const struct sm_root *root,
                   struct http_response *response, struct acl_item *ret);
void acl_respond_missing(const struct api_call *call, struct http_response *response);
/* Renders the members of an open object, except the indexes. Lists are not detailed: they omit the rules of a
 * policy and the configuration of an auth method. */
void acl_members_render(struct rk_json *json, const struct api_guard *guard,
                        const struct omap_node *rows, const struct acl_item *item,
                        bool with_secrets, bool is_detailed);
/* Renders the indexes, which are the last members of every ACL object, and closes the JSON object. */
void acl_item_end(struct rk_json *json, raft_index create_index, raft_index modify_index);

/* The token that an auth method grants. */
struct acl_login {
    const struct acl_item *method; /* determines the token's lifetime and locality */
    struct rk_uuid accessor;
    struct rk_bytes description; /* see login_subject.h */
    struct rk_bytes policies;    /* distinct IDs, RK_UUID_SIZE bytes each */
    struct rk_bytes roles;       /* same format as `policies` */
    struct rk_bytes identities;  /* from acl_identity_add() */
};
/* Proposes the token, with a new secret. The request needs no ACL token. Responds with an error if a limit is
 * exceeded. */
enum api_action acl_login_propose(struct api_call *call, const struct acl_login *login,
                                  struct http_response *response);
/* Stores the object, whatever the caller's rights. */
enum api_action acl_propose_unguarded(struct api_call *call, const struct acl_item *item);
/* The `finish_write` function of the routes that store an object. */
void acl_put_finish(struct api_call *call, const struct sm_result *result,
                    struct http_response *response);

/* Appends the command that bootstraps ACLs with a management token that has this valid secret. Thread: any. */
void acl_initial_bootstrap_encode(struct api_guard *guard, const char *secret, struct rk_buf *buf);

#endif
