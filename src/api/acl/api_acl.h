/* api_acl.h -- the parts that the routes below /v1/acl share. Thread: the HTTP loop that has the request. */
#ifndef RK_API_ACL_API_ACL_H
#define RK_API_ACL_API_ACL_H

#include "api/acl/acl_json.h"

/* Returns the table that the route's path refers to. Login and logout refer to tokens. */
enum acl_table acl_table_of(const struct api_call *call);
/* Looks up the object whose ID is the rest of the path. If it is missing, responds with 404 and returns false. */
bool acl_named_get(const struct api_call *call, const struct sm_root *root,
                   struct http_response *response, struct acl_item *ret);
void acl_say_missing(const struct api_call *call, struct http_response *response);
/* Renders the indexes, which are the last members of every ACL object, and closes the JSON object. */
void acl_item_end(struct rk_json *json, raft_index create_index, raft_index modify_index);

/* Renders all members of form->item except the indexes. */
typedef void acl_form_renderer(struct rk_json *json, const struct acl_form *form);
/* Proposes to store the object in a filled form. It is created if form->item.create_index is 0. */
enum api_action acl_put_propose(struct acl_form *form, acl_form_renderer *render);

/* The token that an auth method grants. */
struct acl_login {
    const struct acl_item *method; /* determines the token's lifetime and locality */
    struct rk_bytes description;   /* at most ACL_DESCRIPTION_SIZE_MAX bytes */
    struct rk_bytes policies;      /* distinct IDs, RK_UUID_SIZE bytes each */
    struct rk_bytes roles;         /* the same */
    struct rk_bytes identities;    /* from acl_identity_add() */
};
/* Proposes the token, with a new secret. The request needs no ACL token. Responds with an error if a limit is
 * exceeded. */
enum api_action acl_login_propose(struct api_call *call, const struct acl_login *login,
                                  struct http_response *response);
/* The `finish_write` function for acl_put_propose() and acl_login_propose(). */
void acl_put_finish(struct api_call *call, const struct sm_result *result,
                    struct http_response *response);

/* Appends the command that bootstraps ACLs with a management token that has this valid secret. Thread: any. */
void acl_initial_bootstrap_encode(struct api_guard *guard, const char *secret, struct rk_buf *buf);

/* Proposes a deletion. It needs acl:write, unless a token of an auth method deletes itself. */
enum api_action acl_delete_propose(struct api_call *call, const struct acl_item *item);
void acl_delete_finish(struct api_call *call, const struct sm_result *result,
                       struct http_response *response);

#endif
