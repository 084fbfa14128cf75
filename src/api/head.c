#include "api/head.h"

#include <string.h>

#include "api/access.h"
#include "api/caller.h"
#include "api/request.h"
#include "api/router.h"
#include "base/array.h"

/* Requests that keep a session or a check alive, probes, and the requests of `raftkv doctor`. */
static bool is_essential(const struct api_route *route)
{
    static const struct {
        enum http_method method;
        const char *prefix;
    } rows[] = {
        {HTTP_PUT, "/v1/session/renew/"},
        {HTTP_PUT, "/v1/agent/check/pass/"},
        {HTTP_PUT, "/v1/agent/check/warn/"},
        {HTTP_PUT, "/v1/agent/check/fail/"},
        {HTTP_PUT, "/v1/agent/check/update/"},
        {HTTP_GET, "/healthz"},
        {HTTP_GET, "/readyz"},
        {HTTP_GET, "/metrics"},
        {HTTP_GET, "/v1/agent/health/"},
        {HTTP_GET, "/v1/status/"},
        {HTTP_GET, "/v1/cluster/members"},
        {HTTP_GET, "/v1/health/state/"},
    };

    for (size_t i = 0; i < RK_COUNT_OF(rows); i++) {
        if (route->method == rows[i].method &&
            strncmp(route->path, rows[i].prefix, strlen(rows[i].prefix)) == 0) {
            return true;
        }
    }
    return strcmp(route->path, "/v1/apps") == 0;
}

static bool may_block(const struct api_call *call)
{
    for (uint32_t i = 0; i < call->fields_count; i++) {
        if (strcmp(call->fields[i].name, "index") == 0) {
            return true;
        }
    }
    return false;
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
    } else if (call->route != NULL && !may_block(call) && is_essential(call->route)) {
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
