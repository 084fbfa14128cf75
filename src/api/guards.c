#include "api/guards.h"

#include <string.h>

#include "api/answer.h"
#include "api/router.h"
#include "base/array.h"
#include "base/ascii.h"
#include "base/net/http_status.h"
#include "base/text/json_usage.h"
#include "base/text/typed.h"

enum { LETTERS_SIZE = 16 }; /* longer than any name that resembles a guard */

enum guard_kind { GUARD_VALUE, GUARD_SWITCH, GUARD_HEADER };

static const struct guard {
    const char *name;
    const char *letters; /* see letters_of() */
    uint32_t typos_max;
    enum guard_kind kind;
} guards[] = {
    {"cas", "cas", 1, GUARD_VALUE},           {"acquire", "acquire", 2, GUARD_VALUE},
    {"release", "release", 2, GUARD_VALUE},   {"expect", "expect", 1, GUARD_VALUE},
    {"expect", "expected", 1, GUARD_VALUE},   {"dry-run", "dryrun", 1, GUARD_SWITCH},
    {"dry-run", "dry", 0, GUARD_SWITCH},      {"keep-tokens", "keeptokens", 2, GUARD_SWITCH},
    {"If-Match", "ifmatch", 1, GUARD_HEADER}, {"If-None-Match", "ifnonematch", 2, GUARD_HEADER},
};

/* Keeps only the letters, in lower case. A client that escapes its whole query sends `cas=1` as a name. */
static void letters_of(const char *name, char ret[LETTERS_SIZE])
{
    size_t size = 0;

    for (; *name != '\0' && *name != '=' && size < LETTERS_SIZE - 1; name++) {
        const uint8_t letter = rk_ascii_lower((uint8_t)*name);
        if (letter >= 'a' && letter <= 'z') {
            ret[size++] = (char)letter;
        }
    }
    ret[size] = '\0';
}

static const struct guard *guard_like(const char *name)
{
    char letters[LETTERS_SIZE];

    letters_of(name, letters);
    for (size_t i = 0; i < RK_COUNT_OF(guards); i++) {
        if (rk_typed_distance(letters, guards[i].letters) <= guards[i].typos_max) {
            return &guards[i];
        }
    }
    return NULL;
}

/* `dry-run=false` asks for what the write does anyway. */
static bool is_switched_off(const struct guard *guard, const char *value)
{
    return guard->kind == GUARD_SWITCH &&
           (strcmp(value, "false") == 0 || strcmp(value, "False") == 0 || strcmp(value, "0") == 0);
}

static const char *alternative_of(const struct api_route *route, const struct guard *guard)
{
    if (strcmp(route->path, "/v1/kv/") == 0 && strcmp(guard->name, "dry-run") == 0) {
        return route->method == HTTP_DELETE  ? "; use `raftkv kv delete --dry-run`"
               : route->method == HTTP_PATCH ? "; use `raftkv kv patch --dry-run`"
                                             : "; use `raftkv kv put --dry-run`";
    }
    if (strcmp(route->path, "/v1/txn") == 0 && guard->kind == GUARD_VALUE) {
        return "; use a verb such as \"cas\" or \"lock\" in the body";
    }
    return "";
}

static void refuse(const struct api_route *route, const char *name, const struct guard *guard,
                   struct http_response *response)
{
    struct rk_buf *text = &response->body;

    answer_text(response, HTTP_STATUS_BAD_REQUEST, "Unknown parameter \"");
    rk_json_append_name(rk_bytes_of(name), text);
    if (guard->kind == GUARD_HEADER) {
        rk_buf_printf(text, "\": %s is a header", guard->name);
    } else if (parameter_find(route->parameters, guard->name) != API_PARAMETERS_COUNT) {
        rk_buf_printf(text, "\": did you mean \"%s\"?", guard->name);
    } else {
        rk_buf_printf(text, "\": %s %s does not support \"%s\"%s", route_method_name(route->method),
                      route->path, guard->name, alternative_of(route, guard));
    }
}

/* These are no guards, but a write of a key that ignored them would do something quite different from what was meant. */
static const char *key_write_refusal(const struct api_route *route, const char *name)
{
    if (strcmp(route->path, "/v1/kv/") != 0) {
        return NULL;
    }
    if (strcmp(name, "pointer") == 0) {
        return "?pointer only reads a setting. To change one, send a PATCH such as {\"db\": "
               "{\"pool\": 30}}, with null to remove it";
    }
    return route->method == HTTP_PATCH && (strcmp(name, "ttl") == 0 || strcmp(name, "flags") == 0)
               ? "A PATCH keeps the TTL and the flags of the key. To change them, use PUT"
               : NULL;
}

bool guards_check(const struct api_call *call, struct http_response *response)
{
    const struct api_route *route = call->route;

    /* Some routes, such as the preview of apps, take a body but only read. */
    if (route->method == HTTP_GET || (route->finish_read != NULL && route->finish_write == NULL)) {
        return true;
    }
    for (uint32_t i = 0; i < call->fields_count; i++) {
        const struct http_field *field = &call->fields[i];
        if (parameter_find(call->parameters.given, field->name) != API_PARAMETERS_COUNT) {
            continue;
        }
        const char *refusal = key_write_refusal(route, field->name);
        if (refusal != NULL) {
            answer_text(response, HTTP_STATUS_BAD_REQUEST, refusal);
            return false;
        }
        const struct guard *guard = guard_like(field->name);
        if (guard != NULL && !is_switched_off(guard, field->value)) {
            refuse(route, field->name, guard, response);
            return false;
        }
    }
    return true;
}
