#include "cli/app/metrics/scrape.h"

#include "base/min.h"
#include "cli/output.h"

enum { US_PER_MS = 1000, US_PER_SECOND = 1000 * 1000 };

#define SUM_MAX (UINT64_C(1) << 62)

/* A program may count each request in several metrics, so only the first one that has series is used. */
static const struct {
    const char *duration;
    const char *counter; /* needed if the duration has no status label */
} libraries[] = {
    {"http_server_requests_seconds", ""},         /* Micrometer */
    {"http_server_request_duration_seconds", ""}, /* OpenTelemetry */
    {"http_server_duration_milliseconds", ""},    /* its older conventions */
    {"flask_http_request_duration_seconds", ""},
    {"django_http_requests_latency_seconds_by_view_method",
     "django_http_responses_total_by_status_view_method_total"},
    {"http_request_duration_seconds", ""},
    {"http_request_duration_seconds", "http_requests_total"}, /* FastAPI */
};

enum { FAMILIES_MAX = sizeof(libraries) / sizeof(libraries[0]) };

static const char *const status_labels[] = {
    "status", "code", "status_code", "http_status", "http_status_code", "http_response_status_code",
    NULL};
static const char *const route_labels[] = {"uri",         "path",     "handler",  "route",
                                           "view",        "endpoint", "url_rule", "http_route",
                                           "http_target", NULL};
static const char *const probe_routes[] = {
    "health", "healthz", "livez", "readyz", "metrics", "prometheus-django-metrics", NULL};

struct family {
    struct rk_bytes duration; /* a histogram or summary */
    struct rk_bytes counter;  /* if empty, the duration's count is used */
    bool is_declared;         /* by a TYPE line */
    bool has_unselected;
    bool has_series;
    bool has_status;
    uint64_t sums[SCRAPE_SUMS];
};

static struct rk_bytes skip(struct rk_bytes text, uint32_t size)
{
    return (struct rk_bytes){.data = text.data + size, .size = text.size - size};
}

static bool ends_with(struct rk_bytes text, struct rk_bytes end)
{
    return text.size >= end.size && rk_bytes_has_prefix(skip(text, text.size - end.size), end);
}

static struct rk_bytes suffix_remove(struct rk_bytes text, const char *suffix)
{
    text.size -= ends_with(text, output_text(suffix)) ? (uint32_t)strlen(suffix) : 0;
    return text;
}

static bool is_named(struct rk_bytes name, struct rk_bytes base, const char *suffix)
{
    return base.size > 0 && name.size == base.size + strlen(suffix) &&
           rk_bytes_has_prefix(name, base) && ends_with(name, output_text(suffix));
}

static bool is_given(const struct selector *selector)
{
    return selector->series.name.size > 0 || selector->series.labels_count > 0;
}

/* `route` is a path, a template or the name of a view. "/" is always traffic, even if a check requests it. */
static bool route_is_probe(const struct scrape_rules *rules, struct rk_bytes route)
{
    if (rk_bytes_has_prefix(route, output_text("/actuator/"))) {
        return true;
    }
    route = suffix_remove(route, "/");
    if (route.size == 0) {
        return false;
    }
    const uint8_t *start = route.data[0] == '/' ? route.data : memrchr(route.data, '.', route.size);
    route = skip(route, start != NULL ? (uint32_t)(start - route.data) + 1 : 0);
    for (const char *const *name = probe_routes; *name != NULL; name++) {
        if (is_named(route, output_text(*name), "")) {
            return true;
        }
    }
    /* A route omits the prefix under which the application is mounted. */
    for (uint32_t i = 0; i < rules->probe_paths_count; i++) {
        const struct rk_bytes path = suffix_remove(rules->probe_paths[i], "/");
        if (path.size > route.size && ends_with(path, route) &&
            path.data[path.size - route.size - 1] == '/') {
            return true;
        }
    }
    return false;
}

static bool is_probe(const struct scrape_rules *rules, const struct series *series)
{
    for (const char *const *name = route_labels; *name != NULL; name++) {
        if (route_is_probe(rules, series_label(series, output_text(*name)))) {
            return true;
        }
    }
    return false;
}

/* Returns the first digit of an HTTP status such as "503" or "5xx", or 0. */
static uint8_t status_class(const struct series *series)
{
    for (const char *const *name = status_labels; *name != NULL; name++) {
        const struct rk_bytes status = series_label(series, output_text(*name));
        if (status.size == 3 && status.data[0] >= '1' && status.data[0] <= '5') {
            return status.data[0];
        }
    }
    /* OpenTelemetry records no status if the request failed before its response. */
    return series_label(series, output_text("error_type")).size > 0 ? '5' : 0;
}

static double unit_us(struct rk_bytes name)
{
    if (ends_with(name, output_text("_microseconds"))) {
        return 1;
    }
    return ends_with(name, output_text("_milliseconds")) || ends_with(name, output_text("_ms"))
               ? US_PER_MS
               : US_PER_SECOND;
}

/* Integer sums do not depend on the order of the series, so rounding never looks like a reset. */
static void sum_add(struct family *family, enum scrape_sum sum, double value)
{
    const uint64_t amount = value < (double)SUM_MAX ? (uint64_t)value : SUM_MAX;

    family->sums[sum] = rk_min_u64(family->sums[sum] + amount, SUM_MAX);
}

/* Returns false if the line belongs to the family and is malformed. */
static bool sample_add(struct family *family, const struct scrape_rules *rules,
                       struct rk_bytes name, struct rk_bytes line)
{
    const struct selector *errors = &rules->errors;
    const bool is_time = is_named(name, family->duration, "_sum");
    const bool is_timed = is_named(name, family->duration, "_count");
    const bool is_count = family->counter.size > 0 ? is_named(name, family->counter, "") : is_timed;
    const bool may_be_error = errors->series.name.size == 0
                                  ? is_count
                                  : is_named(name, errors->series.name, "") ||
                                        is_named(name, errors->series.name, "_count");
    struct series series;
    double value = 0;

    if (!is_time && !is_timed && !is_count && !may_be_error) {
        return true;
    }
    if (!series_parse(line, &series, &value) || !(value >= 0 && value < (double)SUM_MAX)) {
        return false;
    }
    /* A second metric may lack labels of the one that counts the requests. */
    const bool is_second = !is_count && (family->counter.size > 0 || !is_time);
    if (!selector_matches(&rules->requests, &series, is_second)) {
        family->has_unselected = true;
        return true;
    }
    const uint8_t status = status_class(&series);
    family->has_series |= is_count;
    family->has_status |= is_count && (status != 0 || is_given(errors));
    value *= is_time ? unit_us(family->duration) : 1;
    if (is_probe(rules, &series)) {
        sum_add(family, SCRAPE_PROBES, value);
        return true;
    }
    if (may_be_error &&
        (is_given(errors) ? selector_matches(errors, &series, false) : status == '5')) {
        sum_add(family, SCRAPE_ERRORS, value);
    }
    sum_add(family, SCRAPE_REQUESTS, is_count ? value : 0);
    sum_add(family, SCRAPE_TIMED, is_timed ? value : 0);
    sum_add(family, SCRAPE_MICROSECONDS, is_time ? value : 0);
    return true;
}

static bool line_add(struct family *families, const struct scrape_rules *rules,
                     struct rk_bytes line)
{
    const struct rk_bytes type = output_text("# TYPE ");
    const bool is_type = rk_bytes_has_prefix(line, type);
    struct rk_bytes rest = skip(line, is_type ? type.size : 0);
    const struct rk_bytes name = series_name_take(&rest);

    for (struct family *family = families; family < families + FAMILIES_MAX; family++) {
        if (is_type) {
            family->is_declared |=
                is_named(name, family->duration, "") || is_named(name, family->counter, "");
        } else if (!sample_add(family, rules, name, line)) {
            return false;
        }
    }
    return true;
}

static void families_init(struct family *families, struct rk_bytes selected)
{
    if (selected.size > 0) {
        families[0].duration =
            suffix_remove(suffix_remove(suffix_remove(selected, "_bucket"), "_sum"), "_count");
        families[1].counter = selected;
        return;
    }
    for (uint32_t i = 0; i < FAMILIES_MAX; i++) {
        families[i].duration = output_text(libraries[i].duration);
        families[i].counter = output_text(libraries[i].counter);
    }
}

static enum scrape_status family_choose(const struct family *families, struct scrape *ret)
{
    bool has_series = false;
    bool has_unselected = false;
    bool is_declared = false;

    for (uint32_t i = 0; i < FAMILIES_MAX; i++) {
        if (families[i].has_status) {
            ret->family = i + 1;
            memcpy(ret->sums, families[i].sums, sizeof(ret->sums));
            return SCRAPE_OK;
        }
        has_series |= families[i].has_series;
        has_unselected |= families[i].has_unselected;
        is_declared |= families[i].is_declared;
    }
    if (has_series) {
        return SCRAPE_NO_STATUS;
    }
    /* A selector that rejects every series is probably misspelled. */
    return is_declared && !has_unselected ? SCRAPE_OK : SCRAPE_UNRECOGNIZED;
}

enum scrape_status scrape_parse(const struct scrape_rules *rules, struct rk_bytes text,
                                struct scrape *ret)
{
    const struct rk_bytes byte_order_mark = output_text("\xef\xbb\xbf");
    struct family families[FAMILIES_MAX] = {0};

    *ret = (struct scrape){0};
    families_init(families, rules->requests.series.name);
    if (rk_bytes_has_prefix(text, byte_order_mark)) {
        text = skip(text, byte_order_mark.size);
    }
    while (text.size > 0) {
        const uint8_t *end = memchr(text.data, '\n', text.size);
        const struct rk_bytes line = {
            .data = text.data, .size = end != NULL ? (uint32_t)(end - text.data) : text.size};
        ret->line++;
        if (!line_add(families, rules, line)) {
            return SCRAPE_MALFORMED;
        }
        text = skip(text, line.size + (end != NULL));
    }
    return family_choose(families, ret);
}
