/* The /v1/health routes, which list checks, or instances with their checks. */
#include <string.h>

#include "api/answer.h"
#include "api/catalog/catalog_checks.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/filter_shapes.h"
#include "api/catalog/node_alias.h"
#include "api/readable.h"
#include "api/request.h"
#include "api/router.h"
#include "registry/maintenance.h"
#include "statemachine/lookup.h"

/* -- instances with their checks -- */

/* Most instances pass, so ?passing is applied after rendering, which walks the checks anyway. */
static void health_render(struct catalog_list *list, const struct catalog_instance *instance)
{
    struct rk_json *json = &list->list.json;

    catalog_item_begin(list);
    rk_json_object_begin(json);
    const uint64_t status =
        catalog_health_render(json, list->wants.access, list->datacenter, &list->root, instance);
    if (list->wants.is_expanded && status == REGISTRY_CRITICAL) {
        catalog_failure_render(json, &list->root, instance);
    }
    rk_json_object_end(json);
    if (list->wants.is_passing && status != REGISTRY_PASSING) {
        catalog_item_take_back(list);
    } else {
        catalog_item_end(list);
    }
}

static bool instances_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct catalog_instance instance;

    if (!catalog_instances_next(&list->instances, &list->root, &instance)) {
        rk_json_array_end(&base->json);
        return false;
    }
    if (catalog_wants_in_any_state(&list->wants, &instance)) {
        health_render(list, &instance);
    }
    return true;
}

/* -- the checks of a service -- */

static bool service_checks_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct catalog_instance instance;
    const struct registry_item *service = NULL;
    struct catalog_checks checks;
    struct registry_item check;

    if (!catalog_instances_next(&list->instances, &list->root, &instance)) {
        rk_json_array_end(&base->json);
        return false;
    }
    catalog_checks_begin(&checks, &list->root, &instance);
    while (catalog_wants_instance(&list->wants, &list->root, &instance) &&
           catalog_checks_next(&checks, &check, &service)) {
        if (service != NULL) {
            catalog_item_begin(list);
            catalog_check_render(
                &base->json, &check, service,
                access_masks_check(list->wants.access, &list->root.registry, &check));
            catalog_item_end(list);
        }
    }
    return true;
}

static void health_service_finish(struct api_call *call, const struct sm_root *root,
                                  const struct node_view *node, struct http_response *response,
                                  bool *ret_streams)
{
    catalog_list_service(call, root, node, response, ret_streams, instances_step);
    readable_header_service(call, response);
    api_name_cluster(response, node);
}

static void health_checks_finish(struct api_call *call, const struct sm_root *root,
                                 const struct node_view *node, struct http_response *response,
                                 bool *ret_streams)
{
    catalog_list_service(call, root, node, response, ret_streams, service_checks_step);
}

/* -- checks by node and by status -- */

static bool wants_check(const struct catalog_list *list, const struct registry_item *check)
{
    struct catalog_node node;

    return (list->status == 0 || catalog_check_status(check) == list->status) &&
           access_shows(list->wants.access, ACL_NODE, check->node) &&
           access_shows_check(list->wants.access, &list->root, check) &&
           (list->wants.node_meta.size == 0 || (catalog_node_get(&list->root, check->node, &node) &&
                                                catalog_wants_node(&list->wants, &node)));
}

static void check_render(struct catalog_list *list, const struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item service;

    if (wants_check(list, check)) {
        const bool has_service =
            registry_get(&list->root.registry, REGISTRY_SERVICE, check->node, id, &service);
        catalog_item_begin(list);
        catalog_check_render(&list->list.json, check, has_service ? &service : NULL,
                             access_masks_check(list->wants.access, &list->root.registry, check));
        catalog_item_end(list);
    }
}

/* The maintenance of a service is one row, which is listed as a critical check of each instance. */
static bool maintenance_step(struct catalog_list *list)
{
    const struct registry_root *registry = &list->root.registry;
    struct registry_item instance;
    struct registry_item check;

    if (registry_walk_next(&list->walk, &instance)) {
        if (registry_maintenance_of(registry, &instance, &check)) {
            check_render(list, &check);
        }
        return true;
    }
    if (list->is_of_node || (list->status != 0 && list->status != REGISTRY_CRITICAL) ||
        !registry_maintenance_next(registry, list->service, &list->service)) {
        rk_json_array_end(&list->list.json);
        return false;
    }
    registry_walk_service(&list->walk, registry, list->service);
    return true;
}

/* Lists the members' checks, then the registered ones, then the maintenance of services. */
static bool checks_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_item check;
    struct catalog_own own;
    struct sm_node member;

    if (list->has_members) {
        list->has_members = sm_node_next(&list->root, list->after, &member);
        if (list->has_members) {
            list->after = member.name;
            catalog_member_check(&member, &own);
            check_render(list, &own.item);
        }
        return true;
    }
    if (list->lists_maintenance) {
        return maintenance_step(list);
    }
    if (registry_walk_next(&list->walk, &check)) {
        check_render(list, &check);
        return true;
    }
    list->lists_maintenance = true;
    if (list->is_of_node) {
        registry_walk_all(&list->walk, &list->root.registry, REGISTRY_SERVICE, list->after);
    }
    return true;
}

static void health_node_finish(struct api_call *call, const struct sm_root *root,
                               const struct node_view *node, struct http_response *response,
                               bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, checks_step);
    const struct rk_bytes name = node_alias_resolve(root, request_key(call));
    struct catalog_node found;
    struct catalog_own own;

    rk_json_array_begin(&list->list.json);
    list->has_members = false;
    list->is_of_node = true;
    list->lists_maintenance = true; /* ends the list of an unknown node at once */
    if (catalog_node_get(&list->root, sm_lookup_node(root, catalog_reader(call), name), &found)) {
        list->lists_maintenance = false;
        list->after = found.item.node;
        registry_walk_all(&list->walk, &list->root.registry, REGISTRY_CHECK, found.item.node);
        if (found.is_member) {
            catalog_member_check(&found.member, &own);
            check_render(list, &own.item);
        }
    }
    catalog_list_finish(list, call, node, node_alias_read_index(call, root), response, ret_streams);
}

/* Returns 0 for "any". An unknown name yields a value that matches no check. */
static uint64_t status_of(struct rk_bytes word)
{
    static const char *const words[] = {"any", "passing", "warning", "critical"};
    uint64_t status = 0;

    while (status <= REGISTRY_CRITICAL && (word.size != strlen(words[status]) ||
                                           memcmp(word.data, words[status], word.size) != 0)) {
        status++;
    }
    return status;
}

static void health_state_finish(struct api_call *call, const struct sm_root *root,
                                const struct node_view *node, struct http_response *response,
                                bool *ret_streams)
{
    const struct rk_bytes all = {.data = NULL, .size = 0};
    struct catalog_list *list = catalog_list_new(call, root, response, checks_step);

    readable_header_listing(call, ACL_NODE, response);
    list->status = status_of(request_key(call));
    if (list->status > REGISTRY_PASSING) {
        registry_walk_failing(&list->walk, &list->root.registry,
                              (enum registry_status)list->status);
    } else {
        registry_walk_all(&list->walk, &list->root.registry, REGISTRY_CHECK, all);
    }
    rk_json_array_begin(&list->list.json);
    catalog_list_finish(list, call, node, sm_checks_index(root), response, ret_streams);
}

const struct api_route catalog_health_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/health/node/",
     .needs = NEEDS_FOR_EACH_AND(NODE, SERVICE),
     .rest = "node-name",
     .rest_is_name = true,
     .rest_missing = "Missing node name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(filter),
     .filter = FILTER_SHAPE_CHECK,
     .topic = SM_TOPIC_NODE_HEALTH,
     .data_index = node_alias_data_index,
     .begin = node_alias_read_begin,
     .finish_read = health_node_finish},
    {.method = HTTP_GET,
     .path = "/v1/health/state/",
     .needs = NEEDS_FOR_EACH_AND(NODE, SERVICE),
     .rest = "state",
     .rest_is_key = true,
     .rest_missing = "Missing check state",
     .parameters = PARAMETERS_CATALOG | PARAMETER(near) | PARAMETER(node_meta) | PARAMETER(filter),
     .filter = FILTER_SHAPE_CHECK,
     .topic = SM_TOPIC_CHECKS,
     .data = API_DATA_REGISTRY,
     .finish_read = health_state_finish},
    {.method = HTTP_GET,
     .path = "/v1/health/service/",
     .needs = NEEDS_TO_LOOK_UP,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(tag) | PARAMETER(passing) | PARAMETER(near) |
                   PARAMETER(node_meta) | PARAMETER(filter) | PARAMETER(expanded),
     .filter = FILTER_SHAPE_HEALTH,
     .topic = SM_TOPIC_SERVICE_LOOKUP,
     .data = API_DATA_SERVICE,
     .finish_read = health_service_finish},
    {.method = HTTP_GET,
     .path = "/v1/health/checks/",
     .needs = NEEDS_TO_LOOK_UP,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(near) | PARAMETER(node_meta) | PARAMETER(filter),
     .filter = FILTER_SHAPE_CHECK,
     .topic = SM_TOPIC_SERVICE_LOOKUP,
     .data = API_DATA_SERVICE,
     .finish_read = health_checks_finish},
    {.path = NULL},
};
