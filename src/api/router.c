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
    status_routes,
    stages_routes,
    members_routes,
    operator_routes,
    autopilot_routes,
    usage_routes,
    metrics_routes,
    acl_routes,
    acl_read_routes,
    health_routes,
    inventory_routes,
    history_routes,
    revert_routes,
    app_control_routes,
    app_definition_routes,
    app_preview_routes,
    app_heartbeat_routes,
    app_report_routes,
    app_status_routes,
    app_traffic_routes,
    app_causes_routes,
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

/* What `route_find` says of one table. */
static enum route_match table_find(const struct api_route *route, struct rk_bytes path,
                                   enum http_method method, const struct api_route **ret,
                                   struct rk_bytes *ret_rest)
{
    enum route_match match = ROUTE_UNKNOWN;

    for (; route->path != NULL; route++) {
        struct rk_bytes rest = {.data = NULL, .size = 0};
        if (!path_matches(route, path, &rest)) {
            continue;
        }
        *ret = route;
        if (route->method == method || (route->takes_get && method == HTTP_GET)) {
            *ret_rest = rest;
            return ROUTE_FOUND;
        }
        match = ROUTE_OTHER_METHODS;
    }
    return match;
}

enum route_match route_find(struct rk_bytes path, enum http_method method,
                            const struct api_route **ret, struct rk_bytes *ret_rest)
{
    enum route_match match = ROUTE_UNKNOWN;

    for (uint32_t i = 0; i < TABLES_COUNT && match != ROUTE_FOUND; i++) {
        const enum route_match found = table_find(tables[i], path, method, ret, ret_rest);
        match = found == ROUTE_UNKNOWN ? match : found;
    }
    return match;
}

const char *route_method_name(enum http_method method)
{
    static const char *const names[] = {[HTTP_GET] = "GET",
                                        [HTTP_PUT] = "PUT",
                                        [HTTP_DELETE] = "DELETE",
                                        [HTTP_POST] = "POST",
                                        [HTTP_PATCH] = "PATCH"};

    RK_ASSERT(method <= HTTP_PATCH && names[method] != NULL);
    return names[method];
}

void route_append_allow(const struct api_route *route, struct rk_buf *buf)
{
    const struct api_route *other = NULL;

    rk_buf_append_text(buf, "OPTIONS");
    for (uint32_t i = 0; (other = route_at(i)) != NULL; i++) {
        if (strcmp(other->path, route->path) == 0) {
            rk_buf_append_byte(buf, ',');
            rk_buf_append_text(buf, route_method_name(other->method));
        }
    }
}
