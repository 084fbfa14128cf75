/* The maintenance routes. Maintenance adds a critical check to an instance, a host or all instances of a
 * service. */
#include <string.h>

#include "api/agent/agent_check.h"
#include "api/answer.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/router.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/heap.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"
#include "base/utf8.h"
#include "registry/check.h"

#define DEFAULT_REASON(of)                     \
    "Maintenance mode is enabled for this " of \
    ", but no reason was provided. This is a default message."
#define OF_SERVICE .name = "Service Maintenance Mode", .default_reason = DEFAULT_REASON("service")

/* The reason serves as the message of a request that has none. */
static void message_default(struct api_call *call)
{
    const struct rk_bytes reason = rk_bytes_of(call->parameters.reason);

    if (call->message.size == 0) {
        rk_buf_append(&call->message, reason.data,
                      rk_utf8_prefix_size(reason.data, reason.size, SM_AUTHOR_MESSAGE_SIZE_MAX));
    }
}

/* Parses ?enable like Go's strconv.ParseBool. Returns false with an error response if it is invalid. */
static bool enable_take(struct api_call *call, struct http_response *response, bool *ret)
{
    static const char *const words[] = {"1", "t", "T", "true",  "TRUE",  "True",
                                        "0", "f", "F", "false", "FALSE", "False"};
    enum { WORDS_COUNT = RK_COUNT_OF(words) };
    const char *given = call->parameters.enable;
    uint32_t at = 0;

    if (given == NULL || *given == '\0') {
        answer_text(response, 400, "Missing value for enable");
        return false;
    }
    while (at < WORDS_COUNT && strcmp(given, words[at]) != 0) {
        at++;
    }
    if (at == WORDS_COUNT) {
        answer_text_begin(response, 400);
        rk_buf_append_text(&response->body, "Invalid value for enable: ");
        answer_append_quoted(&response->body, given);
        return false;
    }
    *ret = at < WORDS_COUNT / 2;
    message_default(call);
    return true;
}

struct maintenance {
    struct rk_bytes service; /* empty for host maintenance */
    struct rk_buf check_id;
    const char *name;
    const char *default_reason;
};

/* The state machine knows only the rule for the name, so the rule for the address is judged here, on an up-to-date root. */
static bool skips_guard(struct api_call *call, const struct host *host,
                        const struct maintenance *maintenance)
{
    return maintenance->service.size == 0 &&
           (machine_is_allowed_by_address(call, host) ||
            machine_is_allowed_from_address(call, host)) &&
           !api_waits_for_refresh(call);
}

static enum api_action maintenance_end(struct api_call *call, const struct host *host,
                                       const struct maintenance *maintenance)
{
    const struct sm_command command = {.type = SM_COMMAND_DEREGISTER,
                                       .deregister = {.kind = REGISTRY_CHECK,
                                                      .node = host_name(host),
                                                      .id = rk_buf_bytes(&maintenance->check_id),
                                                      .service = maintenance->service}};
    const size_t size = sizeof(host->name) + maintenance->check_id.size + maintenance->service.size;

    return skips_guard(call, host, maintenance) ? propose_unguarded(call, &command, size)
                                                : propose(call, &command, size);
}

/* Encodes the maintenance check. Returns false with an error response on failure. */
static bool check_write(const struct api_call *call, const struct maintenance *maintenance,
                        struct rk_buf *record, struct http_response *response)
{
    const char *given = call->parameters.reason;
    const char *reason = given != NULL && *given != '\0' ? given : maintenance->default_reason;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = record};

    return (registry_put_text(&writer, REGISTRY_CHECK_NAME, rk_bytes_of(maintenance->name)) &&
            registry_put_text(&writer, REGISTRY_CHECK_NOTES, rk_bytes_of(reason)) &&
            registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, maintenance->service) &&
            registry_put_number(&writer, REGISTRY_CHECK_LASTS,
                                (uint64_t)call->parameters.for_ns)) ||
           record_fault(response, "reason", "is too long");
}

static enum api_action maintenance_start(struct api_call *call, const struct host *host,
                                         const struct maintenance *maintenance,
                                         struct http_response *response)
{
    const struct registry_registration options = {.has_node = true,
                                                  .adds_only = call->parameters.for_ns == 0};
    struct registration registration;
    struct rk_buf record;
    enum api_action action = API_RESPOND;

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registration_init(&registration, response);
    registration.is_kept = call->parameters.keep;
    agent_host_take(&registration, host);
    if (check_write(call, maintenance, &record, response)) {
        registry_check_put(&registration.checks, rk_buf_bytes(&maintenance->check_id),
                           rk_buf_bytes(&record));
        const struct sm_command command = registration_command(&registration, &options);
        action = skips_guard(call, host, maintenance)
                     ? propose_unguarded(call, &command, sizeof(*host) + registration.checks.size)
                     : registration_propose(call, &registration, &options);
    }
    registration_done(&registration);
    rk_buf_done(&record);
    return action;
}

/* One command changes one host. A proxy repeats the request for the other, and any other caller is told to. */
static void other_host_note(struct api_call *call, const struct caller *caller)
{
    struct host other;

    if (machine_other_host(caller, call->root, &other) &&
        strcmp(other.name, caller->host.name) != 0) {
        call->memo = rk_heap_text(other.name);
    }
    if (call->memo != NULL && caller->proxy_name == NULL) {
        warning_add(call, "the machine has a second host: repeat the request for the one "
                          "in " PROXY_OTHER_HOST_HEADER);
    }
}

static void node_maintenance_finish(struct api_call *call, const struct sm_result *result,
                                    struct http_response *response)
{
    agent_registered_finish(call, result, response);
    if (result->accepted && call->memo != NULL) {
        http_response_header(response, PROXY_OTHER_HOST_HEADER, call->memo);
    }
}

static enum api_action maintenance_begin(struct api_call *call, const struct node_view *node,
                                         const struct maintenance *maintenance,
                                         struct http_response *response)
{
    struct caller caller;
    bool is_on = false;

    if (!host_caller_find(call, node, response, &caller) || !enable_take(call, response, &is_on)) {
        return API_RESPOND;
    }
    agent_locate(call, &caller, REGISTRY_SERVICE, maintenance->service);
    if (maintenance->service.size == 0) {
        other_host_note(call, &caller);
    }
    return is_on ? maintenance_start(call, &caller.host, maintenance, response)
                 : maintenance_end(call, &caller.host, maintenance);
}

static void service_check_id_init(struct maintenance *maintenance)
{
    rk_buf_init(&maintenance->check_id, REGISTRY_CHECK_ID_SIZE_MAX);
    rk_buf_append_text(&maintenance->check_id, REGISTRY_SERVICE_MAINTENANCE ":");
    rk_buf_append(&maintenance->check_id, maintenance->service.data, maintenance->service.size);
}

static enum api_action service_maintenance_begin(struct api_call *call,
                                                 const struct node_view *node,
                                                 struct http_response *response)
{
    struct maintenance maintenance = {
        .service = request_key(call),
        OF_SERVICE,
    };

    if (!registry_name_is_legal(request_key(call))) {
        agent_service_unknown(call, response);
        return API_RESPOND;
    }
    service_check_id_init(&maintenance);
    const enum api_action action = maintenance_begin(call, node, &maintenance, response);
    rk_buf_done(&maintenance.check_id);
    return action;
}

bool agent_maintenance_take(const struct api_call *call, struct registration *registration)
{
    const char *header = http_request_header(call->request, PROXY_MAINTENANCE_HEADER);
    struct maintenance maintenance = {.service = rk_buf_bytes(&registration->service_id),
                                      OF_SERVICE};
    struct rk_buf reason;
    struct rk_buf record;

    if (header == NULL) {
        return true;
    }
    rk_buf_init(&reason, REGISTRY_TEXT_SIZE_MAX + 1);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    const bool is_decoded = rk_percent_decode(rk_bytes_of(header), false, &reason) == RK_OK;
    rk_buf_append_byte(&reason, '\0');
    if (is_decoded && reason.size > 1 && !reason.overflowed) {
        maintenance.default_reason = (const char *)reason.data;
    }
    service_check_id_init(&maintenance);
    const bool is_written = check_write(call, &maintenance, &record, registration->response);
    registry_check_put(&registration->checks, rk_buf_bytes(&maintenance.check_id),
                       rk_buf_bytes(&record));
    rk_buf_done(&maintenance.check_id);
    rk_buf_done(&record);
    rk_buf_done(&reason);
    return is_written;
}

static enum api_action node_maintenance_begin(struct api_call *call, const struct node_view *node,
                                              struct http_response *response)
{
    struct maintenance maintenance = {
        .name = "Node Maintenance Mode",
        .default_reason = DEFAULT_REASON("node"),
    };

    rk_buf_init(&maintenance.check_id, REGISTRY_CHECK_ID_SIZE_MAX);
    rk_buf_append_text(&maintenance.check_id, REGISTRY_NODE_MAINTENANCE);
    const enum api_action action = maintenance_begin(call, node, &maintenance, response);
    rk_buf_done(&maintenance.check_id);
    return action;
}

/* --- maintenance of a whole service --- */

static enum api_action name_unknown(const struct api_call *call, struct http_response *response)
{
    answer_text_begin(response, 404);
    rk_buf_printf(&response->body, "No instance of service \"%.*s\" is registered",
                  (int)request_key(call).size, (const char *)request_key(call).data);
    return API_RESPOND;
}

static enum api_action catalog_maintenance_begin(struct api_call *call,
                                                 const struct node_view *node,
                                                 struct http_response *response)
{
    const struct maintenance maintenance = {OF_SERVICE};
    struct sm_command command = {.type = SM_COMMAND_MAINTENANCE};
    enum api_action action = API_RESPOND;
    struct rk_buf record;
    bool is_on = false;

    (void)node;
    if (!registry_name_is_legal(request_key(call))) {
        return name_unknown(call, response);
    }
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    if (enable_take(call, response, &is_on) &&
        (!is_on || check_write(call, &maintenance, &record, response))) {
        command.maintenance.service = request_key(call);
        command.maintenance.record = rk_buf_bytes(&record);
        action = propose(call, &command, request_key(call).size + record.size);
    }
    rk_buf_done(&record);
    return action;
}

static void catalog_maintenance_finish(struct api_call *call, const struct sm_result *result,
                                       struct http_response *response)
{
    if (result->reason == SM_SERVICE_UNKNOWN) {
        (void)name_unknown(call, response);
    } else {
        agent_registered_finish(call, result, response);
    }
}

#define PARAMETERS_MAINTENANCE                                                         \
    (PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty) | PARAMETER(for_ns) | \
     PARAMETER(enable) | PARAMETER(reason))

const struct api_route agent_maintenance_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/agent/service/maintenance/",
     .takes_message = true,
     .needs = NEEDS_TO_WRITE(SERVICE),
     .body_limit = BODY_IGNORED,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service ID",
     .parameters = PARAMETERS_MAINTENANCE | PARAMETER(host) | PARAMETER(keep),
     .begin = service_maintenance_begin,
     .finish_write = agent_service_finish},
    {.method = HTTP_PUT,
     .path = "/v1/agent/maintenance",
     .takes_message = true,
     .needs = NEEDS_TO_WRITE(NODE),
     .body_limit = BODY_IGNORED,
     .parameters = PARAMETERS_MAINTENANCE | PARAMETER(host),
     .begin = node_maintenance_begin,
     .finish_write = node_maintenance_finish},
    {.method = HTTP_PUT,
     .path = "/v1/catalog/maintenance/",
     .takes_message = true,
     .needs = NEEDS_TO_WRITE(SERVICE),
     .body_limit = BODY_IGNORED,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_MAINTENANCE,
     .begin = catalog_maintenance_begin,
     .finish_write = catalog_maintenance_finish},
    {.path = NULL},
};
