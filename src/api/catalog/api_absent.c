/* Consul's service mesh listings. RaftKV has no service mesh, so they are always empty. */
#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/filter_shapes.h"
#include "api/request.h"
#include "api/router.h"

static void nothing_finish(struct api_call *call, const struct sm_root *root,
                           const struct node_view *node, struct http_response *response,
                           bool *ret_streams)
{
    struct rk_json json;
    bool is_absent = false;

    (void)ret_streams;
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    rk_json_array_end(&json);
    catalog_headers(call, node, sm_service_index(root, request_key(call), &is_absent), response);
}

const struct api_route absent_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/health/connect/",
     .needs = NEEDS_ANY_TOKEN,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(tag) | PARAMETER(passing) | PARAMETER(near) |
                   PARAMETER(node_meta) | PARAMETER(filter),
     .filter = FILTER_SHAPE_HEALTH,
     .topic = SM_TOPIC_SERVICE,
     .finish_read = nothing_finish},
    {.method = HTTP_GET,
     .path = "/v1/health/ingress/",
     .needs = NEEDS_ANY_TOKEN,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(tag) | PARAMETER(passing) | PARAMETER(near) |
                   PARAMETER(node_meta) | PARAMETER(filter),
     .filter = FILTER_SHAPE_HEALTH,
     .topic = SM_TOPIC_SERVICE,
     .finish_read = nothing_finish},
    {.method = HTTP_GET,
     .path = "/v1/catalog/connect/",
     .needs = NEEDS_ANY_TOKEN,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(tag) | PARAMETER(near) | PARAMETER(node_meta) |
                   PARAMETER(filter),
     .filter = FILTER_SHAPE_INSTANCE,
     .topic = SM_TOPIC_SERVICE,
     .finish_read = nothing_finish},
    {.method = HTTP_GET,
     .path = "/v1/catalog/gateway-services/",
     .needs = NEEDS_ANY_TOKEN,
     .rest = "gateway",
     .rest_is_name = true,
     .rest_missing = "Missing gateway name",
     .parameters = PARAMETERS_CATALOG | PARAMETER(tag) | PARAMETER(near) | PARAMETER(node_meta) |
                   PARAMETER(filter),
     .filter = FILTER_SHAPE_INSTANCE,
     .topic = SM_TOPIC_SERVICE,
     .finish_read = nothing_finish},
    {.path = NULL},
};
