/* Tokens and policies are read; and what Consul has below /v1/acl that is not here is refused. */
#include "api/acl/api_acl.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/heap.h"

enum acl_table acl_table_of(const struct api_call *call)
{
    return strstr(call->route->path, "/polic") != NULL ? ACL_POLICIES : ACL_TOKENS;
}

void acl_say_missing(const struct api_call *call, struct http_response *response)
{
    answer_text(response, 404,
                acl_table_of(call) == ACL_TOKENS
                    ? "Requested token does not exist: " ACL_NOT_FOUND
                    : "Requested policy does not exist: " ACL_NOT_FOUND);
}

static bool is_alive(const struct acl_item *item)
{
    return item->table == ACL_POLICIES || !acl_token_has_expired(item, rk_wall_ms());
}

bool acl_named_get(const struct api_call *call, const struct sm_root *root,
                   struct http_response *response, struct acl_item *ret)
{
    struct rk_uuid id;

    if (acl_id_parse(request_key(call), &id) &&
        acl_get(root->registry.rows, acl_table_of(call), id, ret) && is_alive(ret)) {
        return true;
    }
    acl_say_missing(call, response);
    return false;
}

void acl_item_end(struct rk_json *json, raft_index create_index, raft_index modify_index)
{
    rk_json_member_u64(json, "CreateIndex", create_index);
    rk_json_member_u64(json, "ModifyIndex", modify_index);
    rk_json_object_end(json);
}

static void item_render(struct rk_json *json, const struct api_guard *guard,
                        const struct omap_node *rows, const struct acl_item *item, bool with_rules)
{
    rk_json_object_begin(json);
    if (item->table == ACL_TOKENS) {
        acl_token_render(json, guard, rows, item, ACL_HIDDEN);
    } else {
        acl_policy_render(json, item, with_rules);
    }
    acl_item_end(json, item->create_index, item->modify_index);
}

/* --- one --- */

static void item_answer(const struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, const struct acl_item *item,
                        struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    item_render(&json, call->access->guard, root->registry.rows, item, true);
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
    if (acl_find(root->registry.rows, ACL_POLICIES, request_key(call), &item)) {
        item_answer(call, root, node, &item, response);
    } else {
        acl_say_missing(call, response);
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
    } else {
        answer_text(response, 403, ACL_NOT_FOUND);
    }
}

/* --- all --- */

struct list {
    struct answer_list base; /* first */
    const struct api_guard *guard;
    const struct omap_node *rows;
    struct acl_item last;
};

static bool list_step(struct answer_list *base)
{
    struct list *list = (struct list *)base;

    if (!acl_next(list->rows, list->last.table, list->last.id, &list->last)) {
        rk_json_array_end(&base->json);
        return false;
    }
    if (is_alive(&list->last)) {
        item_render(&base->json, list->guard, list->rows, &list->last, false);
    }
    return true;
}

static void list_free(struct answer_list *base)
{
    rk_heap_free(base);
}

static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct list *list = rk_heap_alloc(sizeof(*list));

    *list = (struct list){.base = {.step = list_step, .free = list_free},
                          .guard = call->access->guard,
                          .rows = root->registry.rows,
                          .last = {.table = acl_table_of(call)}};
    answer_list_begin(&list->base, call, response);
    rk_json_array_begin(&list->base.json);
    answer_list_finish(&list->base, response, ret_streams);
    answer_read_headers(response, node, root->acl_index);
}

/* --- the rest --- */

/* Without what follows in the path: there that was a secret. */
static const char *legacy_path_of(const char *target)
{
    static const char *const paths[] = {"/v1/acl/create", "/v1/acl/update", "/v1/acl/destroy",
                                        "/v1/acl/info",   "/v1/acl/clone",  "/v1/acl/list"};

    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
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
                           "Not supported: RaftKV has ACL tokens and policies, but no roles, auth "
                           "methods, binding rules or agent tokens");
    }
    answer_text_begin(response, 410);
    rk_buf_append_text(&response->body, "Endpoint ");
    rk_buf_append_text(&response->body, legacy);
    rk_buf_append_text(&response->body, " for the legacy ACL system was removed in Consul 1.11.");
    return API_RESPOND;
}

#define PARAMETERS_AT_ONCE (PARAMETERS_READ & ~(PARAMETER(index) | PARAMETER(wait_ns)))
#define READ(path_, rest_, finish)                                                         \
    {                                                                                      \
        .method = HTTP_GET, .path = (path_), .needs = NEEDS(ACL, READ), .is_of_acl = true, \
        .rest = (rest_), .rest_is_name = true, .parameters = PARAMETERS_AT_ONCE,           \
        .finish_read = (finish)                                                            \
    }
#define OTHER(method_, path_)                                                            \
    {                                                                                    \
        .method = (method_), .path = (path_), .needs = NEEDS_NOTHING, .is_of_acl = true, \
        .rest = "path", .begin = other_begin                                             \
    }

const struct api_route acl_read_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/acl/token/self",
     .needs = NEEDS_ANY_TOKEN,
     .is_of_acl = true,
     .parameters = PARAMETERS_AT_ONCE,
     .finish_read = self_finish},
    READ("/v1/acl/token/", "accessor", by_id_finish),
    READ("/v1/acl/tokens", NULL, list_finish),
    READ("/v1/acl/policy/name/", "policy-name", by_name_finish),
    READ("/v1/acl/policy/", "policy", by_id_finish),
    READ("/v1/acl/policies", NULL, list_finish),
    OTHER(HTTP_GET, "/v1/acl/"),
    OTHER(HTTP_PUT, "/v1/acl/"),
    OTHER(HTTP_POST, "/v1/acl/"),
    OTHER(HTTP_DELETE, "/v1/acl/"),
    OTHER(HTTP_PUT, "/v1/agent/token/"),
    {.path = NULL},
};
