#include "api/router.h"

#include <string.h>

#include "base/assert.h"

/* The most used first. */
static const struct api_route *const tables[] = {
    kv_routes,
    app_document_routes,
    txn_routes,
    schema_routes,
    session_routes,
    session_read_routes,
    watch_routes,
    snapshot_routes,
    agent_routes,
    agent_service_routes,
    agent_check_routes,
    agent_maintenance_routes,
    acl_machine_routes,
    agent_health_routes,
    agent_monitor_routes,
    catalog_routes,
    catalog_health_routes,
    agent_cluster_routes,
    absent_routes,
    event_routes,
    coordinate_routes,
    query_routes,
    register_routes,
    findings_routes,
    status_routes,
    stages_routes,
    diagnostics_routes,
    log_routes,
    members_routes,
    operator_routes,
    autopilot_routes,
    usage_routes,
    metrics_routes,
    acl_routes,
    acl_read_routes,
    health_routes,
    inventory_routes,
    dns_routes,
    du_routes,
    quota_routes,
    history_routes,
    revert_routes,
    app_control_routes,
    app_definition_routes,
    app_preview_routes,
    app_heartbeat_routes,
    app_report_routes,
    app_status_routes,
    app_timeline_routes,
    app_traffic_routes,
    app_causes_routes,
    app_settings_routes,
    app_freeze_routes,
    app_hotfix_routes,
    app_promotion_routes,
    secret_prefix_routes,
    ui_routes,
};
enum { TABLES_COUNT = sizeof(tables) / sizeof(tables[0]) };

static uint32_t rows_count(const struct api_route *table)
{
    uint32_t count = 0;

    while (table[count].path != NULL) {
        count++;
    }
    return count;
}

const struct api_route *route_at(uint32_t place)
{
    for (uint32_t i = 0; i < TABLES_COUNT; i++) {
        const uint32_t count = rows_count(tables[i]);
        if (place < count) {
            return &tables[i][place];
        }
        place -= count;
    }
    return NULL;
}

/* `/v1/kv` without its slash is the root prefix, not a redirect (contract 1.11). */
static bool path_matches(const struct api_route *route, struct rk_bytes path,
                         struct rk_bytes *ret_rest)
{
    const size_t size = strlen(route->path);

    if (route->rest == NULL) {
        return path.size == size && memcmp(path.data, route->path, size) == 0;
    }
    if (path.size < size - 1 || memcmp(path.data, route->path, size - 1) != 0) {
        return false;
    }
    if (path.size == size - 1) {
        *ret_rest = (struct rk_bytes){.data = path.data + path.size, .size = 0};
        return true;
    }
    *ret_rest = (struct rk_bytes){.data = path.data + size, .size = path.size - (uint32_t)size};
    return path.data[size - 1] == '/';
}

/* The last rows of the ACL tables match every path under /v1/acl/. They are for the paths that no other row has. */
static bool is_catch_all(const struct api_route *route)
{
    return route->is_of_acl && strcmp(route->path, "/v1/acl/") == 0;
}

static enum route_match rows_find(struct rk_bytes path, enum http_method method,
                                  const struct api_route **ret, struct rk_bytes *ret_rest)
{
    const struct api_route *other = NULL; /* the first row of the path */

    for (uint32_t i = 0; i < TABLES_COUNT; i++) {
        for (const struct api_route *route = tables[i]; route->path != NULL; route++) {
            struct rk_bytes rest = {.data = NULL, .size = 0};
            if (!path_matches(route, path, &rest) ||
                (other != NULL && is_catch_all(route) && !is_catch_all(other))) {
                continue;
            }
            if (route->method == method || (route->takes_get && method == HTTP_GET)) {
                *ret = route;
                *ret_rest = rest;
                return ROUTE_FOUND;
            }
            other = other != NULL ? other : route;
        }
    }
    if (other == NULL) {
        return ROUTE_UNKNOWN;
    }
    *ret = other;
    return ROUTE_OTHER_METHODS;
}

enum route_match route_find(struct rk_bytes path, enum http_method method,
                            const struct api_route **ret, struct rk_bytes *ret_rest)
{
    if (method != HTTP_HEAD) {
        return rows_find(path, method, ret, ret_rest);
    }
    const enum route_match match = rows_find(path, HTTP_GET, ret, ret_rest);
    return match == ROUTE_FOUND && (*ret)->takes_get ? ROUTE_OTHER_METHODS : match;
}

const char *route_method_name(enum http_method method)
{
    static const char *const names[] = {[HTTP_GET] = "GET",       [HTTP_PUT] = "PUT",
                                        [HTTP_DELETE] = "DELETE", [HTTP_POST] = "POST",
                                        [HTTP_HEAD] = "HEAD",     [HTTP_PATCH] = "PATCH"};

    RK_ASSERT(method <= HTTP_PATCH && names[method] != NULL);
    return names[method];
}
