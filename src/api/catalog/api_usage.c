/* Catalog counts for `consul operator usage`. They include the cluster members and their `consul` service. */
#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/router.h"

/* A member that clients have also registered counts as one node. */
static void members_add(const struct sm_root *root, struct registry_counts *counts)
{
    static const struct rk_bytes own = {.data = (const uint8_t *)SM_SERVICE_OF_MEMBERS,
                                        .size = sizeof(SM_SERVICE_OF_MEMBERS) - 1};
    struct sm_node member = {.name = {.data = NULL, .size = 0}};
    struct registry_item node;
    bool is_absent = false;

    (void)registry_service_index(&root->registry, own, &is_absent);
    while (sm_node_next(root, member.name, &member)) {
        counts->nodes += !registry_get(&root->registry, REGISTRY_NODE, member.name,
                                       (struct rk_bytes){.data = NULL, .size = 0}, &node);
        counts->services += is_absent;
        counts->instances++;
        is_absent = false;
    }
}

static void usage_render(const struct api_call *call, const struct sm_root *root,
                         struct rk_json *json)
{
    struct registry_counts counts = registry_counts(&root->registry);
    const uint64_t registered = counts.instances;

    members_add(root, &counts);
    rk_json_object_begin(json);
    rk_json_member_object_begin(json, call->options->datacenter);
    rk_json_member_u64(json, "Nodes", counts.nodes);
    rk_json_member_u64(json, "Services", counts.services);
    rk_json_member_u64(json, "ServiceInstances", counts.instances);
    rk_json_member_u64(json, "BillableServiceInstances", registered);
    rk_json_object_end(json);
    rk_json_object_end(json);
}

static void usage_finish(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, struct http_response *response,
                         bool *ret_streams)
{
    struct rk_json json;
    const raft_index index = sm_catalog_index(root);

    (void)ret_streams;
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_name(&json, "Usage");
    usage_render(call, root, &json);
    rk_json_member_u64(&json, "Index", index);
    rk_json_member_bool(&json, "KnownLeader", node->has_leader);
    rk_json_object_end(&json);
    catalog_headers(call, node, index, response);
}

const struct api_route usage_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/operator/usage",
     .needs = NEEDS(OPERATOR, READ),
     .parameters = PARAMETERS_READ,
     .topic = SM_TOPIC_CATALOG,
     .finish_read = usage_finish},
    {.path = NULL},
};
