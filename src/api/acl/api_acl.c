/* ACL bootstrap and writes to ACL objects. They run on an up-to-date root, so names resolve to current
 * objects. */
#include "api/acl/api_acl.h"

#include "acl/identity.h"
#include "acl/read_only.h"
#include "api/acl/acl_auth.h"
#include "api/acl/acl_login.h"
#include "api/acl/acl_secrets.h"
#include "api/answer.h"
#include "api/catalog/catalog_render.h"
#include "api/propose.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/heap.h"

/* The response without its indexes. It is rendered in advance because only the receiving node knows the
 * secret. */
struct prepared {
    struct rk_json json;
    raft_index create_index;
    size_t size;
    uint8_t text[];
};

typedef void acl_form_renderer(struct rk_json *json, const struct acl_form *form);

static void form_render(struct rk_json *json, const struct acl_form *form)
{
    const struct api_access *access = form->call->access;
    const struct omap_node *rows = access->root->registry.rows;

    if (form->item.table == ACL_TOKENS && form->item.create_index == 0) {
        acl_token_render(json, access->guard, rows, &form->item, rk_bytes_of(form->secret));
    } else {
        acl_members_render(json, access->guard, rows, &form->item, acl_may_read_secrets(access),
                           true);
    }
}

static void first_token_render(struct rk_json *json, const struct acl_form *form)
{
    rk_json_member_text(json, "ID", form->secret);
    form_render(json, form);
}

static struct prepared *prepare(const struct acl_form *form, acl_form_renderer *render)
{
    struct rk_json json;
    struct rk_buf text;

    rk_buf_init(&text, ANSWER_BODY_SIZE_MAX);
    rk_json_init(&json, &text, form->call->parameters.pretty);
    rk_json_object_begin(&json);
    render(&json, form);
    struct prepared *prepared = rk_heap_alloc(sizeof(*prepared) + text.size);
    *prepared =
        (struct prepared){.json = json, .create_index = form->item.create_index, .size = text.size};
    rk_bytes_copy(prepared->text, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return prepared;
}

static void management_write(struct api_call *call, struct rk_buf *record)
{
    struct acl_form form;

    acl_form_init(&form, call, ACL_POLICIES, NULL);
    acl_form_management(&form);
    acl_form_write(&form, record);
    acl_form_done(&form);
}

static enum api_action form_propose(struct acl_form *form, enum sm_command_type type,
                                    acl_form_renderer *render)
{
    struct rk_buf record;
    struct rk_buf management;

    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    rk_buf_init(&management, ACL_RECORD_SIZE_MAX);
    acl_form_write(form, &record);
    if (type == SM_COMMAND_ACL_BOOTSTRAP) {
        management_write(form->call, &management);
    }
    const struct sm_command command = {.type = type,
                                       .acl = {.table = form->item.table,
                                               .id = form->item.id,
                                               .index = form->item.create_index,
                                               .record = rk_buf_bytes(&record),
                                               .management = rk_buf_bytes(&management)}};
    form->call->access->prepared = prepare(form, render);
    const enum api_action action = propose(form->call, &command, record.size + management.size);
    rk_buf_done(&record);
    rk_buf_done(&management);
    return action;
}

/* Several types store an ACL object. This is the only one that can carry a readable secret. */
static const enum sm_command_type put_type = SM_COMMAND_ACL_PUT_9;

enum api_action acl_propose_unguarded(struct api_call *call, const struct acl_item *item)
{
    struct rk_buf record;

    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    acl_record_write(item, &record);
    const struct sm_command command = {.type = put_type,
                                       .acl = {.table = item->table,
                                               .id = item->id,
                                               .index = item->create_index,
                                               .record = rk_buf_bytes(&record)}};
    const enum api_action action = propose_unguarded(call, &command, record.size);
    rk_buf_done(&record);
    return action;
}

static void login_fill(struct acl_form *form, const struct acl_login *login)
{
    const struct acl_item *method = login->method;
    const struct rk_bytes values[ACL_FIELDS_COUNT] = {
        [ACL_DESCRIPTION] = login->description,
        [ACL_POLICY_LINKS] = login->policies,
        [ACL_IDENTITIES] = login->identities,
        [ACL_TOKEN_ROLES] = login->roles,
        [ACL_TOKEN_METHOD] = method->fields[ACL_HANDLE],
        [ACL_TOKEN_METHOD_ID] = {.data = method->id.bytes, .size = RK_UUID_SIZE}};
    const uint64_t ttl_ms = acl_token_ms(method, ACL_METHOD_MAX_TTL);
    const uint64_t now_ms = rk_wall_ms();

    for (uint32_t i = 0; i < ACL_FIELDS_COUNT; i++) {
        rk_buf_append(&form->fields[i], values[i].data, values[i].size);
    }
    if (rk_bytes_compare(method->fields[ACL_METHOD_LOCALITY], rk_bytes_of("global")) != 0) {
        rk_buf_append_byte(&form->fields[ACL_TOKEN_LOCAL], 1);
    }
    form->item.id = login->accessor;
    acl_form_compile_identities(form);
    acl_form_issue(form, NULL, now_ms, ttl_ms > 0 ? now_ms + ttl_ms : 0);
}

enum api_action acl_login_propose(struct api_call *call, const struct acl_login *login,
                                  struct http_response *response)
{
    struct acl_form form;

    if (login->policies.size > ACL_LINKS_MAX * RK_UUID_SIZE ||
        login->roles.size > ACL_LINKS_MAX * RK_UUID_SIZE) {
        return answer_text(response, 500, "A token can have at most 32 policies and 32 roles");
    }
    acl_form_init(&form, call, ACL_TOKENS, response);
    login_fill(&form, login);
    const enum api_action action = acl_form_rights_check(&form)
                                       ? form_propose(&form, SM_COMMAND_ACL_LOGIN, form_render)
                                       : API_RESPOND;
    acl_form_done(&form);
    return action;
}

/* Finds the accessor in the path ACCESSOR/clone. */
static bool is_clone(const struct api_call *call, struct rk_bytes *ret_accessor)
{
    static const char suffix[] = "/clone";
    const uint32_t size = sizeof(suffix) - 1;

    *ret_accessor = request_key(call);
    if (acl_table_of(call) != ACL_TOKENS || ret_accessor->size < size) {
        return false;
    }
    ret_accessor->size -= size;
    return memcmp(ret_accessor->data + ret_accessor->size, suffix, size) == 0;
}

static bool clone_fill(struct acl_form *form, struct rk_bytes accessor)
{
    const struct omap_node *rows = form->call->access->root->registry.rows;
    struct acl_item original;

    if (!acl_id_parse(accessor, &original.id) ||
        !acl_get(rows, ACL_TOKENS, original.id, &original) ||
        !acl_token_is_valid(rows, &original, rk_wall_ms())) {
        acl_respond_missing(form->call, form->response);
        return false;
    }
    return acl_form_body(form) && acl_form_clone(form, &original);
}

static bool form_fill(struct acl_form *form)
{
    const struct api_call *call = form->call;
    struct rk_bytes accessor;

    if (is_clone(call, &accessor)) {
        return clone_fill(form, accessor);
    }
    if (form->item.table == ACL_METHODS) { /* it is created or replaced by name */
        return acl_form_body(form) && acl_form_method(form);
    }
    if ((call->key.size > 0 &&
         !acl_named_get(call, call->access->root, form->response, &form->item)) ||
        !acl_form_body(form)) {
        return false;
    }
    if (form->item.table == ACL_TOKENS) {
        return acl_form_token(form);
    }
    if (form->item.table == ACL_BINDING_RULES) {
        return acl_form_binding_rule(form);
    }
    return form->item.table == ACL_ROLES ? acl_form_role(form) : acl_form_policy(form);
}

/* Logins do not come here. Their secrets are never stored, so that nobody can borrow a person's token. */
static void readable_secrets_apply(struct acl_form *form)
{
    const struct omap_node *rows = form->call->access->root->registry.rows;

    if (form->item.create_index > 0) {
        acl_secret_warn(form->call, rows, form->item.fields[ACL_HANDLE]);
    } else if (acl_keeps_secrets(rows)) {
        rk_buf_append_text(&form->fields[ACL_TOKEN_SECRET], form->secret);
    }
}

static enum api_action put_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    enum api_action action = API_RESPOND;
    struct acl_form form;

    (void)node;
    acl_form_init(&form, call, acl_table_of(call), response);
    if (form_fill(&form)) {
        if (form.item.table == ACL_TOKENS) {
            readable_secrets_apply(&form);
        }
        acl_form_seal(&form);
        action = form_propose(&form, put_type, form_render);
    }
    acl_form_done(&form);
    return action;
}

static const char *conflict_text(const struct api_call *call)
{
    switch (acl_table_of(call)) {
    case ACL_TOKENS:
        return "Invalid Token: its AccessorID or SecretID is already in use";
    case ACL_POLICIES:
        return call->parameters.keep_id
                   ? "Invalid Policy: A Policy with this ID or Name already exists"
                   : "Invalid Policy: A Policy with this Name already exists";
    case ACL_ROLES:
        return call->parameters.keep_id ? "Invalid Role: A Role with this ID or Name already exists"
                                        : "Invalid Role: A Role with this Name already exists";
    case ACL_METHODS:
        return "Invalid Auth Method: An Auth Method with this Name already exists";
    case ACL_BINDING_RULES:
        break;
    }
    return "Invalid Binding Rule: A Binding Rule with this ID already exists";
}

static enum api_action bootstrap_begin(struct api_call *call, const struct node_view *node,
                                       struct http_response *response)
{
    struct acl_form form;

    if (node->tls.peer != RK_PEER_TLS_REQUIRE && !call->parameters.insecure_peers) {
        return answer_text(
            response, 400,
            "The peer ports accept writes without an ACL token: set peer-tls = require on every "
            "node, or accept the risk with --insecure-peers (?insecure-peers)");
    }
    acl_form_init(&form, call, ACL_TOKENS, response);
    const enum api_action action =
        acl_form_body(&form) && acl_form_first_token(&form)
            ? form_propose(&form, SM_COMMAND_ACL_BOOTSTRAP, first_token_render)
            : API_RESPOND;
    acl_form_done(&form);
    return action;
}

void acl_initial_bootstrap_encode(struct api_guard *guard, const char *secret, struct rk_buf *buf)
{
    struct api_access access = {.guard = guard};
    struct api_call call = {.access = &access}; /* these forms only need the hash function */
    struct acl_form form;
    struct rk_buf record;
    struct rk_buf management;

    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    rk_buf_init(&management, ACL_RECORD_SIZE_MAX);
    acl_form_init(&form, &call, ACL_TOKENS, NULL);
    rk_buf_append_text(&form.fields[ACL_DESCRIPTION], "Initial Management Token");
    rk_buf_append(&form.fields[ACL_POLICY_LINKS], acl_management_id.bytes, RK_UUID_SIZE);
    acl_form_issue(&form, secret, rk_wall_ms(), 0);
    acl_form_write(&form, &record);
    management_write(&call, &management);
    sm_command_encode(&(struct sm_command){.type = SM_COMMAND_ACL_BOOTSTRAP,
                                           .acl = {.table = ACL_TOKENS,
                                                   .id = acl_id_generate(),
                                                   .record = rk_buf_bytes(&record),
                                                   .management = rk_buf_bytes(&management)}},
                      buf);
    acl_form_done(&form);
    rk_buf_done(&record);
    rk_buf_done(&management);
}

static void respond_refused(const struct api_call *call, const struct sm_result *result,
                            struct http_response *response)
{
    const struct prepared *prepared = call->access->prepared;

    if (result->reason == SM_STALE_INDEX) {
        answer_error(response, 403, ERROR_ACL_ALREADY_BOOTSTRAPPED, "");
        rk_buf_append_text(&response->body,
                           "Permission denied: ACL bootstrap no longer allowed (reset index: ");
        rk_buf_append_u64(&response->body, result->modify_index);
        rk_buf_append_text(&response->body, ")");
    } else if (result->reason == SM_KEY_MISSING && prepared->create_index == 0) {
        answer_text(response, 404, "Requested auth method does not exist: " ACL_NOT_FOUND);
    } else if (result->reason == SM_KEY_MISSING) {
        acl_respond_missing(call, response);
    } else if (result->reason == SM_KEY_EXISTS) {
        answer_text(response, 500, conflict_text(call));
    } else {
        answer_text(response, 429,
                    "ACL limit reached: at most 110000 tokens, 4096 "
                    "policies, 4096 roles, 256 auth methods and 1024 binding rules");
    }
}

void acl_put_finish(struct api_call *call, const struct sm_result *result,
                    struct http_response *response)
{
    struct prepared *prepared = call->access->prepared;

    if (!result->accepted) {
        respond_refused(call, result, response);
        return;
    }
    http_response_header_static(response, "Content-Type", "application/json");
    http_response_header_static(response, "Cache-Control", "no-store");
    rk_buf_append(&response->body, prepared->text, prepared->size);
    prepared->json.buf = &response->body;
    acl_item_end(&prepared->json,
                 prepared->create_index > 0 ? prepared->create_index : result->index,
                 result->index);
}

/* A deletion needs acl:write, unless a token of an auth method deletes itself. */
static enum api_action delete_propose(struct api_call *call, const struct acl_item *item)
{
    const enum sm_command_type type =
        acl_is_basic(item) ? SM_COMMAND_ACL_DELETE : SM_COMMAND_ACL_REMOVE;

    return propose(
        call, &(struct sm_command){.type = type, .acl = {.table = item->table, .id = item->id}}, 0);
}

static enum api_action delete_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct acl_item item;

    (void)node;
    if (!acl_named_get(call, call->access->root, response, &item)) {
        return API_RESPOND;
    }
    if (item.table == ACL_TOKENS && rk_uuid_equal(&item.id, &acl_anonymous_id)) {
        return answer_text(response, 500, "Delete operation not permitted on the anonymous token");
    }
    if (item.table == ACL_POLICIES && rk_uuid_equal(&item.id, &acl_management_id)) {
        return answer_text(
            response, 500,
            "Delete operation not permitted on the builtin global-management policy");
    }
    if (acl_is_read_only_policy(item.table, &item.id)) {
        return answer_text(response, 500,
                           "Delete operation not permitted on the builtin/global-read-only policy");
    }
    return delete_propose(call, &item);
}

static enum api_action logout_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct api_access *access = call->access;
    struct acl_item token;

    (void)node;
    if (access->secret == NULL ||
        !acl_get(access->root->registry.rows, ACL_TOKENS, access->token.rights.accessor, &token)) {
        return answer_error(response, 403, ERROR_TOKEN_NOT_FOUND, ACL_NOT_FOUND);
    }
    if (token.fields[ACL_TOKEN_METHOD].size == 0) {
        return answer_text(response, 403, "Permission denied: token wasn't created via login");
    }
    return delete_propose(call, &token);
}

static void acl_delete_finish(struct api_call *call, const struct sm_result *result,
                              struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_bool(&json, result->accepted);
}

#define PARAMETERS_WRITE (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty))
#define CHANGE(method_, path_, rest_, verb, more) \
    {.method = (method_),                         \
     .path = (path_),                             \
     .needs = NEEDS(ACL, WRITE),                  \
     .is_of_acl = true,                           \
     .takes_message = true,                       \
     .rest = (rest_),                             \
     .rest_is_name = true,                        \
     .parameters = PARAMETERS_WRITE | (more),     \
     .begin = verb##_begin,                       \
     .finish_write = acl_##verb##_finish}

const struct api_route acl_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/acl/bootstrap",
     .needs = NEEDS_NOTHING,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE | PARAMETER(insecure_peers),
     .begin = bootstrap_begin,
     .finish_write = acl_put_finish},
    CHANGE(HTTP_PUT, "/v1/acl/token", NULL, put, PARAMETER(keep_id)),
    CHANGE(HTTP_PUT, "/v1/acl/token/", "accessor", put, 0),
    CHANGE(HTTP_DELETE, "/v1/acl/token/", "accessor", delete, 0),
    CHANGE(HTTP_PUT, "/v1/acl/policy", NULL, put, PARAMETER(keep_id)),
    CHANGE(HTTP_PUT, "/v1/acl/policy/", "policy-id", put, 0),
    CHANGE(HTTP_DELETE, "/v1/acl/policy/", "policy-id", delete, 0),
    CHANGE(HTTP_PUT, "/v1/acl/role", NULL, put, PARAMETER(keep_id)),
    CHANGE(HTTP_PUT, "/v1/acl/role/", "role-id", put, 0),
    CHANGE(HTTP_DELETE, "/v1/acl/role/", "role-id", delete, 0),
    CHANGE(HTTP_PUT, "/v1/acl/auth-method", NULL, put, 0),
    CHANGE(HTTP_PUT, "/v1/acl/auth-method/", "method-name", put, 0),
    CHANGE(HTTP_DELETE, "/v1/acl/auth-method/", "method-name", delete, 0),
    CHANGE(HTTP_PUT, "/v1/acl/binding-rule", NULL, put, PARAMETER(keep_id)),
    CHANGE(HTTP_PUT, "/v1/acl/binding-rule/", "rule-id", put, 0),
    CHANGE(HTTP_DELETE, "/v1/acl/binding-rule/", "rule-id", delete, 0),
    {.method = HTTP_POST,
     .path = "/v1/acl/login",
     .needs = NEEDS_NOTHING,
     .body_limit = LOGIN_BODY_SIZE_MAX,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE,
     .begin = acl_login_begin,
     .finish_write = acl_login_finish},
    {.method = HTTP_POST,
     .path = "/v1/acl/logout",
     .needs = NEEDS_ANY_TOKEN,
     .body_limit = BODY_IGNORED,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE,
     .begin = logout_begin,
     .finish_write = acl_delete_finish},
    {.method = HTTP_POST,
     .path = "/v1/acl/oidc/auth-url",
     .needs = NEEDS_NOTHING,
     .body_limit = LOGIN_BODY_SIZE_MAX,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE,
     .begin = acl_oidc_url_begin},
    {.method = HTTP_POST,
     .path = "/v1/acl/oidc/callback",
     .needs = NEEDS_NOTHING,
     .body_limit = LOGIN_BODY_SIZE_MAX,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE,
     .begin = acl_oidc_callback_begin,
     .finish_write = acl_login_finish},
    {.method = HTTP_GET,
     .path = "/v1/internal/ui/oidc-auth-methods",
     .needs = NEEDS_NOTHING,
     .parameters = PARAMETERS_WRITE,
     .begin = acl_oidc_methods_begin},
    {.method = HTTP_PUT,
     .path = "/v1/acl/config",
     .needs = NEEDS(ACL, WRITE),
     .body_limit = 32 << 10,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE,
     .takes_message = true,
     .begin = acl_config_begin,
     .finish_write = acl_delete_finish},
    {.path = NULL},
};
