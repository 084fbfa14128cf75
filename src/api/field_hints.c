#include "api/field_hints.h"

#include <string.h>

#include "api/guesses.h"
#include "api/router.h"
#include "base/array.h"
#include "base/net/http_status.h"
#include "base/text/typed.h"
#include "registry/fields.h"

enum { FIELDS_EXAMINED_MAX = 32, SHORT_NAME_SIZE = 5 };

/* clang-format off */
#define NAME(identifier, tag, type, max, name, ...) name,
static const char *const known[] = {
    REGISTRY_CHECK_FIELDS(NAME) REGISTRY_DEFINITION_FIELDS(NAME) REGISTRY_SERVICE_FIELDS(NAME)
    REGISTRY_NODE_FIELDS(NAME) REGISTRY_WEIGHTS_FIELDS(NAME)
    "Args", "Check", "CheckID", "Checks", "Connect", "Definition", "Node", "NodeMeta", "Service", "Weights",
};
#undef NAME
/* clang-format on */

/* Names from other registries and orchestrators. */
static const struct {
    const char *letters;
    const char *meant;
} synonyms[] = {
    {"url", "HTTP"},          {"uri", "HTTP"},           {"https", "HTTP"},
    {"httpget", "HTTP"},      {"endpoint", "HTTP"},      {"path", "HTTP"},
    {"tcpsocket", "TCP"},     {"period", "Interval"},    {"periodseconds", "Interval"},
    {"every", "Interval"},    {"frequency", "Interval"}, {"host", "Address"},
    {"ip", "Address"},        {"addr", "Address"},       {"nodename", "Node"},
    {"healthcheck", "Check"}, {"labels", "Meta"},        {"metadata", "Meta"},
};

struct search {
    const char *route;
    uint32_t count;
    struct rk_buf *text;
};

/* Returns NULL for a known field, which is unused only because the handler stopped at the error. */
static const char *field_like(const char *letters)
{
    uint32_t limit = strlen(letters) <= SHORT_NAME_SIZE ? 2 : 3;
    const char *best = NULL;
    char candidate[GUESS_LETTERS_SIZE];

    for (size_t i = 0; i < RK_COUNT_OF(synonyms); i++) {
        if (strcmp(letters, synonyms[i].letters) == 0) {
            return synonyms[i].meant;
        }
    }
    for (size_t i = 0; i < RK_COUNT_OF(known); i++) {
        guess_letters_of(rk_bytes_of(known[i]), candidate);
        const uint32_t distance = rk_typed_distance(letters, candidate);
        if (distance < limit) {
            limit = distance;
            best = known[i];
        }
    }
    return limit > 0 ? best : NULL;
}

/* The agent calls a service's name Name, and the catalog calls it Service. */
static const char *field_meant(const char *route, const struct rk_json_unused *field)
{
    char letters[GUESS_LETTERS_SIZE];

    guess_letters_of(rk_bytes_of(field->path), letters);
    if (strcmp(route, "/v1/agent/service/register") == 0 && field->value.kind == RK_JSON_TEXT &&
        (strcmp(letters, "service") == 0 || strcmp(letters, "servicename") == 0)) {
        return "Name";
    }
    if (strcmp(route, "/v1/catalog/register") == 0 && strcmp(letters, "servicename") == 0) {
        return "Service.Service";
    }
    guess_letters_of(field->name, letters);
    return field_like(letters);
}

static bool explain(void *context, const struct rk_json_unused *field)
{
    struct search *search = context;
    const char *meant = field_meant(search->route, field);

    if (meant != NULL) {
        rk_buf_printf(search->text, "; field \"%s\" is unknown: did you mean \"%s\"?", field->path,
                      meant);
    }
    return ++search->count < FIELDS_EXAMINED_MAX;
}

void field_hints_explain(const struct api_call *call, const struct rk_json_usage *usage,
                         struct http_response *response)
{
    struct search search = {.route = call->route->path, .text = &response->body};

    if (response->status >= HTTP_STATUS_BAD_REQUEST && strstr(search.route, "/register") != NULL) {
        rk_json_usage_visit(usage, explain, &search);
    }
}
