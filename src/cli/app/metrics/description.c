#include "cli/app/metrics/description.h"

#include <inttypes.h>

#include "base/min.h"
#include "cli/output.h"

enum { NAME_SIZE_MAX = 200 };

static void name_append(struct rk_buf *buf, const char *before, struct rk_bytes name,
                        const char *after)
{
    rk_buf_append_text(buf, before);
    rk_buf_append(buf, name.data, (size_t)rk_min_u64(name.size, NAME_SIZE_MAX));
    rk_buf_append_text(buf, after);
}

static void problem_append(const struct scrape_rules *rules, const struct reading *reading,
                           struct rk_buf *buf)
{
    const struct scrape *scrape = &reading->scrape;

    switch (reading->status) {
    case SCRAPE_UNMATCHED:
        if (selector_is_given(&rules->requests)) {
            name_append(buf, "no series matches --metrics-select, although ", scrape->metric,
                        " shows requests");
        } else {
            name_append(buf, "the endpoint has no known request metric; if ", scrape->metric,
                        " counts the requests, name it with --metrics-select");
        }
        break;
    case SCRAPE_IMPOSSIBLE_REQUESTS:
    case SCRAPE_IMPOSSIBLE_ERRORS:
        rk_buf_append_text(buf, reading->status == SCRAPE_IMPOSSIBLE_ERRORS ? "--metrics-errors"
                                                                            : "--metrics-select");
        name_append(buf, " cannot work: ", scrape->metric, " has no label ");
        name_append(buf, "\"", scrape->label, "\" with such values");
        break;
    case SCRAPE_NO_STATUS:
        name_append(buf, "", scrape->metric,
                    " has no HTTP status label; select the failed requests with --metrics-errors");
        break;
    case SCRAPE_MALFORMED:
        rk_buf_printf(buf, "line %" PRIu32 " of the response is not a valid sample of a counter",
                      scrape->line);
        break;
    case SCRAPE_OTHER_FORMAT:
        rk_buf_append_text(buf, "the response is not in the Prometheus text format");
        break;
    case SCRAPE_OK:
    case SCRAPE_NO_SERIES:
        break;
    }
}

static void idleness_append(const struct scrape_rules *rules, const struct reading *reading,
                            struct rk_buf *buf)
{
    if (reading->status == SCRAPE_OK) {
        rk_buf_append_text(buf, "the request metric has no series yet");
    } else if (selector_is_given(&rules->requests)) {
        rk_buf_append_text(buf, "no series matches --metrics-select yet");
    } else {
        rk_buf_append_text(buf, "the endpoint has no known request metric yet; if the program has "
                                "served requests, name its metric with --metrics-select");
    }
}

static void metric_append(const struct scrape_rules *rules, const struct scrape *scrape,
                          struct rk_buf *buf)
{
    name_append(buf, "counting requests in ", scrape->metric, "");
    if (rules->requests.series.labels_count > 0) {
        rk_buf_append_text(buf, " that match ");
        output_append_safe(buf, rules->requests.text);
    }
    if (scrape->timer.size == 0) {
        rk_buf_append_text(buf, ", without latency");
    } else if (scrape->timer.data != scrape->metric.data) {
        name_append(buf, ", with latency from ", scrape->timer, "");
    }
}

static void failures_append(const struct scrape_rules *rules, const struct scrape *scrape,
                            struct rk_buf *buf)
{
    rk_buf_append_text(buf, "; failures are ");
    if (selector_is_given(&rules->errors)) {
        output_append_safe(buf, rules->errors.text);
    } else if (scrape->has_grpc_code && !scrape->has_http_status) {
        rk_buf_append_text(buf, "gRPC server errors");
    } else {
        rk_buf_append_text(buf, "5xx responses");
    }
    rk_buf_append_text(buf, scrape_counts_exceptions(rules) ? " and exceptions" : "");
    if (scrape->lacks_error_metric) {
        rk_buf_append_text(buf, ", but the endpoint has no such metric yet");
    }
}

/* Returns whether the probes of others may count as requests. */
static bool probes_append(const struct scrape_rules *rules, const struct reading *reading,
                          struct rk_buf *buf)
{
    const struct scrape *scrape = &reading->scrape;
    const bool is_inexact = !scrape->shows_routes || rules->root_checks > 0;
    const bool has_checks = scrape->mixed_checks > 0;

    if (!scrape->shows_routes) {
        rk_buf_append_text(buf, "; no label shows the route of probes");
    } else if (is_inexact) {
        rk_buf_append_text(buf, "; a check shares the route / with users");
    } else {
        rk_buf_append_text(buf, "; probes are excluded by their route");
    }
    if ((is_inexact || scrape->sums[SCRAPE_MIXED] > 0) &&
        (has_checks || reading->subtracts_scrapes)) {
        rk_buf_printf(buf, ", %s RaftKV's own %s%s%s are subtracted", is_inexact ? "so" : "and",
                      has_checks ? "checks" : "",
                      has_checks && reading->subtracts_scrapes ? " and " : "",
                      reading->subtracts_scrapes ? "scrapes" : "");
    }
    rk_buf_append_text(buf, is_inexact ? "; such probes from others count as requests" : "");
    return is_inexact;
}

struct description description_make(const struct scrape_rules *rules, const struct reading *reading,
                                    struct rk_buf *buf)
{
    const struct scrape *scrape = &reading->scrape;
    enum description_kind kind = DESCRIPTION_PROBLEM;

    rk_buf_reset(buf);
    if (reading->failure != NULL) {
        rk_buf_printf(buf, "cannot read the endpoint: %s", reading->failure);
    } else if (reading->is_per_worker) {
        rk_buf_append_text(buf,
                           "the counters keep decreasing, so each worker process seems to have "
                           "its own; make the endpoint add them up (in Python, with the "
                           "multiprocess mode of prometheus_client)");
    } else if (reading->status != SCRAPE_OK && reading->status != SCRAPE_NO_SERIES) {
        problem_append(rules, reading, buf);
    } else if (scrape->family == 0) {
        kind = DESCRIPTION_IDLE;
        idleness_append(rules, reading, buf);
    } else {
        metric_append(rules, scrape, buf);
        failures_append(rules, scrape, buf);
        kind = probes_append(rules, reading, buf) || scrape->lacks_error_metric
                   ? DESCRIPTION_INEXACT
                   : DESCRIPTION_COUNTING;
    }
    rk_buf_append_byte(buf, '\0');
    return (struct description){.kind = kind, .text = (const char *)buf->data};
}
