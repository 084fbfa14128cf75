/* The routes of auth methods, binding rules, login and logout. */
#include <stdio.h>

#include "api/acl/acl_auth.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "api/router.h"
#include "base/heap.h"

/* The path has the name of an auth method, or the ID of a binding rule. */
static bool item_get(const struct api_call *call, const struct sm_root *root,
                     struct http_response *response, struct acl_item *ret)
{
    if (acl_table_of(call) == ACL_BINDING_RULES) {
        return acl_named_get(call, root, response, ret);
    }
    const bool exists = acl_find(root->registry.rows, ACL_METHODS, request_key(call), ret);
    if (!exists) {
        acl_say_missing(call, response);
    }
    return exists;
}

static void members_render(struct rk_json *json, const struct acl_item *item, bool with_config)
{
    if (item->table == ACL_METHODS) {
        acl_method_render(json, item, with_config);
    } else {
        acl_binding_rule_render(json, item);
    }
}

/* --- reads --- */

static void item_render(struct rk_json *json, const struct acl_item *item, bool with_config)
{
    rk_json_object_begin(json);
    members_render(json, item, with_config);
    acl_item_end(json, item->create_index, item->modify_index);
}

static void read_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct acl_item item;
    struct rk_json json;

    (void)ret_streams;
    if (item_get(call, root, response, &item)) {
        answer_json_begin(call, response, &json);
        item_render(&json, &item, true);
        answer_read_headers(response, node, root->acl_index);
    }
}

struct list {
    struct answer_list base; /* first */
    const struct omap_node *rows;
    struct acl_item last;
    char method[ACL_NAME_SIZE_MAX + 2]; /* the filter, or ""; a truncated name matches nothing */
};

static bool list_step(struct answer_list *base)
{
    struct list *list = (struct list *)base;

    if (!acl_next(list->rows, list->last.table, list->last.id, &list->last)) {
        rk_json_array_end(&base->json);
        return false;
    }
    if (list->method[0] == '\0' || catalog_bytes_compare(list->last.fields[ACL_BINDING_METHOD],
                                                         extra_bytes(list->method)) == 0) {
        item_render(&base->json, &list->last, false);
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
                          .rows = root->registry.rows,
                          .last = {.table = acl_table_of(call)}};
    if (call->parameters.auth_method != NULL) {
        (void)snprintf(list->method, sizeof(list->method), "%s", call->parameters.auth_method);
    }
    answer_list_begin(&list->base, call, response);
    rk_json_array_begin(&list->base.json);
    answer_list_finish(&list->base, response, ret_streams);
    answer_read_headers(response, node, root->acl_index);
}

/* --- writes --- */

static void form_render(struct rk_json *json, const struct acl_form *form)
{
    members_render(json, &form->item, true);
}

static bool form_fill(struct acl_form *form)
{
    const struct api_call *call = form->call;

    if (form->item.table == ACL_METHODS) {
        return acl_form_body(form) && acl_form_method(form);
    }
    return (call->key.size == 0 ||
            item_get(call, call->access->root, form->response, &form->item)) &&
           acl_form_body(form) && acl_form_binding_rule(form);
}

static enum api_action put_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    struct acl_form form;

    (void)node;
    acl_form_init(&form, call, acl_table_of(call), response);
    const enum api_action action =
        form_fill(&form) ? acl_put_propose(&form, form_render) : API_RESPOND;
    acl_form_done(&form);
    return action;
}

static enum api_action delete_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct acl_item item;

    (void)node;
    return item_get(call, call->access->root, response, &item) ? acl_delete_propose(call, &item)
                                                               : API_RESPOND;
}

static enum api_action logout_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct api_access *access = call->access;
    struct acl_item token;

    (void)node;
    if (access->secret == NULL ||
        !acl_get(access->root->registry.rows, ACL_TOKENS, access->token.rights.accessor, &token)) {
        return answer_text(response, 403, ACL_NOT_FOUND);
    }
    if (token.fields[ACL_TOKEN_METHOD].size == 0) {
        return answer_text(response, 403, "Permission denied: token wasn't created via login");
    }
    return acl_delete_propose(call, &token);
}

#define PARAMETERS_AT_ONCE (PARAMETERS_READ & ~(PARAMETER(index) | PARAMETER(wait_ns)))
#define PARAMETERS_WRITE   (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty))
#define READ(path_, rest_, verb, more)                                                     \
    {                                                                                      \
        .method = HTTP_GET, .path = (path_), .needs = NEEDS(ACL, READ), .is_of_acl = true, \
        .rest = (rest_), .rest_is_name = true, .parameters = PARAMETERS_AT_ONCE | (more),  \
        .finish_read = verb##_finish                                                       \
    }
#define CHANGE(method_, path_, rest_, verb, more)                                            \
    {                                                                                        \
        .method = (method_), .path = (path_), .needs = NEEDS(ACL, WRITE), .is_of_acl = true, \
        .rest = (rest_), .rest_is_name = true, .parameters = PARAMETERS_WRITE | (more),      \
        .begin = verb##_begin, .finish_write = acl_##verb##_finish                           \
    }

const struct api_route acl_auth_routes[] = {
    CHANGE(HTTP_PUT, "/v1/acl/auth-method", NULL, put, 0),
    READ("/v1/acl/auth-method/", "method-name", read, 0),
    CHANGE(HTTP_PUT, "/v1/acl/auth-method/", "method-name", put, 0),
    CHANGE(HTTP_DELETE, "/v1/acl/auth-method/", "method-name", delete, 0),
    READ("/v1/acl/auth-methods", NULL, list, 0),
    CHANGE(HTTP_PUT, "/v1/acl/binding-rule", NULL, put, PARAMETER(keep_id)),
    READ("/v1/acl/binding-rule/", "rule-id", read, 0),
    CHANGE(HTTP_PUT, "/v1/acl/binding-rule/", "rule-id", put, 0),
    CHANGE(HTTP_DELETE, "/v1/acl/binding-rule/", "rule-id", delete, 0),
    READ("/v1/acl/binding-rules", NULL, list, PARAMETER(auth_method)),
    {.method = HTTP_POST,
     .path = "/v1/acl/login",
     .needs = NEEDS_NOTHING,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE,
     .begin = acl_login_begin,
     .finish_write = acl_login_finish},
    {.method = HTTP_POST,
     .path = "/v1/acl/logout",
     .needs = NEEDS_ANY_TOKEN,
     .is_of_acl = true,
     .parameters = PARAMETERS_WRITE,
     .begin = logout_begin,
     .finish_write = acl_delete_finish},
    {.path = NULL},
};
