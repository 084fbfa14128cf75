#include "api/warning.h"

#include <stdio.h>
#include <string.h>

#include "api/router.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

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
    rk_json_append_name(
        (struct rk_bytes){.data = (const uint8_t *)name, .size = (uint32_t)strlen(name)}, &escaped);
    rk_buf_append_byte(&escaped, '\0');
    add_ignored(call, "parameter", (const char *)escaped.data);
    rk_buf_done(&escaped);
}

/* Clients add their default options to every request. Such an option needs no warning if the response satisfies it
 * anyway. For example, `stale` only permits an old result, and `wait` only limits the time of a blocking query. */
static bool is_satisfied(const struct api_call *call, const struct http_field *field)
{
    const uint64_t always = PARAMETER(token) | PARAMETER(pretty) | PARAMETER(stale) |
                            PARAMETER(max_stale_ns) | PARAMETER(cached) | PARAMETER(wait_ns);
    const bool is_empty = *field->value == '\0';

    if (parameter_find(always, field->name) != API_PARAMETERS_COUNT) {
        return true;
    }
    if (parameter_find(PARAMETERS_NAMESPACE, field->name) != API_PARAMETERS_COUNT) {
        return is_empty || strcmp(field->value, "default") == 0;
    }
    if (strcmp(field->name, "dc") == 0) {
        return is_empty || strcmp(field->value, call->options->datacenter) == 0;
    }
    return strcmp(field->name, "index") == 0 && (is_empty || strcmp(field->value, "0") == 0);
}

void warning_check_parameters(struct api_call *call)
{
    const uint64_t honored = call->parameters.given & ~call->route->ignored;

    if (call->fields_count == (uint32_t)__builtin_popcountll(honored)) {
        return;
    }
    for (uint32_t i = 0; i < call->fields_count; i++) {
        const struct http_field *field = &call->fields[i];
        if (parameter_find(honored, field->name) == API_PARAMETERS_COUNT &&
            !is_satisfied(call, field)) {
            warning_ignored_parameter(call, field->name);
        }
    }
}

/* --- body fields --- */

static bool name_is_one_of(struct rk_bytes name, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (rk_json_name_is(name, names[i])) {
            return true;
        }
    }
    return false;
}

static bool visit_field(void *context, const struct rk_json_unused *field)
{
    /* A client that reads an object, changes it and writes it back sends these too. */
    static const char *const read_only[] = {"CreateIndex", "ModifyIndex", "RaftIndex",
                                            "CreateTime",  "Hash",        "ContentHash"};
    static const char *const scopes[] = {"Namespace", "Partition"};
    struct api_call *call = context;

    const bool is_default_scope = name_is_one_of(field->name, scopes, COUNT_OF(scopes)) &&
                                  field->value.kind == RK_JSON_TEXT &&
                                  rk_json_name_is(field->value.text, "default");
    if (!is_default_scope && !name_is_one_of(field->name, read_only, COUNT_OF(read_only))) {
        add_ignored(call, "field", field->path);
    }
    return !has_warning(call, omitted);
}

void warning_check_body(struct api_call *call, const struct rk_json_usage *usage)
{
    rk_json_usage_visit(usage, visit_field, call);
}
