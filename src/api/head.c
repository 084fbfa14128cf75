#include "api/head.h"

#include <string.h>

#include "api/access.h"
#include "api/caller.h"
#include "api/request.h"
#include "api/router.h"
#include "base/array.h"

static bool has_parameter(const struct api_call *call, const char *name)
{
    for (uint32_t i = 0; i < call->fields_count; i++) {
        if (strcmp(call->fields[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Requests that keep something alive or give it up, probes, and those that an operator needs in a shortage. */
static bool is_essential(const struct api_call *call)
{
    const struct api_route *route = call->route;
    static const struct {
        enum http_method method;
        const char *prefix;
        const char *parameter; /* that it must have, or NULL */
    } rows[] = {
        {HTTP_PUT, "/v1/session/renew/", NULL},
        {HTTP_PUT, "/v1/agent/check/pass/", NULL},
        {HTTP_PUT, "/v1/agent/check/warn/", NULL},
        {HTTP_PUT, "/v1/agent/check/fail/", NULL},
        {HTTP_PUT, "/v1/agent/check/update/", NULL},
        {HTTP_PUT, "/v1/session/destroy/", NULL},
        {HTTP_PUT, "/v1/kv/", "release"},
        {HTTP_PUT, "/v1/locks/", "release"},
        {HTTP_PUT, "/v1/agent/service/deregister/", NULL},
        {HTTP_PUT, "/v1/agent/check/deregister/", NULL},
        {HTTP_PUT, "/v1/catalog/deregister", NULL},
        {HTTP_DELETE, "/v1/kv/", "recurse"},
        {HTTP_GET, "/v1/snapshot", NULL},
        {HTTP_PUT, "/v1/snapshot", NULL},
        {HTTP_PUT, "/v1/agent/reload", NULL},
        {HTTP_POST, "/v1/operator/raft/transfer-leader", NULL},
        {HTTP_GET, "/healthz", NULL},
        {HTTP_GET, "/readyz", NULL},
        {HTTP_GET, "/metrics", NULL},
        {HTTP_GET, "/v1/agent/health/", NULL},
        {HTTP_GET, "/v1/status/", NULL},
        {HTTP_GET, "/v1/cluster/members", NULL},
        {HTTP_GET, "/v1/health/state/", NULL},
    };

    for (size_t i = 0; i < RK_COUNT_OF(rows); i++) {
        if (route->method == rows[i].method &&
            strncmp(route->path, rows[i].prefix, strlen(rows[i].prefix)) == 0 &&
            (rows[i].parameter == NULL || has_parameter(call, rows[i].parameter))) {
            return true;
        }
    }
    return strcmp(route->path, "/v1/apps") == 0;
}

struct ledger_client head_client(const struct api_call *call)
{
    const struct api_access *access = call->access;
    struct ledger_client client = {.lane = LEDGER_ORDINARY};

    caller_address(call, client.address);
    if (access != NULL && access->secret != NULL && access->token.exists) {
        client.has_token = true;
        client.accessor = access->token.rights.accessor;
    }
    if (call->route != NULL && call->route->is_heartbeat) {
        client.lane = LEDGER_HEARTBEAT;
    } else if (call->route != NULL && !has_parameter(call, "index") && is_essential(call)) {
        client.lane = LEDGER_ESSENTIAL;
    }
    return client;
}

bool head_is_denied(const struct api_call *call)
{
    const struct api_route *route = call->route;

    if (call->access == NULL || route == NULL) {
        return false;
    }
    if (call->access->why.size > 0 || route->needs.scope != API_SCOPE_COMMAND) {
        return call->access->why.size > 0;
    }
    const struct acl_rights *rights = &call->access->token.rights;
    if (route->needs.resource == ACL_KEY && route->body_limit == BODY_OF_VALUE) {
        return !acl_allows(rights, ACL_KEY, request_key(call), ACL_WRITE);
    }
    return rights->count == 0 && !rights->allows_by_default;
}
