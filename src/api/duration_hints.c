#include "api/duration_hints.h"

#include <stdio.h>
#include <string.h>

#include "api/router.h"
#include "base/array.h"
#include "base/text/json_usage.h"
#include "base/text/typed.h"
#include "base/time_units.h"
#include "statemachine/apps/apps.h"

enum {
    DEPTH_MAX = 5,        /* reaches the definition of a check in a transaction */
    NUMBER_SIZE_MAX = 20, /* with its NUL */
    PHRASE_SIZE = 64,
};

/* The fields of request bodies that hold a duration, besides those of rollout policies. */
static const char *const fields[] = {
    "TTL",
    "Interval",
    "Timeout",
    "DeregisterCriticalServiceAfter",
    "LockDelay",
    "ExpirationTTL",
    "MaxTokenTTL",
    "MaxAge",
    "ExpirationLeeway",
    "NotBeforeLeeway",
    "ClockSkewLeeway",
};

bool duration_hints_append(struct rk_bytes value, struct rk_buf *text)
{
    char number[NUMBER_SIZE_MAX] = "";

    if (value.size >= sizeof(number)) {
        return false;
    }
    rk_bytes_copy(number, value);
    if (!rk_typed_lacks_unit(number) || number[strspn(number, "0123456789.")] != '\0') {
        return false;
    }
    rk_buf_printf(text, "; %s has no unit: write \"%ss\" for seconds, or use ms, m or h", number,
                  number);
    return true;
}

/* Returns the usual spelling of the field if it holds a duration, or NULL. */
static const char *duration_name(struct rk_bytes quoted)
{
    for (size_t i = 0; i < RK_COUNT_OF(fields); i++) {
        if (rk_json_name_is(quoted, fields[i])) {
            return fields[i];
        }
    }
    for (const struct sm_policy_field *field = sm_policy_fields; field->name != NULL; field++) {
        if (field->type == SM_POLICY_DURATION && rk_json_name_is(quoted, field->name)) {
            return field->name;
        }
    }
    return NULL;
}

/* Go clients send durations as nanoseconds, and none of theirs is shorter than a millisecond. */
static bool is_tiny_number(const struct rk_json_value *value)
{
    uint64_t number = 0;

    return rk_json_read_u64(value, &number) == RK_OK && number > 0 && number < NS_PER_MS;
}

typedef bool (*visitor)(void *context, const char *name, const struct rk_json_value *value);

/* Calls `visit` for each duration in `holder`, until it returns true. */
static bool visit_durations(const struct rk_json_value *holder, uint32_t depth, visitor visit,
                            void *context)
{
    const bool is_object = holder->kind == RK_JSON_OBJECT;
    struct rk_bytes quoted = {.size = 0};
    struct rk_json_value value;
    struct rk_json_walk walk;

    if (depth == DEPTH_MAX || (!is_object && holder->kind != RK_JSON_ARRAY)) {
        return false;
    }
    rk_json_walk_begin(&walk, holder);
    while (is_object ? rk_json_walk_member(&walk, &quoted, &value)
                     : rk_json_walk_element(&walk, &value)) {
        if (is_object && (rk_json_name_is(quoted, "Meta") || rk_json_name_is(quoted, "NodeMeta"))) {
            continue; /* the user chooses the names in these maps */
        }
        const char *name = is_object ? duration_name(quoted) : NULL;
        if (name != NULL ? visit(context, name, &value)
                         : visit_durations(&value, depth + 1, visit, context)) {
            return true;
        }
    }
    return false;
}

static bool explain(void *context, const char *name, const struct rk_json_value *value)
{
    struct rk_buf *text = context;
    char phrase[PHRASE_SIZE];

    /* Some fields accept a number, so an error that merely mentions the field has another cause. */
    (void)snprintf(phrase, sizeof(phrase), "%s%s", name,
                   value->kind == RK_JSON_TEXT ? "" : " must");
    if (memmem(text->data, text->size, phrase, strlen(phrase)) == NULL) {
        return false;
    }
    if (value->kind == RK_JSON_TEXT) {
        return duration_hints_append((struct rk_bytes){value->text.data + 1, value->text.size - 2},
                                     text);
    }
    return is_tiny_number(value) && duration_hints_append(value->text, text);
}

void duration_hints_explain(const struct rk_json_value *body, struct http_response *response)
{
    if (response->body.size > 0) {
        (void)visit_durations(body, 0, explain, &response->body);
    }
}

void duration_hints_mark_value(const struct rk_json_value *value)
{
    if (is_tiny_number(value)) {
        rk_json_mark_invalid(value,
                             "has no unit, so it means nanoseconds: use a string such as \"30s\"");
    }
}

static bool mark(void *context, const char *name, const struct rk_json_value *value)
{
    (void)context;
    (void)name;
    duration_hints_mark_value(value);
    return false;
}

/* The other routes reject numbers, read a small one as seconds, or mark it as they parse it. */
void duration_hints_mark(const struct api_call *call, const struct rk_json_value *body)
{
    if (call->route->is_of_acl) {
        (void)visit_durations(body, 0, mark, NULL);
    }
}
