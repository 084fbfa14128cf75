/* The /v1/agent/health routes: the aggregated check status of a host's services. */
#include <string.h>

#include "api/agent/agent_check.h"
#include "api/agent/agent_render.h"
#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/host.h"
#include "api/catalog/machine.h"
#include "api/request.h"
#include "api/router.h"
#include "registry/check.h"
#include "registry/maintenance.h"

enum { IN_MAINTENANCE = REGISTRY_CRITICAL + 1 };

static const char *word_of(uint64_t state)
{
    return state == IN_MAINTENANCE ? "maintenance" : catalog_status_text(state);
}

static uint32_t http_status_of(uint64_t state)
{
    return state == REGISTRY_PASSING ? 200 : state == REGISTRY_WARNING ? 429 : 503;
}

static void check_aggregate(struct registry_item *check, const struct registry_item *service,
                            bool is_masked, struct rk_json *json, uint64_t *worst)
{
    const uint64_t state =
        registry_check_is_maintenance(check) ? IN_MAINTENANCE : catalog_check_status(check);

    *worst = state > *worst ? state : *worst;
    if (json != NULL) {
        check->create_index = 0;
        check->modify_index = 0;
        catalog_check_render(json, check, service, is_masked);
    }
}

/* Returns the worst status among the checks of the instance and its node. Renders them unless `json` is
 * NULL. */
static uint64_t checks_aggregate(const struct registry_root *root,
                                 const struct registry_item *service, struct api_access *access,
                                 struct rk_json *json)
{
    const struct rk_bytes of[] = {{.data = NULL, .size = 0}, service->id};
    uint64_t worst = REGISTRY_PASSING;
    struct registry_walk walk;
    struct registry_item check;

    for (int i = 0; i < 2; i++) {
        registry_walk_checks(&walk, root, service->node, of[i]);
        while (registry_walk_next(&walk, &check)) {
            if (!registry_check_is_of_host(&check)) {
                check_aggregate(
                    &check, i == 0 ? NULL : service, access_masks_check(access, root, &check),
                    i > 0 || access_shows(access, ACL_NODE, check.node) ? json : NULL, &worst);
            }
        }
    }
    if (registry_maintenance_of(root, service, &check)) {
        check_aggregate(&check, service, false, json, &worst);
    }
    return worst;
}

static void aggregated_render(struct api_access *access, const char *datacenter,
                              const struct sm_root *root, const struct registry_item *service,
                              struct rk_json *json)
{
    rk_json_object_begin(json);
    rk_json_member_text(json, "AggregatedStatus",
                        word_of(checks_aggregate(&root->registry, service, NULL, NULL)));
    rk_json_name(json, "Service");
    agent_service_render(json, datacenter, service, 0);
    rk_json_member_array_begin(json, "Checks");
    (void)checks_aggregate(&root->registry, service, access, json);
    rk_json_array_end(json);
    rk_json_object_end(json);
}

static bool aggregated_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_item service;

    if (!machine_list_next(list, &service)) {
        rk_json_array_end(&base->json);
        return false;
    }
    aggregated_render(list->wants.access, list->datacenter, &list->root, &service, &base->json);
    return true;
}

static bool wants_text(const struct api_call *call)
{
    const char *accept = http_request_header(call->request, "Accept");

    return (call->parameters.format != NULL && strcmp(call->parameters.format, "text") == 0) ||
           (accept != NULL && strcmp(accept, "text/plain") == 0);
}

/* Sets the status. Returns true if the client asked for plain text, in which case the response is
 * complete. */
static bool word_say(const struct api_call *call, uint64_t state, uint32_t status,
                     struct http_response *response)
{
    http_response_header_static(response, "X-Consul-Reason", word_of(state));
    if (wants_text(call)) {
        answer_text(response, status, word_of(state));
        return true;
    }
    response->status = status;
    return false;
}

/* Programs parse the body of this 404, so the hint goes into a header. */
static void hint_add(const struct api_call *call, const struct sm_root *root,
                     struct http_response *response)
{
    struct rk_buf hint;

    rk_buf_init(&hint, RK_TARGET_SIZE_MAX);
    agent_other_host_hint(call, root, REGISTRY_SERVICE, request_key(call), "", &hint);
    if (hint.size > 0) {
        http_response_header_long(response, "X-Raftkv-Hint", &hint);
    }
    rk_buf_done(&hint);
}

static void health_id_finish(struct api_call *call, const struct sm_root *root,
                             const struct node_view *node, struct http_response *response,
                             bool *ret_streams)
{
    struct registry_item service;
    struct rk_json json;
    struct caller caller;

    (void)ret_streams;
    host_caller_of(call, node, &caller);
    machine_locate(&caller, root, REGISTRY_SERVICE, request_key(call));
    answer_standing_headers(response, node);
    if (!access_may_look_up(call->access, ACL_SERVICE, request_key(call))) {
        return;
    }
    access_note_name(call->access, ACL_NODE, host_name(&caller.host));
    if (registry_get(&root->registry, REGISTRY_SERVICE, host_name(&caller.host), request_key(call),
                     &service) &&
        access_shows_service(call->access, &service)) {
        const uint64_t state = checks_aggregate(&root->registry, &service, NULL, NULL);
        if (!word_say(call, state, http_status_of(state), response)) {
            answer_json_begin(call, response, &json);
            aggregated_render(call->access, call->options->datacenter, root, &service, &json);
        }
        return;
    }
    hint_add(call, root, response);
    if (!word_say(call, REGISTRY_CRITICAL, 404, response)) {
        answer_json_begin(call, response, &json);
        rk_json_object_begin(&json);
        rk_json_member_text(&json, "AggregatedStatus", "critical");
        rk_json_name(&json, "Service");
        rk_json_null(&json);
        rk_json_name(&json, "Checks");
        rk_json_null(&json);
        rk_json_object_end(&json);
    }
}

/* Lists the host's instances of the service. The worst instance determines the overall status. */
static void health_name_finish(struct api_call *call, const struct sm_root *root,
                               const struct node_view *node, struct http_response *response,
                               bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, aggregated_step);
    struct registry_walk walk;
    struct registry_item service;
    struct caller caller;
    struct host other_host;
    uint64_t worst = 0;

    host_caller_of(call, node, &caller);
    answer_standing_headers(response, node);
    access_note_name(call->access, ACL_NODE, host_name(&caller.host));
    registry_walk_on_node(&walk, &root->registry, request_key(call), host_name(&caller.host));
    list->walk = walk;
    list->has_other_walk = machine_other_host(&caller, root, &other_host);
    if (list->has_other_walk) {
        registry_walk_on_node(&list->other_walk, &root->registry, request_key(call),
                              host_name(&other_host));
    }
    struct registry_walk other = list->other_walk;
    while (registry_walk_next(&walk, &service) ||
           (list->has_other_walk && registry_walk_next(&other, &service))) {
        const uint64_t state = checks_aggregate(&root->registry, &service, NULL, NULL);
        worst = state > worst ? state : worst;
    }
    const bool is_known = worst > 0;
    rk_json_array_begin(&list->list.json);
    if (word_say(call, is_known ? worst : REGISTRY_CRITICAL, is_known ? http_status_of(worst) : 404,
                 response)) {
        list->list.stream.close(&list->list.stream);
        return;
    }
    answer_list_finish(&list->list, response, ret_streams);
}

#define PARAMETERS_HEALTH                                                                 \
    (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETERS_FRESHNESS | PARAMETER(pretty) | \
     PARAMETER(host) | PARAMETER(format))

const struct api_route agent_health_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/agent/health/service/id/",
     .needs = NEEDS_FOR_FOUND(SERVICE),
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing serviceID",
     .parameters = PARAMETERS_HEALTH,
     .begin = host_read_begin,
     .finish_read = health_id_finish},
    {.method = HTTP_GET,
     .path = "/v1/agent/health/service/name/",
     .needs = NEEDS_TO_READ(SERVICE),
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service Name",
     .parameters = PARAMETERS_HEALTH,
     .begin = host_read_begin,
     .finish_read = health_name_finish},
    {.path = NULL},
};
