#include "api/input_hints.h"

#include <string.h>

#include "api/router.h"
#include "base/array.h"
#include "base/ascii.h"
#include "base/net/http_status.h"
#include "base/text/typed.h"
#include "registry/fields.h"

enum { FIELDS_EXAMINED_MAX = 32, SHORT_NAME_SIZE = 5, LETTERS_SIZE = 40 };

/* Keeps only the letters, in lower case. A client that escapes its whole query sends `cas=1` as a name. */
static void letters_of(struct rk_bytes name, char ret[LETTERS_SIZE])
{
    size_t size = 0;

    for (uint32_t i = 0; i < name.size && name.data[i] != '=' && size < LETTERS_SIZE - 1; i++) {
        const uint8_t letter = rk_ascii_lower(name.data[i]);
        if (letter >= 'a' && letter <= 'z') {
            ret[size++] = (char)letter;
        }
    }
    ret[size] = '\0';
}

struct suggestion {
    char letters[LETTERS_SIZE];
    uint32_t distance; /* a better name must be closer than this */
    const char *name;  /* NULL if no name is close */
};

static struct suggestion suggestion_for(struct rk_bytes name)
{
    struct suggestion it = {.name = NULL};

    letters_of(name, it.letters);
    it.distance = strlen(it.letters) <= SHORT_NAME_SIZE ? 2 : 3;
    return it;
}

static void suggestion_consider(struct suggestion *it, const char *name)
{
    char letters[LETTERS_SIZE];

    letters_of(rk_bytes_of(name), letters);
    const uint32_t distance = rk_typed_distance(it->letters, letters);
    if (distance < it->distance) {
        it->distance = distance;
        it->name = name;
    }
}

/* --- parameters --- */

static const struct {
    const char *path; /* NULL: any */
    const char *letters;
    const char *advice;
} advice[] = {
    {NULL, "ifmatch", "If-Match is a header"},
    {NULL, "ifnonematch", "If-None-Match is a header"},
    {"/v1/kv/", "dryrun", "the commands of `raftkv kv` have --dry-run"},
    {"/v1/kv/", "pointer",
     "?pointer only reads a setting. To change one, send a PATCH such as {\"db\": {\"pool\": 30}}, "
     "with null to remove it"},
    {"/v1/kv/", "ttl", "to change the TTL of a key, use PUT with ?ttl"},
    {"/v1/kv/", "flags", "to change the flags of a key, use PUT with ?flags"},
    {"/v1/txn", "cas", "use a verb such as \"cas\" or \"delete-cas\" in the body"},
};

void input_hints_list_parameters(const struct api_route *route, struct rk_buf *text)
{
    const char *separator = "; its parameters are ";

    for (parameter_set rest = route->parameters & ~PARAMETERS_READ; rest != 0; rest &= rest - 1) {
        rk_buf_printf(text, "%s%s", separator, parameter_name(parameter_set_first(rest)));
        separator = ", ";
    }
}

void input_hints_explain_parameter(const struct api_route *route, const char *name,
                                   struct rk_buf *text)
{
    struct suggestion meant = suggestion_for(rk_bytes_of(name));

    if (strcmp(name, "queue") == 0 && (route->parameters & PARAMETER(queue_ns)) != 0) {
        rk_buf_append_text(text, "The parameter \"queue\" needs ?acquire");
        return;
    }
    rk_buf_append_text(text, "Unknown parameter \"");
    rk_json_append_name(rk_bytes_of(name), text);
    rk_buf_printf(text, "\" for %s %s", route_method_name(route->method), route->path);
    for (size_t i = 0; i < RK_COUNT_OF(advice); i++) {
        if (strcmp(meant.letters, advice[i].letters) == 0 &&
            (advice[i].path == NULL || strcmp(route->path, advice[i].path) == 0)) {
            rk_buf_printf(text, ": %s", advice[i].advice);
            return;
        }
    }
    for (parameter_set rest = route->parameters; rest != 0; rest &= rest - 1) {
        suggestion_consider(&meant, parameter_name(parameter_set_first(rest)));
    }
    if (meant.name != NULL) {
        rk_buf_printf(text, ": did you mean \"%s\"?", meant.name);
    } else {
        input_hints_list_parameters(route, text);
    }
}

/* --- the fields of registrations --- */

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
static const char *field_like(struct rk_bytes name)
{
    struct suggestion meant = suggestion_for(name);

    for (size_t i = 0; i < RK_COUNT_OF(synonyms); i++) {
        if (strcmp(meant.letters, synonyms[i].letters) == 0) {
            return synonyms[i].meant;
        }
    }
    for (size_t i = 0; i < RK_COUNT_OF(known); i++) {
        suggestion_consider(&meant, known[i]);
    }
    return meant.distance > 0 ? meant.name : NULL;
}

/* The agent calls a service's name Name, and the catalog calls it Service. */
static const char *field_meant(const char *route, const struct rk_json_unused *field)
{
    char letters[LETTERS_SIZE];

    letters_of(rk_bytes_of(field->path), letters);
    if (strcmp(route, "/v1/agent/service/register") == 0 && field->value.kind == RK_JSON_TEXT &&
        (strcmp(letters, "service") == 0 || strcmp(letters, "servicename") == 0)) {
        return "Name";
    }
    if (strcmp(route, "/v1/catalog/register") == 0 && strcmp(letters, "servicename") == 0) {
        return "Service.Service";
    }
    return strstr(route, "/register") != NULL ? field_like(field->name) : NULL;
}

void input_hints_explain_field(const struct api_route *route, const struct rk_json_unused *field,
                               struct rk_buf *text)
{
    const char *meant = field_meant(route->path, field);

    rk_buf_printf(text, "Unknown field \"%s\" for %s %s", field->path,
                  route_method_name(route->method), route->path);
    if (meant != NULL) {
        rk_buf_printf(text, ": did you mean \"%s\"?", meant);
    } else if (strcmp(route->path, "/v1/catalog/deregister") == 0) {
        rk_buf_append_text(
            text, ": use ServiceID or CheckID, or send only Node to remove the whole node");
    } else {
        rk_buf_append_text(text, ": correct it, or leave it out");
    }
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

void input_hints_explain_rejection(const struct api_route *route, const struct rk_json_usage *usage,
                                   struct http_response *response)
{
    struct search search = {.route = route->path, .text = &response->body};

    if (response->status >= HTTP_STATUS_BAD_REQUEST) {
        rk_json_usage_visit(usage, explain, &search);
    }
}
