/* acl_auth.h -- converts auth methods and binding rules from and to JSON, and handles logins.
 *
 * Thread: the HTTP loop that owns the request. call->access must not be NULL. */
#ifndef RK_API_ACL_ACL_AUTH_H
#define RK_API_ACL_ACL_AUTH_H

#include "api/acl/api_acl.h"
#include "auth/config.h"

enum acl_bind_type {
    ACL_BIND_SERVICE,
    ACL_BIND_NODE,
    ACL_BIND_ROLE,
    ACL_BIND_POLICY,
    ACL_BIND_APP,
    ACL_BIND_UNKNOWN
};

/* Fill a form from its body. If they return false, the form's response says why. An auth method replaces the one that
 * has its name. */
bool acl_form_method(struct acl_form *form);
bool acl_form_binding_rule(struct acl_form *form);
/* Rejects a request whose body has a value for `member`. */
bool acl_form_unsupported_check(struct acl_form *form, const char *member);

/* Render all fields except the indexes into an open JSON object. */
void acl_method_render(struct rk_json *json, const struct acl_item *method, bool with_config,
                       bool with_secret);
void acl_binding_rule_render(struct rk_json *json, const struct acl_item *rule);

/* Reads the configuration of a stored auth method. On failure, returns false and appends the cause to `why`. */
bool acl_method_config(const struct acl_item *method, struct auth_config *ret, struct rk_buf *why);

bool acl_method_has_type(const struct acl_item *method, const char *type);

enum acl_bind_type acl_bind_type_of(const struct acl_item *rule);
/* auth_bind_name_write() for a rule. It also fails if the name is not valid for the rule's type. */
bool acl_bind_name_write(const struct acl_item *rule, const struct auth_config *config,
                         struct rk_bytes identity, struct rk_buf *name, struct rk_buf *why);

/* The functions of the route POST /v1/acl/login. */
enum api_action acl_login_begin(struct api_call *call, const struct node_view *node,
                                struct http_response *response);
void acl_login_finish(struct api_call *call, const struct sm_result *result,
                      struct http_response *response);

/* The routes of single sign-on. The callback ends with acl_login_finish(). */
enum api_action acl_oidc_url_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response);
enum api_action acl_oidc_callback_begin(struct api_call *call, const struct node_view *node,
                                        struct http_response *response);
enum api_action acl_oidc_methods_begin(struct api_call *call, const struct node_view *node,
                                       struct http_response *response);

#endif
