/* api_secret_prefix.c -- lists, adds and removes secret prefixes. */
#include "acl/secret_prefixes.h"
#include "api/access.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/router.h"
#include "base/array.h"
#include "base/heap.h"
#include "base/utf8.h"
#include "statemachine/apps/apps.h"

/* -- listing -- */

/* A client must know the prefixes that its broad rules no longer cover, so that it masks local copies of their values. */
static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    const struct rk_bytes secrets = secret_prefixes_get(root->registry.rows).rules;
    const struct rk_bytes folder = request_strip_slashes(rk_bytes_of(call->parameters.used_key));
    const struct acl_rights broad = call->access != NULL
                                        ? acl_rights_without_secrets(&call->access->token.rights)
                                        : (struct acl_rights){.allows_by_default = true};
    const bool shows_all = access_shows(call->access, ACL_ACL, rk_bytes_of(NULL));
    bool is_filtered = false;
    struct rk_json json;

    (void)ret_streams;
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_array_begin(&json, "Prefixes");
    for (uint32_t i = 0; i < acl_rules_count(secrets); i++) {
        const struct rk_bytes prefix = acl_rule_at(secrets, i).name;
        if (shows_all || acl_allows_some(&broad, ACL_KEY, prefix, ACL_READ)) {
            (void)rk_json_bytes(&json, prefix);
        } else {
            is_filtered = true;
        }
    }
    rk_json_array_end(&json);
    rk_json_member_bool(&json, "Filtered", is_filtered);
    rk_json_member_bool(&json, "OtherKeysReadable",
                        acl_allows_all(&broad, ACL_KEY, folder, ACL_READ));
    rk_json_object_end(&json);
    answer_standing_headers(response, node);
}

/* -- the effect of adding a prefix -- */

/* Roles and tokens have key rules of their own through templated policies. There can be many, so the scan is sliced. */
static const enum acl_table scanned_tables[] = {ACL_POLICIES, ACL_ROLES, ACL_TOKENS};
enum { TABLES_COUNT = RK_COUNT_OF(scanned_tables) };

struct scan {
    struct answer_list list; /* must be first */
    const struct omap_node *rows;
    struct rk_bytes secrets;
    struct rk_bytes prefix; /* points to `room` */
    uint8_t room[SECRET_PREFIX_SIZE_MAX];
    size_t table;
    struct rk_uuid last;
    struct sm_root root;
    struct rk_bytes last_app;
    bool shows_apps;
};

static void item_scan(struct scan *scan, const struct acl_item *item)
{
    const enum acl_field rules =
        item->table == ACL_POLICIES ? ACL_POLICY_RULES : ACL_IDENTITY_RULES;
    struct rk_json *json = &scan->list.json;
    char id[RK_UUID_TEXT_SIZE];

    if (rk_uuid_equal(&item->id, &acl_management_id) ||
        !secret_prefixes_would_restrict(scan->secrets, scan->prefix, item->fields[rules])) {
        return;
    }
    rk_uuid_format(&item->id, id);
    rk_json_object_begin(json);
    rk_json_member_text(json, "Kind", acl_table_name(item->table));
    rk_json_member_text(json, "ID", id);
    rk_json_name(json, "Name");
    (void)rk_json_bytes(json,
                        item->fields[item->table == ACL_TOKENS ? ACL_DESCRIPTION : ACL_HANDLE]);
    rk_json_object_end(json);
}

static bool layers_overlap(const struct sm_app_layers *layers, struct rk_bytes secret)
{
    for (uint32_t i = 0; i < layers->count; i++) {
        const struct rk_bytes name = layers->items[i].name;
        if (rk_bytes_has_prefix(name, secret) ||
            (sm_app_layer_is_folder(name) && rk_bytes_has_prefix(secret, name))) {
            return true;
        }
    }
    return false;
}

/* The stable version can have a layer that the definition has lost. Returns false after the last app. */
static bool app_scan(struct scan *scan)
{
    struct sm_app_version stable;
    struct sm_app app;

    if (!scan->shows_apps || !sm_app_next(&scan->root, scan->last_app, &app)) {
        return false;
    }
    scan->last_app = app.definition.name;
    if (layers_overlap(&app.definition.layers, scan->prefix) ||
        (sm_app_version_get(&scan->root, app.definition.name, app.stable_number, &stable) &&
         layers_overlap(&stable.layers, scan->prefix))) {
        (void)rk_json_bytes(&scan->list.json, app.definition.name);
    }
    return true;
}

static bool scan_step(struct answer_list *list)
{
    struct scan *scan = (struct scan *)list;
    struct acl_item item;

    if (scan->table == TABLES_COUNT) {
        if (app_scan(scan)) {
            return true;
        }
        rk_json_array_end(&list->json);
        rk_json_object_end(&list->json);
        return false;
    }
    if (acl_next(scan->rows, scanned_tables[scan->table], scan->last, &item)) {
        item_scan(scan, &item);
        scan->last = item.id;
    } else {
        scan->table++;
        scan->last = (struct rk_uuid){.bytes = {0}};
    }
    if (scan->table == TABLES_COUNT && scan->shows_apps) {
        rk_json_array_end(&list->json);
        rk_json_member_array_begin(&list->json, "Apps");
    }
    return true;
}

static void scan_free(struct answer_list *list)
{
    rk_heap_free(list);
}

static void preview_finish(struct api_call *call, const struct sm_root *root,
                           const struct node_view *node, struct http_response *response,
                           bool *ret_streams)
{
    enum { SLICE_STEPS = 2048 };
    struct scan *scan = rk_heap_zalloc(1, sizeof(*scan));
    struct rk_json *json = &scan->list.json;

    scan->list =
        (struct answer_list){.step = scan_step, .free = scan_free, .steps_max = SLICE_STEPS};
    scan->rows = call->access != NULL ? root->registry.rows : NULL;
    scan->root = *root;
    /* Whoever may add the prefix can also read every definition from a backup. */
    scan->shows_apps = call->access == NULL || acl_allows(&call->access->token.rights, ACL_ACL,
                                                          rk_bytes_of(NULL), ACL_WRITE);
    scan->secrets = secret_prefixes_get(root->registry.rows).rules;
    scan->prefix = (struct rk_bytes){.data = scan->room, .size = request_key(call).size};
    rk_bytes_copy(scan->room, request_key(call));
    const uint32_t matched_size = secret_prefixes_match(scan->secrets, scan->prefix);

    answer_standing_headers(response, node);
    answer_list_begin(&scan->list, call, response);
    rk_json_object_begin(json);
    rk_json_member_bool(json, "Exists", matched_size == scan->prefix.size);
    rk_json_member_bool(json, "Enforced", call->access != NULL);
    rk_json_member_array_begin(json, "LosingAccess");
    if (call->access != NULL && call->access->token.rights.allows_by_default && matched_size == 0) {
        rk_json_object_begin(json);
        rk_json_member_text(json, "Kind", "setting");
        rk_json_member_text(json, "ID", "");
        rk_json_member_text(json, "Name", "acl-default-policy");
        rk_json_object_end(json);
    }
    answer_list_finish(&scan->list, response, ret_streams);
}

/* -- changing -- */

static enum api_action prefix_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct rk_bytes prefix = request_key(call);
    const struct sm_command command = {
        .type = call->route->method == HTTP_PUT ? SM_COMMAND_SECRET_ADD : SM_COMMAND_SECRET_REMOVE,
        .secret_prefix = prefix};
    const enum request_fault fault = request_key_fault(call->options, prefix);

    (void)node;
    if (fault != REQUEST_OK) {
        return answer_fault(call, fault, response);
    }
    if (prefix.size > SECRET_PREFIX_SIZE_MAX || !rk_utf8_is_text(prefix)) {
        return answer_text(response, 400,
                           "A secret prefix must be UTF-8 text of at most 200 bytes");
    }
    if (memchr(prefix.data, '*', prefix.size) != NULL) {
        return answer_text(response, 400,
                           "A secret prefix is not a pattern, and cannot contain '*'");
    }
    return call->route->method == HTTP_GET ? API_READ : propose(call, &command, prefix.size);
}

static void write_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    if (result->reason == SM_KEY_MISSING) {
        answer_text(response, 404, "No such secret prefix");
    } else if (result->reason == SM_TOO_MANY_SERVICES) {
        answer_text(response, 409, "A cluster can have at most 128 secret prefixes");
    } else {
        http_response_header_u64(response, "X-Consul-Index", result->index);
        (void)answer_true(call, response);
    }
}

#define PREFIX_ROUTE                                                     \
    .path = "/v1/secret-prefix/", .rest = "prefix", .rest_is_key = true, \
    .rest_missing = "Missing prefix", .begin = prefix_begin

const struct api_route secret_prefix_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/secret-prefixes",
     .needs = NEEDS_ANY_TOKEN,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(used_key),
     .finish_read = list_finish},
    {.method = HTTP_GET,
     PREFIX_ROUTE,
     .needs = NEEDS(ACL, READ),
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .finish_read = preview_finish},
    {.method = HTTP_PUT,
     PREFIX_ROUTE,
     .takes_message = true,
     .needs = NEEDS(ACL, WRITE),
     .body_limit = BODY_IGNORED,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .finish_write = write_finish},
    {.method = HTTP_DELETE,
     PREFIX_ROUTE,
     .takes_message = true,
     .needs = NEEDS(ACL, WRITE),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .finish_write = write_finish},
    {.path = NULL},
};
