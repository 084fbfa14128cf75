/* Reads of ACL objects, and the rejection of Consul's other routes below /v1/acl. */
#include <stdio.h>

#include "acl/identity.h"
#include "acl/links.h"
#include "acl/read_only.h"
#include "api/acl/acl_auth.h"
#include "api/acl/acl_secrets.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/catalog/catalog_render.h"
#include "api/router.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"

enum acl_table acl_table_of(const struct api_call *call)
{
    static const struct {
        const char *stem;
        enum acl_table table;
    } paths[] = {{"/polic", ACL_POLICIES},
                 {"/role", ACL_ROLES},
                 {"/auth-method", ACL_METHODS},
                 {"/binding-rule", ACL_BINDING_RULES}};

    for (size_t i = 0; i < RK_COUNT_OF(paths); i++) {
        if (strstr(call->route->path, paths[i].stem) != NULL) {
            return paths[i].table;
        }
    }
    return ACL_TOKENS;
}

void acl_respond_missing(const struct api_call *call, struct http_response *response)
{
    answer_text_begin(response, 404);
    rk_buf_printf(&response->body, "Requested %s does not exist: " ACL_NOT_FOUND,
                  acl_table_name(acl_table_of(call)));
}

static bool is_alive(const struct omap_node *rows, const struct acl_item *item)
{
    return item->table != ACL_TOKENS || acl_token_is_valid(rows, item, rk_wall_ms());
}

bool acl_named_get(const struct api_call *call, const struct sm_root *root,
                   struct http_response *response, struct acl_item *ret)
{
    const struct omap_node *rows = root->registry.rows;
    const enum acl_table table = acl_table_of(call);
    struct rk_uuid id;

    if (table == ACL_METHODS ? acl_find(rows, table, request_key(call), ret)
                             : acl_id_parse(request_key(call), &id) &&
                                   acl_resolve_id(rows, table, id, ret) && is_alive(rows, ret)) {
        return true;
    }
    acl_respond_missing(call, response);
    return false;
}

void acl_item_end(struct rk_json *json, raft_index create_index, raft_index modify_index)
{
    rk_json_member_u64(json, "CreateIndex", create_index);
    rk_json_member_u64(json, "ModifyIndex", modify_index);
    rk_json_object_end(json);
}

void acl_members_render(struct rk_json *json, const struct api_guard *guard,
                        const struct omap_node *rows, const struct acl_item *item,
                        bool with_secrets, bool is_detailed)
{
    switch (item->table) {
    case ACL_TOKENS:
        acl_token_render(json, guard, rows, item,
                         acl_secret_shown(rows, with_secrets, item->fields[ACL_HANDLE]));
        break;
    case ACL_POLICIES:
        acl_policy_render(json, item, is_detailed);
        break;
    case ACL_ROLES:
        acl_role_render(json, guard, rows, item);
        break;
    case ACL_METHODS:
        acl_method_render(json, item, is_detailed, with_secrets);
        break;
    case ACL_BINDING_RULES:
        acl_binding_rule_render(json, item);
        break;
    }
}

static void item_render(struct rk_json *json, const struct api_guard *guard,
                        const struct omap_node *rows, const struct acl_item *item,
                        bool with_secrets, bool is_detailed)
{
    rk_json_object_begin(json);
    acl_members_render(json, guard, rows, item, with_secrets, is_detailed);
    acl_item_end(json, item->create_index, item->modify_index);
}

/* Tokens and auth methods can contain secrets. */
static void storing_forbid(enum acl_table table, struct http_response *response)
{
    if (table == ACL_TOKENS || table == ACL_METHODS) {
        http_response_header_static(response, "Cache-Control", "no-store");
    }
}

/* --- single objects --- */

/* Renders the linked objects that are not in `seen` yet, and adds them to it. */
static void linked_render(struct rk_json *json, const struct api_guard *guard,
                          const struct omap_node *rows, enum acl_table table, struct rk_bytes links,
                          struct rk_buf *seen)
{
    struct acl_item item;

    while (seen->size < (size_t)ACL_RULE_SETS_MAX * RK_UUID_SIZE &&
           acl_link_next(rows, table, &links, &item)) {
        if (!acl_links_have(rk_buf_bytes(seen), &item.id)) {
            rk_buf_append(seen, item.id.bytes, RK_UUID_SIZE);
            item_render(json, guard, rows, &item, false, true);
        }
    }
}

static void expanded_render(struct rk_json *json, const struct api_guard *guard,
                            const struct omap_node *rows, const struct node_view *node,
                            const struct acl_item *token, bool with_secrets)
{
    struct rk_bytes roles = token->fields[ACL_TOKEN_ROLES];
    struct acl_item role;
    struct rk_buf seen;

    rk_buf_init(&seen, (size_t)ACL_RULE_SETS_MAX * RK_UUID_SIZE);
    rk_json_object_begin(json);
    rk_json_member_array_begin(json, "ExpandedRoles");
    linked_render(json, guard, rows, ACL_ROLES, roles, &seen);
    rk_json_array_end(json);
    rk_buf_reset(&seen);
    rk_json_member_array_begin(json, "ExpandedPolicies");
    linked_render(json, guard, rows, ACL_POLICIES, token->fields[ACL_POLICY_LINKS], &seen);
    while (acl_link_next(rows, ACL_ROLES, &roles, &role)) {
        linked_render(json, guard, rows, ACL_POLICIES, role.fields[ACL_POLICY_LINKS], &seen);
    }
    rk_json_array_end(json);
    rk_buf_done(&seen);
    rk_json_member_text(json, "AgentACLDefaultPolicy", guard->allows_by_default ? "allow" : "deny");
    rk_json_member_text(json, "AgentACLDownPolicy", "deny");
    rk_json_member_text(json, "ResolvedByAgent", node->node_name);
    acl_members_render(json, guard, rows, token, with_secrets, true);
    acl_item_end(json, token->create_index, token->modify_index);
}

static void item_answer(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, const struct acl_item *item,
                        struct http_response *response)
{
    const bool with_secrets = acl_may_read_secrets(call->access);
    struct rk_json json;

    storing_forbid(item->table, response);
    if (item->table == ACL_TOKENS) {
        acl_secret_warn(call, root->registry.rows, item->fields[ACL_HANDLE]);
    }
    answer_json_begin(call, response, &json);
    if (call->parameters.expanded) {
        expanded_render(&json, call->access->guard, root->registry.rows, node, item, with_secrets);
    } else {
        item_render(&json, call->access->guard, root->registry.rows, item, with_secrets, true);
    }
    answer_read_headers(response, node, root->acl_index);
}

static void by_id_finish(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, struct http_response *response,
                         bool *ret_streams)
{
    struct acl_item item;

    (void)ret_streams;
    if (acl_named_get(call, root, response, &item)) {
        item_answer(call, root, node, &item, response);
    }
}

static void by_name_finish(struct api_call *call, const struct sm_root *root,
                           const struct node_view *node, struct http_response *response,
                           bool *ret_streams)
{
    struct acl_item item;

    (void)ret_streams;
    if (acl_resolve_name(root->registry.rows, acl_table_of(call), request_key(call), &item)) {
        item_answer(call, root, node, &item, response);
    } else {
        acl_respond_missing(call, response);
    }
}

static void self_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct acl_item item;

    (void)ret_streams;
    if (acl_get(root->registry.rows, ACL_TOKENS, call->access->token.rights.accessor, &item)) {
        item_answer(call, root, node, &item, response);
        http_response_header_u64(response, "X-Raftkv-Rights-Version",
                                 call->access->token.rights.version);
    } else {
        answer_error(response, 403, ERROR_TOKEN_NOT_FOUND, ACL_NOT_FOUND);
    }
}

/* --- lists --- */

struct list {
    struct answer_list base; /* must be first */
    const struct api_guard *guard;
    const struct omap_node *rows;
    const struct omap_node *orders;
    struct acl_link link; /* of the filter that selects the candidates; no target: all items */
    struct rk_uuid link_id;
    bool with_secrets;
    bool ends_with_read_only;
    struct acl_item last;
    /* The filters. Each is empty if the request does not have it. */
    char policy[RK_UUID_TEXT_SIZE];
    char role[RK_UUID_TEXT_SIZE];
    char method[ACL_NAME_SIZE_MAX + 2]; /* NUL + 1 byte, so a truncated name never matches */
    char service[ACL_IDENTITY_NAME_SIZE_MAX + 2];
};

static bool has_link(struct rk_bytes links, const char *wanted)
{
    struct rk_uuid id;

    return *wanted == '\0' ||
           (acl_id_parse(rk_bytes_of(wanted), &id) && acl_links_have(links, &id));
}

static bool has_service(struct rk_bytes identities, const char *wanted)
{
    struct acl_identity identity;
    bool has = *wanted == '\0';

    while (!has && acl_identity_next(&identities, &identity)) {
        has = acl_identity_is_of_service(identity.kind) &&
              rk_bytes_compare(identity.name, rk_bytes_of(wanted)) == 0;
    }
    return has;
}

static bool is_wanted(const struct list *list)
{
    const struct rk_bytes *fields = list->last.fields;
    const struct rk_bytes method =
        fields[list->last.table == ACL_TOKENS ? ACL_TOKEN_METHOD : ACL_BINDING_METHOD];

    return has_link(fields[ACL_POLICY_LINKS], list->policy) &&
           has_link(fields[ACL_TOKEN_ROLES], list->role) &&
           has_service(fields[ACL_IDENTITIES], list->service) &&
           (*list->method == '\0' || rk_bytes_compare(method, rk_bytes_of(list->method)) == 0) &&
           is_alive(list->rows, &list->last);
}

/* The most selective kinds come first. The few binding rules have no index. */
static void link_choose(struct list *list)
{
    const struct rk_bytes id = {.data = list->link_id.bytes, .size = RK_UUID_SIZE};

    if (*list->service != '\0') {
        list->link = (struct acl_link){ACL_LINK_SERVICE, rk_bytes_of(list->service)};
    } else if (acl_id_parse(rk_bytes_of(list->role), &list->link_id)) {
        list->link = (struct acl_link){ACL_LINK_ROLE, id};
    } else if (acl_id_parse(rk_bytes_of(list->policy), &list->link_id)) {
        list->link = (struct acl_link){ACL_LINK_POLICY, id};
    } else if (list->last.table == ACL_TOKENS) {
        list->link = (struct acl_link){ACL_LINK_METHOD, rk_bytes_of(list->method)};
    }
}

static bool candidate_next(struct list *list)
{
    const enum acl_table table = list->last.table;
    struct rk_uuid id = list->last.id;

    if (list->link.target.size == 0) {
        return acl_next(list->rows, table, id, &list->last);
    }
    if (!acl_links_find_next(list->orders, table, list->link, &id)) {
        return false;
    }
    const bool exists = acl_get(list->rows, table, id, &list->last);
    RK_ASSERT(exists);
    return true;
}

static bool list_step(struct answer_list *base)
{
    struct list *list = (struct list *)base;

    if (!candidate_next(list)) {
        if (list->ends_with_read_only) {
            item_render(&base->json, list->guard, list->rows, &acl_read_only_policy, false, false);
        }
        rk_json_array_end(&base->json);
        return false;
    }
    if (is_wanted(list)) {
        item_render(&base->json, list->guard, list->rows, &list->last, list->with_secrets, false);
    }
    return true;
}

static void list_free(struct answer_list *base)
{
    rk_heap_free(base);
}

static bool id_filter_check(const char *name, const char *value, struct http_response *response)
{
    struct rk_uuid id;

    if (value == NULL || *value == '\0' || acl_id_parse(rk_bytes_of(value), &id)) {
        return true;
    }
    answer_text_begin(response, 400);
    rk_buf_printf(&response->body, "%s must be an ID, not a name", name);
    return false;
}

static enum api_action list_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    (void)node;
    return id_filter_check("?policy", call->parameters.policy, response) &&
                   id_filter_check("?role", call->parameters.role, response)
               ? API_READ
               : API_RESPOND;
}

static void filter_copy(char *to, size_t size, const char *value)
{
    (void)snprintf(to, size, "%s", value != NULL ? value : "");
}

static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct list *list = rk_heap_alloc(sizeof(*list));

    *list = (struct list){.base = {.step = list_step, .free = list_free},
                          .guard = call->access->guard,
                          .rows = root->registry.rows,
                          .orders = root->registry.orders,
                          .with_secrets = acl_may_read_secrets(call->access),
                          .last = {.table = acl_table_of(call)}};
    list->ends_with_read_only = list->last.table == ACL_POLICIES;
    if (list->last.table == ACL_TOKENS && !acl_keeps_secrets(list->rows)) {
        warning_add(call, ACL_HIDDEN_WARNING);
    }
    storing_forbid(list->last.table, response);
    filter_copy(list->policy, sizeof(list->policy), call->parameters.policy);
    filter_copy(list->role, sizeof(list->role), call->parameters.role);
    filter_copy(list->method, sizeof(list->method), call->parameters.auth_method);
    filter_copy(list->service, sizeof(list->service), call->parameters.service_name);
    link_choose(list);
    answer_list_begin(&list->base, call, response);
    rk_json_array_begin(&list->base.json);
    answer_list_finish(&list->base, response, ret_streams);
    answer_read_headers(response, node, root->acl_index);
}

/* --- other routes --- */

/* Returns the path without its suffix, which in the legacy API was a secret. */
static const char *legacy_path_of(const char *target)
{
    static const char *const paths[] = {"/v1/acl/create", "/v1/acl/update", "/v1/acl/destroy",
                                        "/v1/acl/info",   "/v1/acl/clone",  "/v1/acl/list"};

    for (size_t i = 0; i < RK_COUNT_OF(paths); i++) {
        if (strncmp(target, paths[i], strlen(paths[i])) == 0) {
            return paths[i];
        }
    }
    return NULL;
}

static enum api_action other_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    const char *legacy = legacy_path_of(call->request->target);

    (void)node;
    if (legacy == NULL) {
        return answer_text(response, 400,
                           "Not supported: RaftKV has no ACL replication, rule translation, "
                           "templated-policy endpoints or agent tokens");
    }
    answer_text_begin(response, 410);
    rk_buf_printf(&response->body,
                  "Endpoint %s for the legacy ACL system was removed in Consul 1.11.", legacy);
    return API_RESPOND;
}

#define READ(path_, rest_, finish, more)     \
    {.method = HTTP_GET,                     \
     .path = (path_),                        \
     .needs = NEEDS(ACL, READ),              \
     .is_of_acl = true,                      \
     .rest = (rest_),                        \
     .rest_is_name = true,                   \
     .topic = SM_TOPIC_ACL,                  \
     .parameters = PARAMETERS_READ | (more), \
     .finish_read = (finish)}
#define LIST(path_, filters)                    \
    {.method = HTTP_GET,                        \
     .path = (path_),                           \
     .needs = NEEDS(ACL, READ),                 \
     .is_of_acl = true,                         \
     .topic = SM_TOPIC_ACL,                     \
     .parameters = PARAMETERS_READ | (filters), \
     .begin = list_begin,                       \
     .finish_read = list_finish}
#define OTHER(method_, path_)    \
    {.method = (method_),        \
     .path = (path_),            \
     .needs = NEEDS_NOTHING,     \
     .is_of_acl = true,          \
     .body_limit = BODY_IGNORED, \
     .rest = "path",             \
     .begin = other_begin}

const struct api_route acl_read_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/acl/token/self",
     .needs = NEEDS_ANY_TOKEN,
     .is_of_acl = true,
     .topic = SM_TOPIC_ACL,
     .parameters = PARAMETERS_READ,
     .finish_read = self_finish},
    READ("/v1/acl/token/", "accessor", by_id_finish, PARAMETER(expanded)),
    LIST("/v1/acl/tokens",
         PARAMETER(policy) | PARAMETER(role) | PARAMETER(auth_method) | PARAMETER(service_name)),
    READ("/v1/acl/policy/name/", "policy-name", by_name_finish, 0),
    READ("/v1/acl/policy/", "policy-id", by_id_finish, 0),
    LIST("/v1/acl/policies", 0),
    READ("/v1/acl/role/name/", "role-name", by_name_finish, 0),
    READ("/v1/acl/role/", "role-id", by_id_finish, 0),
    LIST("/v1/acl/roles", PARAMETER(policy)),
    READ("/v1/acl/auth-method/", "method-name", by_name_finish, 0),
    LIST("/v1/acl/auth-methods", 0),
    READ("/v1/acl/binding-rule/", "rule-id", by_id_finish, 0),
    LIST("/v1/acl/binding-rules", PARAMETER(auth_method)),
    READ("/v1/acl/config", NULL, acl_config_finish, 0),
    OTHER(HTTP_GET, "/v1/acl/"),
    OTHER(HTTP_PUT, "/v1/acl/"),
    OTHER(HTTP_POST, "/v1/acl/"),
    OTHER(HTTP_DELETE, "/v1/acl/"),
    OTHER(HTTP_PUT, "/v1/agent/token/"),
    {.path = NULL},
};
