/* labels.h -- interprets the labels that metrics libraries put on requests: their outcome and their route.
 *
 * Thread: any. */
#ifndef RK_CLI_APP_METRICS_LABELS_H
#define RK_CLI_APP_METRICS_LABELS_H

#include "cli/app/metrics/series.h"

/* The paths that RaftKV itself requests. All are borrowed. */
struct own_paths {
    struct rk_bytes metrics[2]; /* as given, and after redirects */
    const struct rk_bytes *checks;
    uint32_t checks_count;
};

/* If labels disagree, the later kind wins. */
enum route_kind {
    ROUTE_HIDDEN, /* no route, the name of a view, or a catch-all template */
    ROUTE_ROOT,   /* "/", which serves users even if a check requests it */
    ROUTE_TRAFFIC,
    ROUTE_CHECK,
    ROUTE_SCRAPE,
};

enum route_kind labels_route(const struct series *series, const struct own_paths *paths);
bool labels_have_path(const struct series *series);
/* Whether the requests could be checks or scrapes, going by their HTTP method. */
bool labels_allow_get(const struct series *series);

/* Returns the label with an HTTP status such as "503" or "5xx", or NULL. */
const struct series_label *labels_http_status(const struct series *series);
/* Returns the name of the gRPC status code, or an empty string. */
struct rk_bytes labels_grpc_code(const struct series *series);
/* Whether the status is 5xx, or a gRPC code for a fault of the server. */
bool labels_show_server_error(const struct series *series);
/* Whether the status is 4xx, 3xx other than 304, or a gRPC code other than OK. A label with only the class hides a 304. */
bool labels_show_refusal(const struct series *series);
/* Whether a label names an exception. One that the program turned into a 4xx response is the client's fault. */
bool labels_show_exception(const struct series *series);
/* Whether OpenTelemetry recorded the requests without a status, as it does after an uncaught exception. */
bool labels_show_no_response(const struct series *series);
/* Whether the series has one of OpenTelemetry's status labels, even if it is empty. */
bool labels_declare_status(const struct series *series);

bool label_is_exception(struct rk_bytes name);
/* Whether libraries omit the label from the series to which it does not apply. */
bool label_is_optional(struct rk_bytes name);

#endif
