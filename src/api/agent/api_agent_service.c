/* The /v1/agent routes for services. The cluster acts as the Consul agent of every calling host (host.h). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/agent/agent_address.h"
#include "api/agent/agent_check.h"
#include "api/agent/agent_proxy.h"
#include "api/agent/agent_render.h"
#include "api/agent/agent_sidecar.h"
#include "api/answer.h"
#include "api/app_access.h"
#include "api/body.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/filter_shapes.h"
#include "api/catalog/kept_maintenance.h"
#include "api/propose.h"
#include "api/read_options.h"
#include "api/request.h"
#include "api/router.h"
#include "base/equal.h"
#include "base/text/json_usage.h"

enum { HASH_TEXT_SIZE = 17 };

/* --- register --- */

static bool name_check(const struct rk_json_value *body, struct http_response *response)
{
    static const char *const names[] = {"Name", "Service"};
    struct rk_json_value values[2];

    /* A client that sends back an instance that it has read has the name in both fields. */
    rk_json_pick(body, names, 2, values);
    if (!rk_bytes_equal(values[0].text, values[1].text)) {
        rk_json_mark_invalid(&values[1],
                             "belongs to the catalog API: here, the service's name is in \"Name\"");
    }
    if (values[0].kind != RK_JSON_NULL && values[0].text.size > sizeof("\"\"") - 1) {
        return true;
    }
    answer_text(response, 400, "Missing service name");
    return false;
}

static void maintenance_warn(struct api_call *call, const struct registration *registration)
{
    struct registry_record service;

    if (registry_record_read(REGISTRY_SERVICE, rk_buf_bytes(&registration->service_record),
                             &service)) {
        kept_maintenance_warn(call, rk_buf_bytes(&registration->node),
                              rk_buf_bytes(&registration->service_id),
                              registry_text(&service, REGISTRY_SERVICE_NAME));
    }
}

static enum api_action service_register_begin(struct api_call *call, const struct node_view *node,
                                              struct http_response *response)
{
    struct registration registration;
    struct rk_json_value body;
    struct caller caller;
    enum api_action action = API_RESPOND;

    if (!host_caller_find(call, node, response, &caller) ||
        !body_read_object(call, response, &body) || !name_check(&body, response)) {
        return API_RESPOND;
    }
    registration_init(&registration, response);
    registration_set_caller(&registration, call, &caller);
    agent_machine_take(call, &caller, &registration, REGISTRY_SERVICE, &body);
    if (registration_take_service(&registration, &body, "Name") &&
        agent_address_default(call, &registration) && agent_addresses_take(&registration) &&
        agent_service_checks_take(&registration, &body) &&
        agent_maintenance_take(call, &registration)) {
        const struct rk_json_value connect = record_pick(&body, "Connect", NULL);
        const struct rk_json_value sidecar =
            record_pick(&connect, "SidecarService", "sidecar_service");
        const bool is_move = agent_proxy_move(call, &caller, &registration);
        const struct registry_registration options = {
            .has_node = true,
            .moves_host = agent_proxy_moves_host(call, &caller),
            .keeps_status = !is_move,
            .replaces_checks = call->parameters.replace_existing_checks || is_move ||
                               agent_proxy_replaces(call, &registration),
        };
        maintenance_warn(call, &registration);
        action = sidecar.kind == RK_JSON_NULL
                     ? registration_propose(call, &registration, &options)
                     : agent_sidecar_propose(call, &registration, &sidecar, &options);
    }
    registration_done(&registration);
    return action;
}

void agent_registered_finish(struct api_call *call, const struct sm_result *result,
                             struct http_response *response)
{
    if (result->accepted) {
        registration_report(call, result);
        http_response_header_u64(response, "X-Consul-Index", result->index);
    } else {
        registration_refused(result, response);
    }
}

/* --- deregister --- */

static bool id_is_legal(const struct api_call *call)
{
    return registry_name_is_legal(request_key(call));
}

static void service_register_finish(struct api_call *call, const struct sm_result *result,
                                    struct http_response *response)
{
    agent_registered_finish(call, result, response);
    if (result->accepted) {
        host_source_header(call, response);
    }
}

static enum api_action service_deregister_begin(struct api_call *call, const struct node_view *node,
                                                struct http_response *response)
{
    struct caller caller;

    if (!host_caller_find(call, node, response, &caller)) {
        return API_RESPOND;
    }
    if (!id_is_legal(call)) {
        agent_service_unknown(call, response);
        return API_RESPOND;
    }
    agent_locate(call, &caller, REGISTRY_SERVICE, request_key(call));
    struct sm_command command = {.type = SM_COMMAND_DEREGISTER,
                                 .deregister = {.kind = REGISTRY_SERVICE,
                                                .must_exist = true,
                                                .node = host_name(&caller.host),
                                                .id = request_key(call)}};
    const char *notes = call->parameters.check_notes;
    const size_t notes_size = notes != NULL ? strlen(notes) : 0;
    if (notes != NULL) {
        if (notes_size == 0 || notes_size > REGISTRY_TEXT_SIZE_MAX) {
            return answer_text(response, 400,
                               "Invalid value for ?check-notes: must have 1 to 4096 bytes");
        }
        command.type = SM_COMMAND_DEREGISTER_IF;
        command.deregister.notes =
            (struct rk_bytes){.data = (const uint8_t *)notes, .size = (uint32_t)notes_size};
    }
    return propose(call, &command, sizeof(caller.host.name) + request_key(call).size + notes_size);
}

void agent_service_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    if (result->reason == SM_SERVICE_UNKNOWN) {
        agent_service_unknown(call, response);
    } else if (result->reason == SM_STALE_INDEX) {
        answer_text(response, 409, "Not deregistered: no check of the instance has these notes");
    } else {
        agent_registered_finish(call, result, response);
    }
}

/* --- reading the host's services --- */

static bool services_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_item service;

    if (!machine_list_next(list, &service)) {
        rk_json_object_end(&base->json);
        return false;
    }
    /* A proxy must see what a token has registered, or it could not notice the removal. */
    if (!access_shows_service(list->wants.access, &service) &&
        !(list->is_for_proxy &&
          app_access_owns_instance(list->wants.access, &list->root, &service))) {
        return true;
    }
    catalog_item_begin(list);
    rk_json_name_bytes(&base->json, service.id);
    const uint64_t digest =
        list->has_digests ? agent_proxy_digest(&list->root.registry, &service) : 0;
    agent_service_render(&base->json, list->datacenter, &service, digest);
    catalog_item_end(list);
    return true;
}

static void services_finish(struct api_call *call, const struct sm_root *root,
                            const struct node_view *node, struct http_response *response,
                            bool *ret_streams)
{
    struct catalog_list *list = catalog_list_new(call, root, response, services_step);

    answer_standing_headers(response, node);
    agent_proxy_list_begin(list, call, node, REGISTRY_SERVICE, response);
    rk_json_object_begin(&list->list.json);
    answer_list_finish(&list->list, response, ret_streams);
    /* Not a warning, which clients would print: most hosts have no services. */
    if (!*ret_streams && response->body.size <= strlen("{}\n")) {
        http_response_header_static(response, "X-Raftkv-Hint",
                                    "This lists only the services of the caller's host, or of "
                                    "?node=. For those of all hosts, use /v1/catalog/services");
    }
}

static const char *hash_text(const struct registry_item *service, char text[HASH_TEXT_SIZE])
{
    (void)snprintf(text, HASH_TEXT_SIZE, "%016" PRIx64, agent_service_hash(service));
    return text;
}

static enum api_action service_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    if (call->parameters.hash != NULL) {
        read_options_watch_content(call, SM_TOPIC_CATALOG, (struct rk_bytes){.size = 0});
    }
    return host_read_begin(call, node, response);
}

/* Also narrows the watch to the instance's service, whose name is not known before this lookup. */
static bool service_is_unchanged(struct api_call *call, const struct sm_root *root,
                                 const struct node_view *node)
{
    struct registry_item service;
    char hash[HASH_TEXT_SIZE];
    struct caller caller;

    host_caller_of(call, node, &caller);
    machine_locate(&caller, root, REGISTRY_SERVICE, request_key(call));
    if (!registry_get(&root->registry, REGISTRY_SERVICE, host_name(&caller.host), request_key(call),
                      &service) ||
        !access_shows_service(call->access, &service)) {
        return false;
    }
    read_options_watch_content(call, SM_TOPIC_SERVICE,
                               registry_text(&service.record, REGISTRY_SERVICE_NAME));
    return strcmp(hash_text(&service, hash), call->parameters.hash) == 0;
}

static void service_finish(struct api_call *call, const struct sm_root *root,
                           const struct node_view *node, struct http_response *response,
                           bool *ret_streams)
{
    const struct rk_bytes id = request_key(call);
    struct registry_item service;
    struct rk_json json;
    char hash[HASH_TEXT_SIZE];
    struct caller caller;

    (void)ret_streams;
    host_caller_of(call, node, &caller);
    machine_locate(&caller, root, REGISTRY_SERVICE, request_key(call));
    answer_standing_headers(response, node);
    if (!access_may_look_up(call->access, ACL_SERVICE, id)) {
        return;
    }
    if (!registry_get(&root->registry, REGISTRY_SERVICE, host_name(&caller.host), id, &service) ||
        !access_shows_service(call->access, &service)) {
        answer_text_begin(response, 404);
        rk_buf_append_text(&response->body, "unknown service ID: ");
        rk_buf_append(&response->body, id.data, id.size);
        agent_other_host_hint(call, root, REGISTRY_SERVICE, id, ". ", &response->body);
        return;
    }
    http_response_header(response, "X-Consul-Contenthash", hash_text(&service, hash));
    answer_json_begin(call, response, &json);
    agent_service_render(&json, call->options->datacenter, &service, agent_service_hash(&service));
}

#define PARAMETERS_WRITE \
    (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty) | PARAMETER(host))

const struct api_route agent_service_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/agent/service/register",
     .needs = NEEDS_TO_WRITE(SERVICE),
     .parameters = PARAMETERS_WRITE | PARAMETER(replace_existing_checks),
     .begin = service_register_begin,
     .finish_write = service_register_finish},
    {.method = HTTP_PUT,
     .takes_get = true,
     .path = "/v1/agent/service/deregister/",
     .needs = NEEDS_TO_WRITE(SERVICE),
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service ID",
     .parameters = PARAMETERS_WRITE | PARAMETER(check_notes),
     .begin = service_deregister_begin,
     .finish_write = agent_service_finish},
    {.method = HTTP_GET,
     .path = "/v1/agent/services",
     .needs = NEEDS_FOR_EACH(SERVICE),
     .parameters = PARAMETERS_FRESHNESS | PARAMETERS_WRITE | PARAMETER(filter),
     .filter = FILTER_SHAPE_SERVICE,
     .begin = host_read_begin,
     .finish_read = services_finish},
    {.method = HTTP_GET,
     .path = "/v1/agent/service/",
     .needs = NEEDS_FOR_FOUND(SERVICE),
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service ID",
     .parameters = PARAMETERS_FRESHNESS | PARAMETERS_WRITE | PARAMETER(hash) | PARAMETER(wait_ns),
     .begin = service_begin,
     .is_unchanged = service_is_unchanged,
     .finish_read = service_finish},
    {.path = NULL},
};
