/* Nodes and services as Consul's clients list them: what they registered, and each server's own node with its
 * service `consul` (catalog_view.h).
 *
 * ?near orders nothing: all nodes are equally near. */
#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/filter_shapes.h"
#include "api/catalog/node_alias.h"
#include "api/readable.h"
#include "api/request.h"
#include "api/router.h"
#include "registry/tags.h"
#include "statemachine/lookup.h"

/* -- nodes -- */

static bool nodes_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct catalog_node node;

    if (!catalog_node_next(&list->root, list->after, &node)) {
        rk_json_array_end(&base->json);
        return false;
    }
    list->after = node.item.node;
    if (catalog_wants_node(&list->wants, &node)) {
        catalog_item_begin(list);
        catalog_node_render(&base->json, list->datacenter, &node);
        catalog_item_end(list);
    }
    return true;
}

static void catalog_nodes_finish(struct api_call *call, const struct sm_root *root,
                                 const struct node_view *node, struct http_response *response,
                                 bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, nodes_step);

    rk_json_array_begin(&list->list.json);
    catalog_list_finish(list, call, node, sm_nodes_index(root), response, ret_streams);
}

/* -- services -- */

static bool is_filtered_in(struct catalog_list *list, const struct catalog_instance *instance)
{
    if (list->filter == NULL) {
        return true;
    }
    catalog_item_begin(list);
    catalog_instance_render(&list->list.json, list->datacenter, instance);
    return catalog_item_is_taken(list);
}

/* The next instance, whose tags count if it is wanted. False: there are no more. */
static bool instance_gather(struct catalog_list *list)
{
    struct catalog_instance instance;

    if (!catalog_instances_next(&list->instances, &list->root, &instance)) {
        return false;
    }
    if (catalog_wants_node(&list->wants, &instance.node) && is_filtered_in(list, &instance)) {
        list->is_wanted = true;
        registry_tags_add(&list->gathered,
                          registry_text(&instance.service.record, REGISTRY_SERVICE_TAGS));
    }
    return true;
}

static void service_end(struct catalog_list *list)
{
    struct rk_buf texts;

    if (list->is_wanted) {
        rk_buf_init(&texts, 2 * REGISTRY_TAGS_SIZE_MAX);
        registry_tags_list(&list->gathered, &texts);
        rk_json_name_bytes(&list->list.json, list->service);
        catalog_list_render(&list->list.json, rk_buf_bytes(&texts));
        rk_buf_done(&texts);
    }
    registry_tags_done(&list->gathered);
    list->is_gathering = false;
}

/* Where all instances are wanted none is looked at; else each is a step of its own. */
static void service_begin(struct catalog_list *list, struct rk_bytes service)
{
    if (!access_shows(list->wants.access, ACL_SERVICE, service)) {
        return;
    }
    list->service = service;
    list->is_gathering = true;
    registry_tags_init(&list->gathered);
    list->is_wanted = list->wants.node_meta.size == 0 && list->filter == NULL;
    if (list->is_wanted) {
        registry_tags_add_service(&list->gathered, &list->root.registry, service);
        service_end(list);
        return;
    }
    catalog_instances_begin(&list->instances, &list->root, service);
}

/* `consul` comes first, and once. */
static bool services_step(struct answer_list *base)
{
    static const struct rk_bytes own = {.data = (const uint8_t *)SM_SERVICE_OF_MEMBERS,
                                        .size = sizeof(SM_SERVICE_OF_MEMBERS) - 1};
    struct catalog_list *list = (struct catalog_list *)base;
    struct sm_node member;

    if (list->is_gathering) {
        if (!instance_gather(list)) {
            service_end(list);
        }
        return true;
    }
    if (list->has_members) {
        list->has_members = false;
        if (sm_node_next(&list->root, list->after, &member)) {
            service_begin(list, own);
            list->is_own_listed = true;
        }
        return true;
    }
    if (!registry_service_next(&list->root.registry, list->after, &list->after)) {
        rk_json_object_end(&base->json);
        return false;
    }
    if (!list->is_own_listed || catalog_bytes_compare(list->after, own) != 0) {
        service_begin(list, list->after);
    }
    return true;
}

static void catalog_services_finish(struct api_call *call, const struct sm_root *root,
                                    const struct node_view *node, struct http_response *response,
                                    bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, services_step);

    if (list->wants.node_meta.size > 0 || list->filter != NULL) {
        access_note_prefix(call->access, ACL_NODE, (struct rk_bytes){.size = 0});
    }
    rk_json_object_begin(&list->list.json);
    catalog_list_finish(list, call, node, sm_catalog_index(root), response, ret_streams);
    readable_header_listing(call, ACL_SERVICE, response);
}

/* -- the instances of a service -- */

static bool instances_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct catalog_instance instance;

    if (!catalog_instances_next(&list->instances, &list->root, &instance)) {
        rk_json_array_end(&base->json);
        return false;
    }
    if (catalog_wants_instance(&list->wants, &list->root, &instance)) {
        catalog_item_begin(list);
        catalog_instance_render(&base->json, list->datacenter, &instance);
        catalog_item_end(list);
    }
    return true;
}

static void catalog_service_finish(struct api_call *call, const struct sm_root *root,
                                   const struct node_view *node, struct http_response *response,
                                   bool *ret_streams)
{
    catalog_list_service(call, root, node, response, ret_streams, instances_step);
}

/* -- the services of a node -- */

static void node_service_render(struct catalog_list *list, const struct registry_item *service)
{
    if (!access_shows_service(list->wants.access, service)) {
        return;
    }
    catalog_item_begin(list);
    if (list->is_object) {
        rk_json_name_bytes(&list->list.json, service->id);
    }
    catalog_service_render(&list->list.json, service);
    catalog_item_end(list);
}

static bool node_services_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_item service;

    if (!registry_walk_next(&list->walk, &service)) {
        if (list->is_object) {
            rk_json_object_end(&base->json);
        } else {
            rk_json_array_end(&base->json);
        }
        rk_json_object_end(&base->json);
        return false;
    }
    node_service_render(list, &service);
    return true;
}

/* "Node", and the beginning of "Services" with what a member has of its own. */
static void node_begin(struct catalog_list *list, const struct catalog_node *found)
{
    struct rk_json *json = &list->list.json;
    struct catalog_own own;

    rk_json_object_begin(json);
    rk_json_name(json, "Node");
    catalog_node_render(json, list->datacenter, found);
    rk_json_name(json, "Services");
    if (list->is_object) {
        rk_json_object_begin(json);
    } else {
        rk_json_array_begin(json);
    }
    if (found->is_member) {
        catalog_member_service(found, &own);
        node_service_render(list, &own.item);
    }
    registry_walk_all(&list->walk, &list->root.registry, REGISTRY_SERVICE, found->item.node);
}

static void nobody_render(const struct api_call *call, struct http_response *response,
                          bool is_object)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    if (is_object) {
        rk_json_null(&json);
        return;
    }
    rk_json_object_begin(&json);
    rk_json_name(&json, "Node");
    rk_json_null(&json);
    rk_json_name(&json, "Services");
    rk_json_array_begin(&json);
    rk_json_array_end(&json);
    rk_json_object_end(&json);
}

static void node_finish(const struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool is_object, bool *ret_streams)
{
    struct rk_bytes name =
        sm_lookup_node(root, catalog_reader(call), node_alias_resolve(root, request_key(call)));
    struct catalog_node found;

    if (name.size == 0) {
        name = sm_lookup_node_id(root, catalog_reader(call), request_key(call));
    }
    if (!catalog_node_get(catalog_root(call, root), name, &found)) {
        nobody_render(call, response, is_object);
        catalog_headers(call, node, node_alias_read_index(call, root), response);
        return;
    }
    struct catalog_list *list = catalog_list_new(call, root, response, node_services_step);
    list->is_object = is_object;
    node_begin(list, &found);
    catalog_list_finish(list, call, node, node_alias_read_index(call, root), response, ret_streams);
}

static void catalog_node_finish(struct api_call *call, const struct sm_root *root,
                                const struct node_view *node, struct http_response *response,
                                bool *ret_streams)
{
    node_finish(call, root, node, response, true, ret_streams);
    readable_header_node(call, node_alias_resolve(root, request_key(call)), response);
}

static void catalog_node_services_finish(struct api_call *call, const struct sm_root *root,
                                         const struct node_view *node,
                                         struct http_response *response, bool *ret_streams)
{
    node_finish(call, root, node, response, false, ret_streams);
}

const struct api_route catalog_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/catalog/nodes",
     .needs = NEEDS_FOR_EACH(NODE),
     .parameters = PARAMETERS_CATALOG | PARAMETER(near) | PARAMETER(node_meta) | PARAMETER(filter),
     .filter = FILTER_SHAPE_NODE,
     .topic = SM_TOPIC_NODES,
     .data = API_DATA_NODES,
     .finish_read = catalog_nodes_finish},
    {.method = HTTP_GET,
     .path = "/v1/catalog/services",
     .needs = NEEDS_FOR_EACH(SERVICE),
     .parameters = PARAMETERS_CATALOG | PARAMETER(node_meta) | PARAMETER(filter),
     .filter = FILTER_SHAPE_INSTANCE,
     .topic = SM_TOPIC_CATALOG,
     .data = API_DATA_CATALOG,
     .finish_read = catalog_services_finish},
    {.method = HTTP_GET,
     .path = "/v1/catalog/service/",
     .needs = NEEDS_TO_LOOK_UP,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(tag) | PARAMETER(near) | PARAMETER(node_meta) |
                   PARAMETER(filter),
     .filter = FILTER_SHAPE_INSTANCE,
     .topic = SM_TOPIC_SERVICE_LOOKUP,
     .data = API_DATA_SERVICE,
     .finish_read = catalog_service_finish},
    {.method = HTTP_GET,
     .path = "/v1/catalog/node/",
     .needs = NEEDS_FOR_EACH_AND(NODE, SERVICE),
     .rest = "node-name",
     .rest_is_name = true,
     .rest_missing = "Missing node name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(filter),
     .filter = FILTER_SHAPE_SERVICE,
     .topic = SM_TOPIC_NODE,
     .data_index = node_alias_data_index,
     .begin = node_alias_read_begin,
     .finish_read = catalog_node_finish},
    {.method = HTTP_GET,
     .path = "/v1/catalog/node-services/",
     .needs = NEEDS_FOR_EACH_AND(NODE, SERVICE),
     .rest = "node-name",
     .rest_is_name = true,
     .rest_missing = "Missing node name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(filter),
     .filter = FILTER_SHAPE_SERVICE,
     .topic = SM_TOPIC_NODE,
     .data_index = node_alias_data_index,
     .begin = node_alias_read_begin,
     .finish_read = catalog_node_services_finish},
    {.path = NULL},
};
