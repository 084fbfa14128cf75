#include "api/input.h"

#include <stdio.h>
#include <string.h>

#include "api/answer.h"
#include "api/consul_fields.h"
#include "api/duration_hints.h"
#include "api/input_hints.h"
#include "api/router.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/ascii.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"

#define ONLY_DEFAULT "is not supported: only \"default\" exists"

/* A refusal would take a running instance out of service. A proxy's own requests repeat what the cluster once accepted. */
static bool is_strict(const struct api_call *call, bool is_write)
{
    return is_write && !call->route->keeps_alive &&
           !(strncmp(call->route->path, "/v1/agent/", strlen("/v1/agent/")) == 0 &&
             http_request_header(call->request, PROXY_HEADER) != NULL &&
             http_request_header(call->request, PROXY_RELAYED_HEADER) == NULL);
}

/* Returns false if it refuses. `name` is escaped. */
static bool complain(struct api_call *call, bool refuses, const char *kind, const char *name,
                     const char *fault, struct http_response *response)
{
    char text[WARNINGS_SIZE_MAX];

    (void)snprintf(text, sizeof(text), "%s \"%.300s\" %s", kind, name, fault);
    if (refuses) {
        answer_text(response, HTTP_STATUS_BAD_REQUEST, "The ");
        rk_buf_append_text(&response->body, text);
    } else {
        warning_add(call, text);
    }
    return !refuses;
}

/* --- parameters --- */

/* Clients add their default options to every request, including writes. An option needs no warning if the response
 * satisfies it anyway. For example, `stale` only permits an old result, and `wait` only limits a blocking query. */
static const struct option {
    const char *name;
    const char *satisfied_by; /* NULL: any value. An empty value always satisfies. */
    const char *fault;        /* why a write is refused if the option is not satisfied, or NULL */
} options[] = {
    {.name = "token"},
    {.name = "pretty"},
    {.name = "stale"},
    {.name = "max_stale"},
    {.name = "cached"},
    {.name = "leader"},
    {.name = "wait"},
    {.name = "global"},
    {"index", "0", "does not guard a write, unlike cas"},
    {"ns", "default", ONLY_DEFAULT},
    {"partition", "default", ONLY_DEFAULT},
    {"peer", "default", ONLY_DEFAULT},
    {"sameness-group", "default", ONLY_DEFAULT},
    {"segment", "_all", "is not supported: there are no network segments"},
    {"separator", "", "applies only to listings"},
    {"hash", "", "applies only to blocking reads"},
    {"filter", "", NULL},
    {"near", "", NULL},
    {"node-meta", "", NULL},
    {"relay-factor", "", NULL},
    {"dc", "", NULL},
    {"consistent", "false", NULL},
    {"wan", "false", NULL},
    {"prune", "false", NULL},
    {"raw", "false", NULL}, /* scripts read and write a key with one URL */
};

static const struct option *option_find(const char *name)
{
    for (size_t i = 0; i < RK_COUNT_OF(options); i++) {
        if (strcmp(name, options[i].name) == 0) {
            return &options[i];
        }
    }
    return NULL;
}

static bool is_satisfied(const struct api_call *call, const struct option *option,
                         const char *value)
{
    const char *wanted =
        strcmp(option->name, "dc") == 0 ? call->options->datacenter : option->satisfied_by;
    const bool is_flag = wanted != NULL && strcmp(wanted, "false") == 0;

    return wanted == NULL || (*value == '\0' && !is_flag) || strcmp(value, wanted) == 0;
}

static bool is_removal(const struct api_route *route)
{
    return route->method == HTTP_DELETE || strstr(route->path, "/deregister") != NULL ||
           strstr(route->path, "/destroy/") != NULL;
}

/* Only prepared queries order their results by `near`. Nomad always sends near=_agent when it looks for its servers,
 * which its operator cannot change, and it works with any order. */
static bool warns_about_near(const char *path, const char *near)
{
    return strncmp(path, "/v1/query", strlen("/v1/query")) != 0 &&
           (strcmp(path, "/v1/catalog/service/") != 0 || strcmp(near, "_agent") != 0);
}

/* The parameters that the route declares, but that have no effect on this request. */
static parameter_set ineffective_parameters(const struct api_call *call)
{
    const struct api_parameters *given = &call->parameters;
    parameter_set set = call->route->ignored | (given->acquire == NULL ? PARAMETER(queue_ns) : 0);

    if (call->route->method != HTTP_GET) {
        return set | PARAMETER(index);
    }
    if (!given->keys) {
        set |= PARAMETER(separator) | PARAMETER(seperator);
    }
    const bool lists = given->keys || given->recurse || given->history ||
                       (call->route->parameters & PARAMETER(log_limit)) != 0;
    set |= lists ? PARAMETER(raw) : PARAMETER(limit) | PARAMETER(start_after) | PARAMETER(cursor);
    if (call->route->topic == SM_TOPIC_APP && given->pointer == NULL) {
        set |= PARAMETER(raw);
    }
    if ((call->route->parameters & PARAMETER(history)) != 0 && !given->history) {
        set |= PARAMETER(since);
    }
    if (given->near != NULL && warns_about_near(call->route->path, given->near)) {
        set |= PARAMETER(near);
    }
    return set;
}

/* Without its guard, even a renewal would do what its client wanted to prevent. */
static bool is_guard(const char *name)
{
    static const char *const guards[] = {"cas", "acquire", "release", "expect", "dry-run"};

    for (size_t i = 0; i < RK_COUNT_OF(guards); i++) {
        if (strcmp(name, guards[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool check_ignored(struct api_call *call, const struct http_field *field, bool refuses,
                          struct http_response *response)
{
    const struct option *option = option_find(field->name);

    if ((option != NULL && is_satisfied(call, option, field->value)) ||
        parameter_is_turned_off(field->name, field->value)) {
        return true;
    }
    if (refuses ? option == NULL : call->route->keeps_alive && is_guard(field->name)) {
        answer_text_begin(response, HTTP_STATUS_BAD_REQUEST);
        input_hints_explain_parameter(call->route, field->name, &response->body);
        return false;
    }
    if (refuses && strcmp(field->name, "filter") == 0 && is_removal(call->route)) {
        return complain(call, true, "parameter", "filter",
                        "does not limit a delete: name the key, prefix or object itself", response);
    }
    if (refuses && option->fault != NULL) {
        return complain(call, true, "parameter", option->name, option->fault, response);
    }
    warning_ignored_parameter(call, field->name);
    return true;
}

static bool check_value(struct api_call *call, enum api_parameter parameter,
                        const struct http_field *field, bool refuses,
                        struct http_response *response)
{
    const bool is_list = call->route->method == HTTP_GET &&
                         (parameter == API_PARAMETER_tag || parameter == API_PARAMETER_node_meta);
    const struct http_field *first = call->fields;
    const char *fault = NULL;

    while (first != field && strcmp(first->name, field->name) != 0) {
        first++;
    }
    if (first != field && !is_list && strcmp(first->value, field->value) != 0) {
        fault = "is repeated with another value, but only one can apply";
    } else if (refuses && parameter == API_PARAMETER_recurse &&
               rk_parse_flag_word(field->value) == RK_FLAG_OTHER) {
        fault = "takes true or false, and the prefix belongs in the path";
    }
    return fault == NULL || complain(call, refuses && option_find(field->name) == NULL, "parameter",
                                     field->name, fault, response);
}

/* --- headers --- */

static bool check_scope_header(struct api_call *call, const char *name, bool refuses,
                               struct http_response *response)
{
    const char *value = http_request_header(call->request, name);

    return value == NULL || *value == '\0' || strcmp(value, "default") == 0 ||
           complain(call, refuses, "header", name, refuses ? ONLY_DEFAULT : "is ignored", response);
}

/* A fast pre-check for X-Consul-Namespace and X-Consul-Partition, whose names have the same length. */
static bool may_have_scope_header(const struct http_request *request)
{
    for (uint32_t i = 0; i < request->headers_count; i++) {
        const char *name = request->headers[i].name;
        if (rk_ascii_lower((uint8_t)*name) == 'x' && strlen(name) == strlen("X-Consul-Namespace")) {
            return true;
        }
    }
    return false;
}

static bool check_head(struct api_call *call, bool is_write, struct http_response *response)
{
    const bool has_scope = may_have_scope_header(call->request);

    if (call->fields_count == 0 && !has_scope) {
        return true;
    }
    const bool refuses = is_strict(call, is_write);
    const parameter_set honored = call->parameters.given & ~ineffective_parameters(call);
    bool is_good = true;
    for (uint32_t i = 0; is_good && i < call->fields_count; i++) {
        const struct http_field *field = &call->fields[i];
        const enum api_parameter parameter = parameter_find(honored, field->name);
        is_good = parameter == API_PARAMETERS_COUNT
                      ? check_ignored(call, field, refuses, response)
                      : check_value(call, parameter, field, refuses, response);
    }
    return is_good &&
           (!has_scope || (check_scope_header(call, "X-Consul-Namespace", refuses, response) &&
                           check_scope_header(call, "X-Consul-Partition", refuses, response)));
}

/* Only the handler can tell, as for a transaction. */
static bool may_read_or_write(const struct api_route *route)
{
    return route->method != HTTP_GET && route->finish_read != NULL;
}

/* --- the body --- */

struct body_check {
    struct api_call *call;
    struct http_response *response;
    bool is_write;
    bool is_refused;
};

static bool check_field(void *context, const struct rk_json_unused *field)
{
    struct body_check *check = context;
    struct api_call *call = check->call;
    const bool refuses = is_strict(call, check->is_write);
    const bool is_scope =
        rk_json_name_is(field->name, "Namespace") || rk_json_name_is(field->name, "Partition");
    const char *fault = field->fault != NULL  ? field->fault
                        : is_scope && refuses ? ONLY_DEFAULT
                                              : NULL;

    if (fault != NULL) {
        check->is_refused = !complain(call, refuses, "field", field->path, fault, check->response);
    } else if (refuses && !field->is_tolerated && !consul_fields_define(call, field)) {
        check->is_refused = true;
        answer_text_begin(check->response, HTTP_STATUS_BAD_REQUEST);
        input_hints_explain_field(call->route, field, &check->response->body);
    } else {
        (void)complain(call, false, "field", field->path, "is ignored", NULL);
    }
    return !check->is_refused;
}

static bool check_body(struct api_call *call, const struct rk_json_usage *usage, bool is_write,
                       struct http_response *response)
{
    struct body_check check = {.call = call, .response = response, .is_write = is_write};

    if (usage->marks != NULL) {
        duration_hints_mark(call, &usage->root);
        rk_json_usage_visit(usage, check_field, &check);
        return !check.is_refused;
    }
    /* Some clients send an empty JSON value with every write. */
    if (call->route->has_raw_body || rk_json_text_is_zero(call->request->body)) {
        return true;
    }
    if (!is_strict(call, is_write) || call->route->stops_harm) {
        warning_add(call, "the request body is ignored");
        return true;
    }
    answer_text_begin(response, HTTP_STATUS_BAD_REQUEST);
    rk_buf_printf(&response->body, "%s %s takes no request body",
                  route_method_name(call->route->method), call->route->path);
    input_hints_list_parameters(call->route, &response->body);
    return false;
}

bool input_check_before(struct api_call *call, struct http_response *response)
{
    static const struct rk_json_usage unread = {.marks = NULL};
    const bool is_write = call->route->method != HTTP_GET;

    /* Some handlers that take no body act at once, such as that of a reload. */
    return may_read_or_write(call->route) || (check_head(call, is_write, response) &&
                                              (call->route->body_limit != BODY_IGNORED ||
                                               check_body(call, &unread, is_write, response)));
}

bool input_check_after(struct api_call *call, const struct rk_json_usage *usage,
                       enum api_action action, struct http_response *response)
{
    const bool is_write = action != API_READ && call->route->method != HTTP_GET;

    /* A handler that rejects a request stops parsing, so valid fields would look unused. */
    if (action == API_RESPOND && response->status != HTTP_STATUS_OK) {
        if (usage->marks != NULL) {
            duration_hints_explain(&usage->root, response);
            input_hints_explain_rejection(call->route, usage, response);
        }
        return true;
    }
    return (!may_read_or_write(call->route) || check_head(call, is_write, response)) &&
           (call->request->body.size == 0 || call->route->body_limit == BODY_IGNORED ||
            check_body(call, usage, is_write, response));
}
