/* POST /v1/acl/login. The node that receives the request verifies the JWT and applies the binding rules. Only the
 * resulting token is replicated, and the state machine checks that the auth method still exists. */
#include "api/acl/acl_login.h"
#include "acl/identity.h"
#include "api/answer.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "auth/binding.h"
#include "auth/identity.h"
#include "auth/jose.h"
#include "base/clock.h"

enum { WHY_SIZE_MAX = 2048, META_SIZE_MAX = 999 };

static const char no_method[] = ACL_NOT_FOUND ": the auth method does not exist";

bool login_passes(struct login *login, const char *problem)
{
    if (problem != NULL) {
        rk_buf_append_text(&login->why, problem);
    }
    return problem == NULL;
}

/* --- the request --- */

static bool meta_render(struct rk_json *json, const struct rk_json_value *meta)
{
    struct rk_json_walk walk;
    struct rk_json_value name = {.kind = RK_JSON_TEXT};
    struct rk_json_value value;
    struct rk_buf text;
    bool is_valid = true;

    rk_buf_init(&text, meta->text.size);
    rk_json_object_begin(json);
    rk_json_walk_begin(&walk, meta);
    while (is_valid && rk_json_walk_member(&walk, &name.text, &value)) {
        rk_buf_reset(&text);
        is_valid = rk_json_read_text(&name, &text) == RK_OK;
        rk_json_name_bytes(json, rk_buf_bytes(&text));
        rk_buf_reset(&text);
        is_valid = is_valid && rk_json_read_text(&value, &text) == RK_OK && !json->buf->overflowed;
        (void)rk_json_bytes(json, rk_buf_bytes(&text));
    }
    rk_json_object_end(json);
    rk_buf_done(&text);
    return is_valid;
}

bool login_meta_take(struct login *login)
{
    struct acl_form *form = &login->form;
    struct rk_buf *ret = &login->meta;
    const struct rk_json_value meta = record_pick(&form->body, "Meta", NULL);
    struct rk_json json;

    if (meta.kind == RK_JSON_NULL) {
        return true;
    }
    rk_json_init(&json, ret, false);
    if (meta.kind != RK_JSON_OBJECT || !meta_render(&json, &meta) || ret->overflowed) {
        return record_fault(form->response, "Meta",
                            "must be an object of strings, of at most 999 bytes");
    }
    if (ret->size == strlen("{}")) {
        rk_buf_reset(ret);
    }
    return true;
}

bool login_request_take(struct login *login, const char *type)
{
    struct acl_form *form = &login->form;
    char word[ACL_WORD_SIZE];

    /* Anybody can make a login wait for a key set, and it keeps its body meanwhile. */
    if (form->call->request->body.size > LOGIN_BODY_SIZE_MAX) {
        answer_text(form->response, 413, "Request body too large: at most 40960 bytes");
        return false;
    }
    if (!acl_form_body(form)) {
        return false;
    }
    const struct rk_json_value name = record_pick(&form->body, "AuthMethod", NULL);
    if (!acl_find(form->call->access->root->registry.rows, ACL_METHODS,
                  rk_bytes_of(acl_word_of(&name, word)), &login->method)) {
        answer_error(form->response, 403, ERROR_AUTH_METHOD_NOT_FOUND, no_method);
        return false;
    }
    if (!acl_method_has_type(&login->method, type)) {
        (void)record_fault(form->response, "AuthMethod", "must have the type ");
        rk_buf_append_text(&form->response->body, type);
        return false;
    }
    return acl_method_config(&login->method, &login->config, &login->why);
}

/* --- the JWT --- */

/* The signature comes first, so that a forged JWT reveals nothing about the issuer or the audiences. */
bool login_jwt_verify(struct login *login)
{
    const struct auth_config *config = &login->config;
    const int64_t now_s = (int64_t)(rk_wall_ms() / 1000);

    return login_passes(login, jwt_parse(rk_buf_bytes(&login->bearer), config, &login->jwt)) &&
           login_signature_verify(login) &&
           login_passes(login, jwt_claims_problem(&login->jwt, config, now_s));
}

/* --- the binding rules --- */

/* As in Consul, a role or policy that does not exist is skipped. */
static void link_bind(struct acl_form *form, enum acl_table table, struct rk_bytes name)
{
    struct rk_buf *links = &form->fields[table == ACL_ROLES ? ACL_TOKEN_ROLES : ACL_POLICY_LINKS];
    struct acl_item item;

    if (acl_resolve_name(form->call->access->root->registry.rows, table, name, &item) &&
        !acl_links_have(rk_buf_bytes(links), &item.id)) {
        rk_buf_append(links, item.id.bytes, RK_UUID_SIZE);
    }
}

static bool identity_bind(struct acl_form *form, enum acl_identity_kind kind, struct rk_bytes name)
{
    struct rk_buf datacenters;

    rk_buf_init(&datacenters, ACL_DATACENTERS_SIZE_MAX);
    if (kind == ACL_NODE_IDENTITY) {
        rk_list_put(&datacenters, rk_bytes_of(form->call->options->datacenter));
    }
    const struct acl_identity identity = {kind, name, rk_buf_bytes(&datacenters)};
    const bool is_added = acl_identity_add(&form->fields[ACL_IDENTITIES], &identity);
    rk_buf_done(&datacenters);
    return is_added || acl_form_fault(form, "A token can have at most 32 identities");
}

static bool rule_apply(struct login *login, const struct acl_item *rule)
{
    const enum acl_bind_type type = acl_bind_type_of(rule);
    char id[RK_UUID_TEXT_SIZE];
    struct rk_buf name;

    rk_buf_init(&name, ACL_ROLE_NAME_SIZE_MAX);
    bool is_applied = acl_bind_name_write(rule, &login->config, rk_buf_bytes(&login->identity),
                                          &name, &login->why);
    if (!is_applied) {
        rk_uuid_format(&rule->id, id);
        rk_buf_append_text(&login->why, ", in the bind name of the binding rule ");
        rk_buf_append_text(&login->why, id);
    } else if (type == ACL_BIND_ROLE || type == ACL_BIND_POLICY) {
        link_bind(&login->form, type == ACL_BIND_ROLE ? ACL_ROLES : ACL_POLICIES,
                  rk_buf_bytes(&name));
    } else if (type == ACL_BIND_APP) {
        is_applied = identity_bind(&login->form, ACL_APP_TEMPLATE, rk_buf_bytes(&name));
    } else if (type != ACL_BIND_UNKNOWN) {
        is_applied = identity_bind(&login->form,
                                   type == ACL_BIND_NODE ? ACL_NODE_IDENTITY : ACL_SERVICE_IDENTITY,
                                   rk_buf_bytes(&name));
    }
    rk_buf_done(&name);
    return is_applied;
}

static bool rules_apply(struct login *login, const struct rk_json_value *claims)
{
    const struct omap_node *rows = login->form.call->access->root->registry.rows;
    const struct rk_buf *fields = login->form.fields;
    struct acl_item rule = {.table = ACL_BINDING_RULES};

    while (acl_next(rows, ACL_BINDING_RULES, rule.id, &rule)) {
        if (rk_bytes_compare(rule.fields[ACL_BINDING_METHOD], login->method.fields[ACL_HANDLE]) ==
                0 &&
            auth_rule_matches(rule.fields[ACL_BINDING_SELECTOR], rule.fields[ACL_BINDING_NAME],
                              &login->config, rk_buf_bytes(&login->identity)) &&
            !rule_apply(login, &rule)) {
            return false;
        }
    }
    if (fields[ACL_POLICY_LINKS].size > 0 || fields[ACL_TOKEN_ROLES].size > 0 ||
        fields[ACL_IDENTITIES].size > 0) {
        return true;
    }
    rk_buf_append_text(&login->why,
                       "no binding rule grants this JWT an identity, a role or a policy");
    auth_withheld_describe(&login->config, claims, &login->why);
    return false;
}

bool login_bind(struct login *login, const struct rk_json_value *claims)
{
    struct rk_buf *description = &login->form.fields[ACL_DESCRIPTION];

    login_subject_describe(login->form.call->access->subject, description);
    if (login->meta.size > 0) {
        rk_buf_append_text(description, ": ");
        rk_buf_append(description, login->meta.data, login->meta.size);
    }
    return auth_identity_write(&login->config, claims, &login->identity, &login->why) &&
           rules_apply(login, claims);
}

/* --- the route --- */

void login_init(struct login *login, struct api_call *call, struct http_response *response)
{
    memset(login, 0, sizeof(*login));
    acl_form_init(&login->form, call, ACL_TOKENS, response);
    rk_buf_init(&login->discovery, JWKS_SIZE_MAX);
    rk_buf_init(&login->bearer, JWKS_SIZE_MAX);
    rk_buf_init(&login->meta, META_SIZE_MAX);
    rk_buf_init(&login->identity, AUTH_IDENTITY_SIZE_MAX);
    rk_buf_init(&login->why, WHY_SIZE_MAX);
}

enum api_action login_end(struct login *login, bool is_granted)
{
    const struct rk_buf *fields = login->form.fields;
    struct http_response *response = login->form.response;
    enum api_action action = API_RESPOND;

    if (is_granted) {
        const struct acl_login token = {&login->method,
                                        login->form.item.id,
                                        rk_buf_bytes(&fields[ACL_DESCRIPTION]),
                                        rk_buf_bytes(&fields[ACL_POLICY_LINKS]),
                                        rk_buf_bytes(&fields[ACL_TOKEN_ROLES]),
                                        rk_buf_bytes(&fields[ACL_IDENTITIES])};
        action = acl_login_propose(login->form.call, &token, response);
    } else if (login->why.size > 0) {
        answer_text_begin(response, 403);
        rk_buf_append_text(&response->body, "Permission denied: ");
        rk_buf_append(&response->body, login->why.data, login->why.size);
    }
    acl_form_done(&login->form);
    jwt_done(&login->jwt);
    rk_buf_done(&login->discovery);
    rk_buf_done(&login->bearer);
    rk_buf_done(&login->meta);
    rk_buf_done(&login->identity);
    rk_buf_done(&login->why);
    return action;
}

static bool bearer_verify(struct login *login)
{
    const struct rk_json_value bearer = record_pick(&login->form.body, "BearerToken", NULL);

    if (!record_text_take(&bearer, "BearerToken", &login->bearer, login->form.response) ||
        !login_discover(login) || !login_jwt_verify(login)) {
        return false;
    }
    const struct rk_json_value subject = jose_member(&login->jwt.claims, "sub");
    login_subject_of_claim(&subject, login->form.call->access->subject);
    return true;
}

enum api_action acl_login_begin(struct api_call *call, const struct node_view *node,
                                struct http_response *response)
{
    struct login login;

    (void)node;
    login_init(&login, call, response);
    login.form.item.id = acl_id_generate();
    return login_end(&login, login_request_take(&login, "jwt") && login_meta_take(&login) &&
                                 bearer_verify(&login) && login_bind(&login, &login.jwt.claims));
}

void acl_login_finish(struct api_call *call, const struct sm_result *result,
                      struct http_response *response)
{
    if (result->reason == SM_KEY_MISSING) {
        answer_error(response, 403, ERROR_AUTH_METHOD_NOT_FOUND, no_method);
    } else if (result->reason == SM_KEY_EXISTS) {
        answer_text(response, 403, "Permission denied: this login has already been completed");
    } else {
        acl_put_finish(call, result, response);
    }
}
