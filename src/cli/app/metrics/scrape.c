#include "cli/app/metrics/scrape.h"

#include "base/array.h"
#include "base/equal.h"
#include "base/min.h"
#include "base/text/slice.h"
#include "base/time_units.h"
#include "base/utf8.h"
#include "cli/app/metrics/coverage.h"

#define SUM_MAX (UINT64_C(1) << 62)

/* A program may count each request in several metrics, so only the first one that shows failures is used. */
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
    {"http_request_duration_seconds", "http_requests_total"}, /* FastAPI, promhttp */
    {"http_server_request_duration", ""},                     /* OpenTelemetry for Node */
    {"http_server_duration", ""},
    {"grpc_server_handling_seconds", "grpc_server_handled_total"},
};

/* Gauges of the requests in progress. */
static const char *const active_gauges[] = {
    "http_server_active_requests",                      /* OpenTelemetry */
    "http_server_requests_active_seconds_count",        /* Micrometer */
    "http_server_requests_active_seconds_active_count", /* with older Prometheus clients */
    "http_server_requests_active_seconds_gcount",       /* with histograms */
    "http_requests_inprogress",                         /* FastAPI */
    "http_requests_in_flight",
    "starlette_requests_in_progress",
    "caddy_http_requests_in_flight",
    NULL,
};

enum { FAMILIES_MAX = RK_COUNT_OF(libraries) };

struct family {
    struct rk_bytes duration; /* a histogram or summary */
    struct rk_bytes counter;  /* if empty, the duration's count is used */
    bool is_declared;         /* by a TYPE line */
    bool declares_errors;     /* likewise, the metric of --metrics-errors */
    bool has_series;          /* that match --metrics-select */
    bool has_timer;
    bool has_exceptions;
    bool shows_checks;
    uint64_t unanswered; /* requests without a status, which failed if the metric has statuses */
    struct coverage requests;
    struct coverage errors;
    struct scrape scrape;
};

static bool is_named(struct rk_bytes name, struct rk_bytes base, const char *suffix)
{
    return base.size > 0 && rk_bytes_has_prefix(name, base) &&
           rk_bytes_equal_text(series_text_skip(name, base.size), suffix);
}

static struct rk_bytes line_take(struct rk_bytes *text)
{
    const uint8_t *end = memchr(text->data, '\n', text->size);
    const struct rk_bytes line = {.data = text->data,
                                  .size = end != NULL ? (uint32_t)(end - text->data) : text->size};

    *text = series_text_skip(*text, line.size + (end != NULL));
    return line;
}

/* -- adding up the series -- */

static double unit_us(struct rk_bytes name)
{
    if (text_ends_with(name, "_microseconds")) {
        return 1;
    }
    return text_ends_with(name, "_milliseconds") || text_ends_with(name, "_ms") ||
                   rk_bytes_equal_text(name, "http_server_duration")
               ? US_PER_MS
               : US_PER_S;
}

/* Integer sums do not depend on the order of the series, so rounding never looks like a reset. */
static void sum_add(uint64_t *sum, double value)
{
    *sum = rk_min_u64(*sum + (value < (double)SUM_MAX ? (uint64_t)value : SUM_MAX), SUM_MAX);
}

bool scrape_counts_exceptions(const struct scrape_rules *rules)
{
    const struct series *errors = &rules->errors.series;

    for (uint32_t i = 0; i < errors->labels_count; i++) {
        if (label_is_exception(errors->labels[i].name)) {
            return false;
        }
    }
    return errors->name.size == 0;
}

/* Returns whether the series counts failures. */
static bool failures_add(struct family *family, const struct scrape_rules *rules,
                         const struct series *series, double value)
{
    const bool counts_exceptions = scrape_counts_exceptions(rules);
    const bool is_error = selector_is_given(&rules->errors)
                              ? selector_matches(&rules->errors, series, false)
                              : labels_show_server_error(series);

    if (is_error || (counts_exceptions && labels_show_exception(series))) {
        sum_add(&family->scrape.sums[SCRAPE_ERRORS], value);
        return true;
    }
    if (counts_exceptions && labels_show_no_response(series)) {
        sum_add(&family->unanswered, value);
        return labels_declare_status(series);
    }
    return false;
}

static void labels_record(struct family *family, const struct series *series, enum route_kind route)
{
    struct scrape *scrape = &family->scrape;

    family->has_series = true;
    family->has_exceptions |= labels_show_exception(series);
    family->shows_checks |= route == ROUTE_CHECK;
    scrape->has_http_status |= labels_http_status(series) != NULL || labels_declare_status(series);
    scrape->has_grpc_code |= labels_grpc_code(series).size > 0;
    scrape->shows_scrapes |= route == ROUTE_SCRAPE;
    scrape->shows_routes |=
        route == ROUTE_TRAFFIC || route == ROUTE_CHECK || labels_have_path(series);
}

/* Checks and scrapes are GET requests that succeed. */
static bool may_be_own(const struct scrape_rules *rules, const struct series *series,
                       enum route_kind route)
{
    const struct series_label *status = labels_http_status(series);

    return (route == ROUTE_HIDDEN || (route == ROUTE_ROOT && rules->root_checks > 0)) &&
           labels_allow_get(series) && (status == NULL || status->value.data[0] < '4');
}

/* Returns false if the line belongs to the family and is malformed. */
static bool sample_add(struct family *family, const struct scrape_rules *rules,
                       struct rk_bytes name, struct rk_bytes line)
{
    const struct rk_bytes errors = rules->errors.series.name;
    const bool is_time = is_named(name, family->duration, "_sum");
    const bool is_timed = is_named(name, family->duration, "_count");
    const bool is_count = family->counter.size > 0 ? is_named(name, family->counter, "") : is_timed;
    const bool may_be_error = errors.size == 0
                                  ? is_count
                                  : is_named(name, errors, "") || is_named(name, errors, "_count");
    uint64_t *sums = family->scrape.sums;
    struct series series;
    double value = 0;

    if (!is_time && !is_timed && !is_count && !may_be_error) {
        return true;
    }
    if (!series_parse(line, &series, &value) || !(value >= 0 && value < (double)SUM_MAX)) {
        return false;
    }
    if (is_count) {
        coverage_add(&family->requests, &rules->requests, &series);
    }
    if (may_be_error) {
        coverage_add(&family->errors, &rules->errors, &series);
    }
    /* A second metric may lack labels of the one that counts the requests. */
    const bool is_second = !is_count && (family->counter.size > 0 || !is_time);
    if (!selector_matches(&rules->requests, &series, is_second)) {
        return true;
    }
    const enum route_kind route = labels_route(&series, &rules->paths);
    family->has_timer |= is_time;
    if (is_count) {
        labels_record(family, &series, route);
    }
    if (route == ROUTE_CHECK || route == ROUTE_SCRAPE) {
        sum_add(&sums[SCRAPE_PROBES], is_count ? value : 0);
        return true;
    }
    const bool has_failed = may_be_error && failures_add(family, rules, &series, value);
    const double count = is_count ? value : 0;
    const double time_us = is_time ? value * unit_us(family->duration) : 0;
    const double declined = !has_failed && labels_show_refusal(&series) ? count : 0;
    sum_add(&sums[SCRAPE_REQUESTS], count);
    sum_add(&sums[SCRAPE_DECLINED], declined);
    sum_add(&sums[SCRAPE_TIMED], is_timed ? value : 0);
    sum_add(&sums[SCRAPE_MICROSECONDS], time_us);
    if (!has_failed && may_be_own(rules, &series, route)) {
        sum_add(&sums[SCRAPE_MIXED], count);
        sum_add(&sums[SCRAPE_MIXED_DECLINED], declined);
        sum_add(&sums[SCRAPE_MIXED_MICROSECONDS], time_us);
    }
    return true;
}

static bool line_add(struct family *families, const struct scrape_rules *rules,
                     struct rk_bytes line)
{
    const struct rk_bytes type = rk_bytes_of("# TYPE ");
    const bool is_type = rk_bytes_has_prefix(line, type);
    struct rk_bytes rest = series_text_skip(line, is_type ? type.size : 0);
    const struct rk_bytes name = series_name_take(&rest);

    for (struct family *family = families; family < families + FAMILIES_MAX; family++) {
        if (is_type) {
            family->is_declared |=
                is_named(name, family->duration, "") || is_named(name, family->counter, "");
            family->declares_errors |= is_named(name, rules->errors.series.name, "");
        } else if (!sample_add(family, rules, name, line)) {
            return false;
        }
    }
    return true;
}

/* The sum of the first such gauge in a response. */
struct gauge {
    struct rk_bytes name;
    uint64_t sum;
};

static void gauge_add(struct gauge *gauge, const struct scrape_rules *rules, struct rk_bytes line)
{
    struct rk_bytes rest = line;
    const struct rk_bytes name = series_name_take(&rest);
    struct series series;
    double value = 0;

    for (const char *const *it = active_gauges; *it != NULL; it++) {
        if (rk_bytes_equal_text(name, *it) &&
            (gauge->name.size == 0 || rk_bytes_equal_text(gauge->name, *it)) &&
            series_parse(line, &series, &value) && value >= 0 && value <= UINT32_MAX) {
            gauge->name = name;
            sum_add(&gauge->sum, selector_matches(&rules->requests, &series, true) ? value : 0);
        }
    }
}

static void families_init(struct family *families, struct rk_bytes selected)
{
    const struct rk_bytes duration =
        series_text_trim(series_text_trim(series_text_trim(selected, "_bucket"), "_sum"), "_count");

    for (uint32_t i = 0; i < FAMILIES_MAX; i++) {
        if (selected.size == 0) {
            families[i].duration = rk_bytes_of(libraries[i].duration);
            families[i].counter = rk_bytes_of(libraries[i].counter);
        } else if (libraries[i].counter[0] != '\0' &&
                   rk_bytes_equal_text(duration, libraries[i].duration)) {
            /* The selected histogram may have its statuses on the library's counter. */
            families[2].duration = duration;
            families[2].counter = rk_bytes_of(libraries[i].counter);
        }
    }
    if (selected.size > 0) {
        families[0].duration = duration;
        families[1].counter = selected;
    }
}

/* -- choosing a metric -- */

/* Sets the metric and the label of *ret. */
static enum scrape_status family_validate(const struct family *family,
                                          const struct scrape_rules *rules, struct scrape *ret)
{
    const struct selector *errors = &rules->errors;

    ret->metric = family->counter.size > 0 ? family->counter : family->duration;
    if (!family->has_series) {
        ret->label = coverage_impossible(&family->requests, &rules->requests);
        return ret->label.size > 0 ? SCRAPE_IMPOSSIBLE_REQUESTS : SCRAPE_NO_SERIES;
    }
    if (!selector_is_given(errors)) {
        return family->scrape.has_http_status || family->scrape.has_grpc_code ||
                       family->has_exceptions
                   ? SCRAPE_OK
                   : SCRAPE_NO_STATUS;
    }
    ret->label = coverage_impossible(&family->errors, errors);
    if (ret->label.size == 0 && errors->series.name.size == 0) {
        ret->label = coverage_blind(&family->errors, errors);
    }
    if (ret->label.size > 0 && errors->series.name.size > 0) {
        ret->metric = errors->series.name;
    }
    return ret->label.size > 0 ? SCRAPE_IMPOSSIBLE_ERRORS : SCRAPE_OK;
}

static void family_take(const struct family *family, const struct scrape_rules *rules,
                        struct scrape *ret)
{
    const struct rk_bytes metric = ret->metric;

    *ret = family->scrape;
    ret->metric = metric;
    ret->timer = family->has_timer ? family->duration : (struct rk_bytes){0};
    ret->mixed_checks = rules->root_checks + (family->shows_checks ? 0 : rules->other_checks);
    ret->lacks_error_metric = !family->errors.has_series && !family->declares_errors;
    sum_add(&ret->sums[SCRAPE_ERRORS], ret->has_http_status ? (double)family->unanswered : 0);
}

/* Whether a sample of any metric proves that the program has served users. A selected metric may leave out probes that
 * another one counts, so with a selector only a visible route is proof. */
static bool shows_traffic(const struct scrape_rules *rules, const struct series *series)
{
    const enum route_kind route = labels_route(series, &rules->paths);

    return (text_ends_with(series->name, "_count") || text_ends_with(series->name, "_total")) &&
           (labels_http_status(series) != NULL || labels_grpc_code(series).size > 0) &&
           !text_contains(series->name, "client") && !text_contains(series->name, "promhttp_") &&
           !text_contains(series->name, "_active_") &&
           (route == ROUTE_TRAFFIC ||
            (route == ROUTE_HIDDEN && !selector_is_given(&rules->requests)));
}

/* Tells an idle program from an endpoint at which the rules will find nothing. */
static enum scrape_status absence_explain(const struct scrape_rules *rules, struct rk_bytes text,
                                          struct scrape *ret)
{
    bool has_samples = false;
    bool has_other_lines = false;

    while (text.size > 0) {
        const struct rk_bytes line = line_take(&text);
        struct series series;
        double value = 0;

        if (!series_parse(line, &series, &value)) {
            has_other_lines |= line.size > 1 && line.data[0] != '#';
        } else if (value > 0 && shows_traffic(rules, &series)) {
            ret->metric = series_text_trim(series.name, "_count");
            return SCRAPE_UNMATCHED;
        } else {
            has_samples = true;
        }
    }
    return has_other_lines && !has_samples ? SCRAPE_OTHER_FORMAT : SCRAPE_NO_SERIES;
}

static enum scrape_status family_choose(const struct family *families,
                                        const struct scrape_rules *rules, struct rk_bytes text,
                                        struct scrape *ret)
{
    enum scrape_status problem = SCRAPE_NO_SERIES;
    uint32_t best_rank = 0;
    bool is_declared = false;

    for (uint32_t i = 0; i < FAMILIES_MAX; i++) {
        struct scrape scrape = {0};
        const enum scrape_status status = family_validate(&families[i], rules, &scrape);

        if (status == SCRAPE_OK) {
            family_take(&families[i], rules, &scrape);
            *ret = scrape;
            ret->family = i + 1;
            return SCRAPE_OK;
        }
        /* A metric in which --metrics-select finds series explains the most, and then one in which it could. */
        const uint32_t rank = families[i].has_series ? 3U : 1U + (status == SCRAPE_NO_SERIES);
        if (families[i].requests.has_series && rank >= best_rank) {
            best_rank = rank;
            problem = status;
            *ret = scrape;
        }
        is_declared |= families[i].is_declared;
    }
    if (problem != SCRAPE_NO_SERIES) {
        return problem;
    }
    *ret = (struct scrape){0};
    return is_declared && best_rank == 0 ? SCRAPE_OK : absence_explain(rules, text, ret);
}

enum scrape_status scrape_parse(const struct scrape_rules *rules, struct rk_bytes text,
                                struct scrape *ret)
{
    struct family families[FAMILIES_MAX] = {0};
    struct gauge gauge = {0};

    *ret = (struct scrape){0};
    families_init(families, rules->requests.series.name);
    text = rk_utf8_skip_mark(text);
    for (struct rk_bytes rest = text; rest.size > 0;) {
        const struct rk_bytes line = line_take(&rest);
        ret->line++;
        if (!line_add(families, rules, line)) {
            return SCRAPE_MALFORMED;
        }
        gauge_add(&gauge, rules, line);
    }
    const enum scrape_status status = family_choose(families, rules, text, ret);
    ret->has_active = gauge.name.size > 0;
    ret->active = rk_min_u64(gauge.sum - (gauge.sum > 0), UINT32_MAX);
    return status;
}
