#include "api/warning.h"

#include <stdio.h>
#include <string.h>

#include "api/duration_hints.h"
#include "api/request.h"
#include "api/router.h"
#include "base/array.h"
#include "base/ascii.h"

static const char separator[] = "; ";
static const char omitted[] = "more warnings are omitted";

static bool has_warning(const struct api_call *call, const char *text)
{
    return call->warnings.size > 0 && strstr((const char *)call->warnings.data, text) != NULL;
}

void warning_add(struct api_call *call, const char *text)
{
    struct rk_buf *warnings = &call->warnings;
    const size_t reserved = 2 * strlen(separator) + sizeof(omitted);

    if (has_warning(call, text) || has_warning(call, omitted)) {
        return;
    }
    const bool fits = warnings->size + strlen(text) + reserved <= WARNINGS_SIZE_MAX;
    if (warnings->size > 0) {
        warnings->size--; /* the NUL */
        rk_buf_append_text(warnings, separator);
    }
    rk_buf_append_text(warnings, fits ? text : omitted);
    rk_buf_append_byte(warnings, '\0');
}

static void add_ignored(struct api_call *call, const char *kind, const char *escaped_name)
{
    char text[WARNINGS_SIZE_MAX];

    (void)snprintf(text, sizeof(text), "%s \"%.300s\" is ignored", kind, escaped_name);
    warning_add(call, text);
}

/* --- parameters --- */

void warning_ignored_parameter(struct api_call *call, const char *name)
{
    struct rk_buf escaped;

    rk_buf_init(&escaped, WARNINGS_SIZE_MAX);
    rk_json_append_name(rk_bytes_of(name), &escaped);
    rk_buf_append_byte(&escaped, '\0');
    add_ignored(call, "parameter", (const char *)escaped.data);
    rk_buf_done(&escaped);
}

static bool is_default(const char *value)
{
    return *value == '\0' || strcmp(value, "default") == 0;
}

/* Clients add their default options to every request. Such an option needs no warning if the response satisfies it
 * anyway. For example, `stale` only permits an old result, and `wait` only limits the time of a blocking query. */
static bool is_satisfied(const struct api_call *call, const struct http_field *field)
{
    static const struct {
        const char *name;
        const char *value; /* NULL: any. An empty value always satisfies. */
    } options[] = {
        {"token", NULL},
        {"pretty", NULL},
        {"stale", NULL},
        {"max_stale", NULL},
        {"cached", NULL},
        {"leader", NULL},
        {"wait", NULL},
        {"global", NULL},
        {"index", "0"},
        {"ns", "default"},
        {"partition", "default"},
        {"peer", "default"},
        {"sameness-group", "default"},
        {"segment", "_all"},
        {"filter", ""},
        {"near", ""},
        {"hash", ""},
        {"separator", ""},
        {"dc", ""},
    };

    for (size_t i = 0; i < RK_COUNT_OF(options); i++) {
        if (strcmp(field->name, options[i].name) == 0 &&
            (options[i].value == NULL || *field->value == '\0' ||
             strcmp(field->value, options[i].value) == 0)) {
            return true;
        }
    }
    return strcmp(field->name, "dc") == 0 && strcmp(field->value, call->options->datacenter) == 0;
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
    parameter_set set = call->route->ignored;

    if (call->route->method != HTTP_GET) {
        set |= PARAMETER(index);
    }
    if (!given->keys) {
        set |= PARAMETER(separator) | PARAMETER(seperator);
    }
    const bool lists = given->keys || given->recurse || given->history;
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

static void add_about(struct api_call *call, enum api_parameter parameter, const char *what)
{
    char text[WARNINGS_SIZE_MAX];

    (void)snprintf(text, sizeof(text), "parameter \"%s\" %s", parameter_name(parameter), what);
    warning_add(call, text);
}

/* A misspelled `false` extends a delete, an erasure or a revert to the whole prefix. */
static bool recurse_is_doubtful(const struct api_call *call, const char *value)
{
    return (call->route->method != HTTP_GET || call->parameters.to != NULL) &&
           parameter_flag_word(value) != FLAG_WORD_YES;
}

static void check_value(struct api_call *call, enum api_parameter parameter, const char *value,
                        bool is_repeated)
{
    const bool is_list = call->route->method == HTTP_GET &&
                         (parameter == API_PARAMETER_tag || parameter == API_PARAMETER_node_meta);
    const bool is_off = parameter == API_PARAMETER_recurse && !call->parameters.recurse;
    const struct rk_bytes key = request_key(call);

    /* The delete of a key has its own warning, which depends on the keys that exist. */
    if (is_off && key.size > 0 && key.data[key.size - 1] == '/' &&
        strcmp(call->route->path, "/v1/kv/") != 0) {
        add_about(call, parameter, "is false, so the keys below this folder are not affected");
    }
    if (!is_off && (parameter_is_false_flag(parameter, value) ||
                    (parameter == API_PARAMETER_recurse && recurse_is_doubtful(call, value)))) {
        add_about(call, parameter, "is a flag, so it is enabled whatever its value");
    } else if (is_repeated && !is_list && strcmp(value, request_parameter(call, parameter)) != 0) {
        add_about(call, parameter, "is repeated, and only its first value is used");
    }
}

static void check_parameters(struct api_call *call)
{
    const parameter_set honored = call->parameters.given & ~ineffective_parameters(call);
    parameter_set seen = 0;

    for (uint32_t i = 0; i < call->fields_count; i++) {
        const struct http_field *field = &call->fields[i];
        const enum api_parameter parameter = parameter_find(honored, field->name);
        if (parameter != API_PARAMETERS_COUNT) {
            check_value(call, parameter, field->value, (seen >> parameter & 1) != 0);
            seen |= (parameter_set)1 << parameter;
        } else if (!is_satisfied(call, field)) {
            warning_ignored_parameter(call, field->name);
        }
    }
}

/* --- headers --- */

static void check_scope_header(struct api_call *call, const char *name)
{
    const char *value = http_request_header(call->request, name);

    if (value != NULL && !is_default(value)) {
        add_ignored(call, "header", name);
    }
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

void warning_check_head(struct api_call *call)
{
    if (call->fields_count > 0) {
        check_parameters(call);
    }
    if (may_have_scope_header(call->request)) {
        check_scope_header(call, "X-Consul-Namespace");
        check_scope_header(call, "X-Consul-Partition");
    }
}

/* --- body fields --- */

static bool visit_field(void *context, const struct rk_json_unused *field)
{
    add_ignored(context, "field", field->path);
    return !has_warning(context, omitted);
}

/* Some clients send an empty JSON value with every write. */
static bool is_empty_body(struct rk_bytes body)
{
    static const char *const empty[] = {"", "{}", "null", "\"\""};

    while (body.size > 0 && body.data[body.size - 1] <= ' ') {
        body.size--;
    }
    for (size_t i = 0; i < RK_COUNT_OF(empty); i++) {
        if (body.size == strlen(empty[i]) &&
            (body.size == 0 || memcmp(body.data, empty[i], body.size) == 0)) {
            return true;
        }
    }
    return false;
}

void warning_check_body(struct api_call *call, const struct rk_json_usage *usage)
{
    if (usage->marks != NULL) {
        rk_json_usage_visit(usage, visit_field, call);
        duration_hints_warn(call, &usage->root);
    } else if (!is_empty_body(call->request->body)) {
        warning_add(call, "the request body is ignored");
    }
}
