/* acl_json.h -- converts tokens, policies and roles from and to JSON.
 *
 * Thread: the HTTP loop that owns the request. call->access must not be NULL. */
#ifndef RK_API_ACL_ACL_JSON_H
#define RK_API_ACL_ACL_JSON_H

#include "acl/secret.h"
#include "api/access.h"
#include "base/text/json_read.h"

#define ACL_MANAGEMENT_NAME "global-management"

enum { ACL_WORD_SIZE = ACL_SECRET_SIZE_MAX + 1 };

/* An ACL object that is being built from a request. */
struct acl_form {
    struct api_call *call;
    struct http_response *response;
    struct rk_json_value body;
    struct acl_item item; /* the stored form; create_index is 0 for a new object */
    struct rk_buf fields[ACL_FIELDS_COUNT];
    char secret[ACL_WORD_SIZE]; /* a new token's secret, otherwise ACL_HIDDEN */
};

void acl_form_init(struct acl_form *form, struct api_call *call, enum acl_table table,
                   struct http_response *response);
void acl_form_done(struct acl_form *form);
/* Points form->item at the fields. */
void acl_form_seal(struct acl_form *form);
/* Seals the form and appends its record. */
void acl_form_write(struct acl_form *form, struct rk_buf *record);

/* These functions fill a form. On failure they return false and put the error in form->response. */
bool acl_form_body(struct acl_form *form);
bool acl_form_token(struct acl_form *form);
bool acl_form_first_token(struct acl_form *form);
bool acl_form_clone(struct acl_form *form, const struct acl_item *original);
bool acl_form_role(struct acl_form *form);
bool acl_form_policy(struct acl_form *form);
bool acl_form_compile_policy(struct acl_form *form); /* from the fields, not from the body */
void acl_form_management(struct acl_form *form);

/* Helpers for the functions above. acl_form_fault() responds with status 500, as Consul does. */
bool acl_form_fault(struct acl_form *form, const char *text);
bool acl_form_text(struct acl_form *form, const char *member, enum acl_field field,
                   uint32_t size_max);
/* Parses a JSON field as a UUID. Leaves *id unchanged if the field is absent or empty. */
bool acl_form_uuid(struct acl_form *form, const char *member, struct rk_uuid *id);
/* Reads the description and the ID. A new object's ID is supplied or random; an existing ID cannot change. */
bool acl_form_common(struct acl_form *form, const char *id_member);
/* Rejects an "ID" for a new object, unless the request has ?keep-id. */
bool acl_form_id_check(struct acl_form *form);
/* Appends the array "Datacenters" of `object` to a list. */
bool acl_form_datacenters(struct acl_form *form, const struct rk_json_value *object,
                          struct rk_buf *list);
/* Parses the policies and identities of a token or role, and the roles of a token. */
bool acl_form_grants(struct acl_form *form);
void acl_form_compile_identities(struct acl_form *form);
/* Sets a new token's secret, creation time and expiration time. A NULL `secret` generates a random one. */
void acl_form_issue(struct acl_form *form, const char *secret, uint64_t created_ms,
                    uint64_t expires_ms);
/* Rejects a token that would exceed ACL_RULE_SETS_MAX. */
bool acl_form_rights_check(struct acl_form *form);
/* Letters, digits, '-' and '_'; not empty. */
bool acl_name_is_valid(struct rk_bytes name);
/* Returns the text of a string, or "" if the value is not a string, is too long or contains NUL. */
const char *acl_word_of(const struct rk_json_value *value, char word[ACL_WORD_SIZE]);
/* Returns true if the value is absent, null, "" or []. */
bool acl_value_is_empty(const struct rk_json_value *value);
/* Accepts both cases. */
bool acl_id_parse(struct rk_bytes text, struct rk_uuid *ret);
struct rk_uuid acl_id_generate(void);

/* Render all fields except the indexes into an open JSON object. */
void acl_token_render(struct rk_json *json, const struct api_guard *guard,
                      const struct omap_node *rows, const struct acl_item *token,
                      struct rk_bytes secret);
void acl_policy_render(struct rk_json *json, const struct acl_item *policy, bool with_rules);
void acl_role_render(struct rk_json *json, const struct api_guard *guard,
                     const struct omap_node *rows, const struct acl_item *role);
void acl_grants_render(struct rk_json *json, const struct omap_node *rows,
                       const struct acl_item *item);
void acl_hash_render(struct rk_json *json, const struct api_guard *guard, struct acl_item item);
void acl_id_render(struct rk_json *json, const char *member, const struct rk_uuid *id);

#endif
