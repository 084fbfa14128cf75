/* The /v1/agent routes for health checks. */
#include <string.h>

#include "api/agent/agent_check.h"
#include "api/agent/agent_local.h"
#include "api/agent/agent_proxy.h"
#include "api/answer.h"
#include "api/app_access.h"
#include "api/body.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/filter_shapes.h"
#include "api/catalog/sequence_header.h"
#include "api/idempotency_key.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/router.h"
#include "api/warning.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/net/local_proxy.h"
#include "base/utf8.h"
#include "registry/check.h"

enum { NAME_SIZE_MAX = 1024 };

/* Parses a status name. Returns 0 if it is invalid. */
static uint32_t status_of(struct rk_bytes word)
{
    for (uint32_t status = REGISTRY_PASSING; status <= REGISTRY_CRITICAL; status++) {
        if (rk_bytes_equal_text(word, catalog_status_text(status))) {
            return status;
        }
    }
    return 0;
}

/* --- register --- */

static bool head_check(const struct rk_json_value *body, struct http_response *response)
{
    const struct rk_json_value name = record_pick(body, "Name", NULL);
    const struct rk_json_value status = record_pick(body, "Status", NULL);
    struct rk_buf word;

    if (name.kind == RK_JSON_NULL || name.text.size <= sizeof("\"\"") - 1) {
        answer_text(response, 400, "Missing check name");
        return false;
    }
    rk_buf_init(&word, NAME_SIZE_MAX);
    bool is_good = record_text_take(&status, "Status", &word, response);
    if (is_good && word.size > 0 && status_of(rk_buf_bytes(&word)) == 0) {
        answer_text(response, 400, "Bad check status");
        is_good = false;
    }
    rk_buf_done(&word);
    return is_good;
}

static enum api_action check_register_begin(struct api_call *call, const struct node_view *node,
                                            struct http_response *response)
{
    struct registry_registration options = {.has_node = true};
    struct registration registration;
    struct rk_json_value body;
    struct caller caller;
    enum api_action action = API_RESPOND;

    if (!host_caller_find(call, node, response, &caller) ||
        !body_read_object(call, response, &body) || !head_check(&body, response)) {
        return API_RESPOND;
    }
    const struct registration_check with = {.definition = &body};
    registration_init(&registration, response);
    registration_set_caller(&registration, call, &caller);
    registration.is_local = agent_local_is(call, PROXY_LOCAL_ON);
    agent_machine_take(call, &caller, &registration, REGISTRY_CHECK, &body);
    if (agent_check_take(&registration, &body, &with)) {
        options.keeps_status = !agent_proxy_move(call, &caller, &registration);
        const bool is_claim =
            http_request_header(call->request, PROXY_CLAIM_HEADER) != NULL &&
            rk_bytes_equal_text(rk_buf_bytes(&registration.check_id), PROXY_CHECK);
        action = is_claim ? agent_proxy_claim(call, &registration)
                          : registration_propose(call, &registration, &options);
    }
    registration_done(&registration);
    return action;
}

static void check_register_finish(struct api_call *call, const struct sm_result *result,
                                  struct http_response *response)
{
    if (result->accepted) {
        http_response_header_u64(response, "X-Consul-Index", result->index);
        return;
    }
    if (result->reason != SM_SERVICE_UNKNOWN) {
        registration_refused(result, response);
        return;
    }
    answer_text_begin(response, 404);
    /* A NUL and the check ID follow the service ID. */
    rk_buf_printf(&response->body, "ServiceID \"%.*s\" does not exist", (int)result->body.size,
                  (const char *)result->body.data);
    rk_buf_append_text(&response->body, call->prepared_body.size > 0 ? "." : "");
    rk_buf_append(&response->body, call->prepared_body.data, call->prepared_body.size);
}

/* --- operations on an existing check --- */

static bool id_check(const struct api_call *call, struct http_response *response)
{
    /* The cluster manages serfHealth, so the agent API does not expose it. */
    if (registry_id_is_legal(REGISTRY_CHECK, request_key(call)) &&
        rk_bytes_compare(request_key(call), REGISTRY_BYTES(REGISTRY_HOST_CHECK)) != 0) {
        return true;
    }
    agent_check_unknown(call, response);
    return false;
}

static enum api_action check_deregister_begin(struct api_call *call, const struct node_view *node,
                                              struct http_response *response)
{
    struct caller caller;

    if (!host_caller_find(call, node, response, &caller) || !id_check(call, response)) {
        return API_RESPOND;
    }
    agent_locate(call, &caller, REGISTRY_CHECK, request_key(call));
    const struct sm_command command = {.type = SM_COMMAND_DEREGISTER,
                                       .deregister = {.kind = REGISTRY_CHECK,
                                                      .must_exist = true,
                                                      .node = host_name(&caller.host),
                                                      .id = request_key(call)}};
    return propose(call, &command, sizeof(caller.host.name) + request_key(call).size);
}

static enum api_action set_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response, enum registry_status status,
                                 struct rk_bytes output)
{
    struct caller caller;
    uint64_t sequence = 0;

    if (!host_caller_find(call, node, response, &caller) || !id_check(call, response) ||
        !sequence_header_parse(call, response, &sequence)) {
        return API_RESPOND;
    }
    output.size = rk_utf8_prefix_size(output.data, output.size, REGISTRY_TEXT_SIZE_MAX);
    /* A key would cost a log entry. But a proxy's abandoned copy must not undo a later update. */
    if (!proxy_key_may_have_copy(call, node)) {
        call->token = NULL;
    }
    agent_locate(call, &caller, REGISTRY_CHECK, request_key(call));
    const struct sm_command command = {.type = SM_COMMAND_CHECK_SET,
                                       .check = {.status = status,
                                                 .node = host_name(&caller.host),
                                                 .id = request_key(call),
                                                 .output = output,
                                                 .sequence = sequence}};
    const size_t size =
        sizeof(caller.host.name) + request_key(call).size + output.size + sizeof(sequence);
    return rk_bytes_equal_text(request_key(call), PROXY_CHECK)
               ? agent_local_renew(call, &caller, &command, size)
               : propose(call, &command, size);
}

static enum api_action note_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response, enum registry_status status)
{
    const char *note = call->parameters.note != NULL ? call->parameters.note : "";

    return set_begin(call, node, response, status, rk_bytes_of(note));
}

static enum api_action pass_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    return note_begin(call, node, response, REGISTRY_PASSING);
}

static enum api_action warn_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    return note_begin(call, node, response, REGISTRY_WARNING);
}

static enum api_action fail_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    return note_begin(call, node, response, REGISTRY_CRITICAL);
}

static enum api_action update_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct rk_json_value body;
    struct rk_buf word;
    struct rk_buf output;
    enum api_action action = API_RESPOND;

    if (agent_local_is(call, PROXY_LOCAL_REPORT)) {
        return agent_local_report(call, node, response);
    }
    if (!body_read_object(call, response, &body)) {
        return API_RESPOND;
    }
    const struct rk_json_value status = record_pick(&body, "Status", NULL);
    const struct rk_json_value text = record_pick(&body, "Output", NULL);
    rk_buf_init(&word, NAME_SIZE_MAX);
    rk_buf_init(&output, BODY_OBJECT_SIZE_MAX);
    if (record_text_take(&status, "Status", &word, response) &&
        record_text_take(&text, "Output", &output, response)) {
        const uint32_t known = status_of(rk_buf_bytes(&word));
        if (known != 0) {
            action =
                set_begin(call, node, response, (enum registry_status)known, rk_buf_bytes(&output));
        } else {
            answer_text_begin(response, 400);
            rk_buf_append_text(&response->body, "Invalid check status: '");
            rk_buf_append(&response->body, word.data, word.size);
            rk_buf_append_text(&response->body, "'");
        }
    }
    rk_buf_done(&word);
    rk_buf_done(&output);
    return action;
}

static void known_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    const struct rk_bytes id = request_key(call);

    if (result->accepted) {
        http_response_header_u64(response, "X-Consul-Index", result->index);
    } else if (result->reason == SM_CHECK_UNKNOWN) {
        agent_check_unknown(call, response);
        /* Consul's clients match the body, so it gets no advice that applies to every such request. */
        if (memchr(id.data, ':', id.size) == NULL) {
            warning_add(call,
                        "the default ID of a service's check is \"service:\" and the service's ID");
        }
    } else {
        RK_ASSERT(result->reason == SM_CHECK_HAS_NO_TTL);
        answer_text_begin(response, 500);
        rk_buf_printf(&response->body, "CheckID \"%.*s\" does not have associated TTL",
                      (int)id.size, (const char *)id.data);
    }
}

static void set_finish(struct api_call *call, const struct sm_result *result,
                       struct http_response *response)
{
    if (!sequence_header_finish(result, response)) {
        return;
    }
    known_finish(call, result, response);
    if (result->accepted) {
        host_source_header(call, response);
    }
}

/* --- listing the host's checks --- */

/* The agent API reports the indexes as 0; only the catalog API has them. */
static void check_render(const struct catalog_list *list, struct rk_json *json,
                         struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item service;

    check->create_index = 0;
    check->modify_index = 0;
    if (list->is_for_proxy && registry_check_is_maintenance(check)) {
        check->record.fields[REGISTRY_CHECK_TIMEOUT] = check->record.fields[REGISTRY_CHECK_LASTS];
    }
    const bool has_service =
        registry_get(&list->root.registry, REGISTRY_SERVICE, check->node, id, &service);
    catalog_check_render(json, check, has_service ? &service : NULL,
                         access_masks_check(list->wants.access, &list->root.registry, check));
}

static bool checks_step(struct answer_list *base)
{
    struct catalog_list *list = (struct catalog_list *)base;
    struct registry_item check;

    if (!machine_list_next(list, &check)) {
        rk_json_object_end(&base->json);
        return false;
    }
    if (registry_check_is_of_host(&check)) {
        return true; /* the agent API does not expose serfHealth */
    }
    if (!access_shows_check(list->wants.access, &list->root, &check) &&
        !app_access_owns_check(list->wants.access, &list->root, &check)) {
        return true;
    }
    catalog_item_begin(list);
    rk_json_name_bytes(&base->json, check.id);
    check_render(list, &base->json, &check);
    catalog_item_end(list);
    return true;
}

static void checks_finish(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams)
{
    if (agent_local_is(call, PROXY_LOCAL_LIST)) {
        agent_local_list(call, root, node, response);
        return;
    }
    struct catalog_list *list = catalog_list_new(call, root, response, checks_step);
    answer_standing_headers(response, node);
    host_source_header(call, response);
    agent_proxy_list_begin(list, call, node, REGISTRY_CHECK, response);
    rk_json_object_begin(&list->list.json);
    answer_list_finish(&list->list, response, ret_streams);
}

#define PARAMETERS_WRITE \
    (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty) | PARAMETER(host))
#define CHECK_ROUTE(path_, takes_get_, keeps_alive_, parameters_, begin_, finish_) \
    {.method = HTTP_PUT,                                                           \
     .takes_get = (takes_get_),                                                    \
     .path = (path_),                                                              \
     .needs = NEEDS_TO_WRITE(SERVICE),                                             \
     .rest = "check",                                                              \
     .rest_is_name = true,                                                         \
     .rest_missing = "Missing check ID",                                           \
     .parameters = PARAMETERS_WRITE | (parameters_),                               \
     .keeps_alive = (keeps_alive_),                                                \
     .begin = (begin_),                                                            \
     .finish_write = (finish_)}

const struct api_route agent_check_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/agent/check/register",
     .needs = NEEDS_TO_WRITE(SERVICE),
     .parameters = PARAMETERS_WRITE,
     .begin = check_register_begin,
     .finish_write = check_register_finish},
    CHECK_ROUTE("/v1/agent/check/deregister/", true, false, 0, check_deregister_begin,
                known_finish),
    CHECK_ROUTE("/v1/agent/check/pass/", true, true, PARAMETER(note), pass_begin, set_finish),
    CHECK_ROUTE("/v1/agent/check/warn/", true, true, PARAMETER(note), warn_begin, set_finish),
    CHECK_ROUTE("/v1/agent/check/fail/", true, true, PARAMETER(note), fail_begin, set_finish),
    CHECK_ROUTE("/v1/agent/check/update/", false, true, 0, update_begin, set_finish),
    {.method = HTTP_GET,
     .path = "/v1/agent/checks",
     .needs = NEEDS_FOR_EACH_AND(SERVICE, NODE),
     .parameters = PARAMETERS_FRESHNESS | PARAMETERS_WRITE | PARAMETER(filter),
     .filter = FILTER_SHAPE_CHECK,
     .begin = host_read_begin,
     .finish_read = checks_finish},
    {.path = NULL},
};
