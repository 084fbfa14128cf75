#include "cli/app/metrics/labels.h"

#include "base/equal.h"

static const char *const status_labels[] = {
    "status", "code", "status_code", "http_status", "http_status_code", "http_response_status_code",
    NULL};
static const char *const exception_labels[] = {"exception", "error_type", NULL};
static const char *const method_labels[] = {"method", "http_method", "http_request_method", NULL};
static const char *const route_labels[] = {"uri",        "url",         "path",     "handler",
                                           "route",      "view",        "endpoint", "url_rule",
                                           "http_route", "http_target", NULL};
static const char *const rpc_labels[] = {"grpc_service", "grpc_method", "rpc_service", "rpc_method",
                                         NULL};

static const char *const check_routes[] = {
    "health",       "healthz",     "livez", "readyz",    "health_check",
    "health-check", "healthcheck", "ready", "readiness", "liveness",
    "health/ready", "health/live", NULL};
static const char *const scrape_routes[] = {"metrics", "prometheus-django-metrics",
                                            "actuator/prometheus", NULL};
static const char *const catch_all_routes[] = {"/*", "/**", NULL};

/* These are the codes that OpenTelemetry's conventions treat as errors of a server. */
static const char *const grpc_errors[] = {
    "Unknown", "DeadlineExceeded",  "Unimplemented", "Internal", "Unavailable", "DataLoss",
    "UNKNOWN", "DEADLINE_EXCEEDED", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS",
    NULL};

static bool is_among(struct rk_bytes text, const char *const *list)
{
    while (*list != NULL && !rk_bytes_equal_text(text, *list)) {
        list++;
    }
    return *list != NULL;
}

/* -- routes -- */

/* A route omits the prefix under which the application is mounted. */
static bool ends_a_path(struct rk_bytes route, const struct rk_bytes *paths, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct rk_bytes path = series_text_trim(paths[i], "/");
        if (path.size > route.size && path.data[path.size - route.size - 1] == '/' &&
            rk_bytes_has_prefix(series_text_skip(path, path.size - route.size), route)) {
            return true;
        }
    }
    return false;
}

/* `route` is a path, a template or the name of a view, and is not empty. */
static enum route_kind route_classify(struct rk_bytes route, const struct own_paths *paths)
{
    if (rk_bytes_equal_text(route, "/")) {
        return ROUTE_ROOT;
    }
    const bool is_path = route.data[0] == '/';
    const uint8_t *start = is_path ? route.data : memrchr(route.data, '.', route.size);
    const struct rk_bytes name = series_text_trim(
        series_text_skip(route, start != NULL ? (uint32_t)(start - route.data) + 1 : 0), "/");

    if (is_among(name, scrape_routes) || ends_a_path(name, paths->metrics, 2)) {
        return ROUTE_SCRAPE;
    }
    if (is_among(name, check_routes) || ends_a_path(name, paths->checks, paths->checks_count) ||
        rk_bytes_has_prefix(route, rk_bytes_of("/actuator/"))) {
        return ROUTE_CHECK;
    }
    return is_path && !is_among(route, catch_all_routes) ? ROUTE_TRAFFIC : ROUTE_HIDDEN;
}

static bool is_grpc_health(struct rk_bytes value)
{
    return rk_bytes_has_prefix(series_text_skip(value, value.data[0] == '/'),
                               rk_bytes_of("grpc.health.v1.Health"));
}

enum route_kind labels_route(const struct series *series, const struct own_paths *paths)
{
    enum route_kind strongest = ROUTE_HIDDEN;

    for (uint32_t i = 0; i < series->labels_count; i++) {
        const struct series_label *label = &series->labels[i];
        enum route_kind kind = ROUTE_HIDDEN;

        if (label->value.size == 0) {
            continue;
        }
        if (is_grpc_health(label->value)) {
            kind = ROUTE_CHECK;
        } else if (is_among(label->name, rpc_labels)) {
            kind = ROUTE_TRAFFIC;
        } else if (is_among(label->name, route_labels)) {
            kind = route_classify(label->value, paths);
        }
        strongest = kind > strongest ? kind : strongest;
    }
    return strongest;
}

bool labels_have_path(const struct series *series)
{
    for (const char *const *name = route_labels; *name != NULL; name++) {
        const struct rk_bytes route = series_label(series, rk_bytes_of(*name));
        if (route.size > 0 && route.data[0] == '/' && !is_among(route, catch_all_routes)) {
            return true;
        }
    }
    return false;
}

bool labels_allow_get(const struct series *series)
{
    for (const char *const *name = method_labels; *name != NULL; name++) {
        const struct rk_bytes method = series_label(series, rk_bytes_of(*name));
        if (method.size > 0) {
            return rk_bytes_equal_text(method, "GET") || rk_bytes_equal_text(method, "get");
        }
    }
    return true;
}

/* -- outcomes -- */

const struct series_label *labels_http_status(const struct series *series)
{
    for (const char *const *name = status_labels; *name != NULL; name++) {
        const struct series_label *label = series_label_find(series, rk_bytes_of(*name));
        if (label != NULL && label->value.size == 3 && label->value.data[0] >= '1' &&
            label->value.data[0] <= '5') {
            return label;
        }
    }
    return NULL;
}

static bool has_status_class(const struct series *series, uint8_t digit)
{
    const struct series_label *status = labels_http_status(series);

    return status != NULL && status->value.data[0] == digit;
}

struct rk_bytes labels_grpc_code(const struct series *series)
{
    return series_label(series, rk_bytes_of("grpc_code"));
}

bool labels_show_server_error(const struct series *series)
{
    return has_status_class(series, '5') || is_among(labels_grpc_code(series), grpc_errors);
}

bool labels_show_refusal(const struct series *series)
{
    static const char *const accepted[] = {"", "OK", NULL};

    return has_status_class(series, '4') ||
           (has_status_class(series, '3') &&
            !rk_bytes_equal_text(labels_http_status(series)->value, "304")) ||
           (!is_among(labels_grpc_code(series), accepted) && !labels_show_server_error(series));
}

bool labels_show_exception(const struct series *series)
{
    static const char *const nothing[] = {"", "none", "None", "false", NULL};

    for (const char *const *name = exception_labels; *name != NULL; name++) {
        if (!is_among(series_label(series, rk_bytes_of(*name)), nothing)) {
            return !has_status_class(series, '4');
        }
    }
    return false;
}

bool labels_show_no_response(const struct series *series)
{
    bool has_convention = false;

    for (uint32_t i = 0; i < series->labels_count; i++) {
        const struct series_label *label = &series->labels[i];
        if (label->value.size > 0 && is_among(label->name, status_labels)) {
            return false;
        }
        has_convention |= rk_bytes_has_prefix(label->name, rk_bytes_of("http_"));
    }
    return has_convention;
}

bool labels_declare_status(const struct series *series)
{
    return series_label_find(series, rk_bytes_of("http_status_code")) != NULL ||
           series_label_find(series, rk_bytes_of("http_response_status_code")) != NULL;
}

bool label_is_exception(struct rk_bytes name)
{
    return is_among(name, exception_labels);
}

bool label_is_optional(struct rk_bytes name)
{
    static const char *const others[] = {"error", "http_route", "http_target", NULL};

    return label_is_exception(name) || is_among(name, others);
}
