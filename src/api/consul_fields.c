#include "api/consul_fields.h"

#include <string.h>

#include "api/router.h"
#include "base/array.h"
#include "registry/fields.h"

#define LIST(...)                                   ((const char *const[]){__VA_ARGS__, NULL})
#define NAME(identifier, tag, type, max, name, ...) name,

#define AGENT_SERVICE "/v1/agent/service/register"
#define CATALOG       "/v1/catalog/register", "/v1/txn"
#define GRANTEES      "/v1/acl/token", "/v1/acl/token/", "/v1/acl/role", "/v1/acl/role/"
#define SIDECAR       "SidecarService", "sidecar_service"

static const struct row {
    const char *const *routes; /* NULL: all */
    const char *const
        *objects; /* the names of the fields that hold the object; "" is the body itself */
    const char *const *fields;
    bool needs_echo; /* only in an object that the client has read */
} rows[] = {
    /* The Python clients add this whenever they have a token. */
    {NULL, LIST(""), LIST("WriteRequest"), false},
    {LIST(AGENT_SERVICE), LIST("", SIDECAR), LIST("Proxy", "Locality", "AI", "Token"), false},
    {LIST(AGENT_SERVICE), LIST(SIDECAR),
     LIST(REGISTRY_SERVICE_FIELDS(NAME) "Weights", "Connect", "tagged_addresses",
          "enable_tag_override"),
     false},
    {LIST(AGENT_SERVICE, CATALOG), LIST("Connect"), LIST("Proxy", SIDECAR), false},
    {LIST(AGENT_SERVICE), LIST("Check", "Checks"),
     LIST("ID", "ServiceID", "service_id", "Token", "ProxyHTTP", "ProxyGRPC"), false},
    {LIST("/v1/agent/check/register"), LIST(""), LIST("ID", "Token", "ProxyHTTP", "ProxyGRPC"),
     false},
    {LIST(CATALOG), LIST("", "Node"), LIST("Locality", "Token"), false},
    {LIST(CATALOG), LIST("Service"), LIST("Proxy", "Locality", "AI"), false},
    {LIST(CATALOG), LIST("Check", "Checks"),
     LIST("ID", "ServiceName", "ServiceTags", "Type", "Interval", "Timeout", "ExposedPort"), false},
    {LIST(CATALOG), LIST("Definition"), LIST("SessionName", "ProxyHTTP", "ProxyGRPC"), false},
    /* To get or delete an object, a client sends all of it. */
    {LIST("/v1/txn"), LIST("Node"), LIST(REGISTRY_NODE_FIELDS(NAME) "Meta", "NodeMeta"), false},
    {LIST("/v1/txn"), LIST("Service"), LIST(REGISTRY_SERVICE_FIELDS(NAME) "Weights", "Connect"),
     false},
    {LIST("/v1/txn"), LIST("Check"), LIST(REGISTRY_CHECK_FIELDS(NAME) "Definition"), false},
    {LIST("/v1/catalog/deregister"), LIST(""), LIST("Address", "Token", "CheckID", "check_id"),
     false},
    {LIST("/v1/catalog/deregister"), LIST(""), LIST("ID", "TaggedAddresses", "Meta"), true},
    {LIST("/v1/session/create", "/v1/query"), LIST(""), LIST("ID"), false},
    {LIST("/v1/acl/token", "/v1/acl/token/"), LIST(""), LIST("Name", "Type", "AuthMethodNamespace"),
     false},
    /* A link may be the whole policy or role. */
    {LIST(GRANTEES), LIST("Policies", "Roles"),
     LIST("Description", "Rules", "Datacenters", "Policies", "ServiceIdentities", "NodeIdentities",
          "TemplatedPolicies"),
     true},
};

static bool has_route(const char *const *list, const char *path)
{
    while (*list != NULL && strcmp(*list, path) != 0) {
        list++;
    }
    return *list != NULL;
}

bool consul_fields_define(const struct api_call *call, const struct rk_json_unused *field)
{
    const struct rk_bytes object =
        field->object_name.size > 0 ? field->object_name : rk_bytes_of("\"\"");

    for (size_t i = 0; i < RK_COUNT_OF(rows); i++) {
        const struct row *row = &rows[i];
        if ((row->routes == NULL || has_route(row->routes, call->route->path)) &&
            rk_json_name_is_in(object, row->objects) &&
            rk_json_name_is_in(field->name, row->fields) && (field->is_echo || !row->needs_echo)) {
            return true;
        }
    }
    /* Any other datacenter appears to narrow the write. */
    return (rk_json_name_is(field->name, "Datacenter") || rk_json_name_is(field->name, "dc")) &&
           field->value.kind == RK_JSON_TEXT &&
           rk_json_name_is(field->value.text, call->options->datacenter);
}
