#include "cli/app/metrics/scraper.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/thread.h"
#include "cli/app/metrics/exporter.h"
#include "cli/app/metrics/tally.h"
#include "cli/output.h"
#include "cli/service/health_check.h"

enum {
    INTERVAL_MS = 1000,
    INTERVAL_MAX_MS = 3000,
    PROBATION_INTERVAL_MS = 10,
    REST_PER_WORK = 10, /* an expensive endpoint is read less often */
    AGE_MAX_MS = 5000,
    LISTEN_MS = 60 * 1000, /* a JVM can take this long to open its port */
    FAILURES_BEFORE_WARNING = 3,
    FAILURE_SIZE = 256,
    US_PER_SECOND = 1000 * 1000,
};

static const char per_worker[] =
    "the counters keep decreasing, so each worker process seems to have its own; make the endpoint "
    "add them up (in Python, with the multiprocess mode of prometheus_client)";

struct scraper {
    const struct args *args;
    FILE *err;
    struct scrape_rules rules;
    struct rk_bytes probe_paths[ARGS_REPEATS_MAX + 1];
    struct exporter *exporter;
    pthread_t thread;
    bool has_warned_unsupported;

    /* Only the scraper's thread uses these fields. */
    char failure[FAILURE_SIZE]; /* of the last scrape, or empty */
    uint32_t failures;          /* consecutive scrapes with that outcome */
    char warned[FAILURE_SIZE];

    pthread_mutex_t mutex; /* guards the fields below, and is never held during I/O */
    uint64_t applied_ms;
    uint64_t fresh_until_ms;
    struct tally tally;
};

/* Leaves `failure` empty on success. Returns whether *ret can serve as a baseline. */
static bool scrape_fetch(struct scraper *scraper, struct scrape *ret, char failure[FAILURE_SIZE])
{
    struct rk_bytes body = {0};
    const char *cause = exporter_get(scraper->exporter, &body);

    if (cause != NULL) {
        (void)snprintf(failure, FAILURE_SIZE, "cannot read the endpoint: %s", cause);
        return false;
    }
    switch (scrape_parse(&scraper->rules, body, ret)) {
    case SCRAPE_OK:
        return true;
    case SCRAPE_UNRECOGNIZED:
        (void)snprintf(failure, FAILURE_SIZE, "%s",
                       scraper->args->metrics_select != NULL
                           ? "no series matches --metrics-select yet"
                           : "the endpoint has no known request metric; if the program has served "
                             "requests, name its metric with --metrics-select");
        return true;
    case SCRAPE_NO_STATUS:
        (void)snprintf(
            failure, FAILURE_SIZE,
            "the request metric has no HTTP status label; select the failed requests with "
            "--metrics-errors");
        break;
    case SCRAPE_MALFORMED:
        (void)snprintf(failure, FAILURE_SIZE,
                       "line %" PRIu32 " of the response is not a valid sample of a counter",
                       ret->line);
        break;
    }
    return false;
}

/* Reports each lasting failure once, and its end. */
static void outcome_report(struct scraper *scraper, const char failure[FAILURE_SIZE])
{
    scraper->failures = strcmp(failure, scraper->failure) == 0 ? scraper->failures + 1 : 1;
    memcpy(scraper->failure, failure, FAILURE_SIZE);
    if (strcmp(failure, scraper->warned) == 0) {
        return;
    }
    if (failure[0] == '\0') {
        fprintf(scraper->err, "raftkv: app run: --metrics: request counts are available now\n");
    } else if (scraper->failures >= FAILURES_BEFORE_WARNING) {
        fprintf(scraper->err, "raftkv: app run: warning: --metrics sends no request counts: %s\n",
                failure);
    } else {
        return;
    }
    memcpy(scraper->warned, failure, FAILURE_SIZE);
}

/* Returns whether the counters are on probation. */
static bool scrape_take(struct scraper *scraper, uint64_t applied_ms)
{
    char failure[FAILURE_SIZE] = "";
    struct scrape scrape = {0};
    const bool is_read = scrape_fetch(scraper, &scrape, failure);
    const uint64_t now_ms = rk_boottime_ms();
    enum tally_state state = TALLY_TRUSTED;

    (void)pthread_mutex_lock(&scraper->mutex);
    const bool is_current = scraper->applied_ms == applied_ms;
    if (is_current && is_read) {
        state = tally_add(&scraper->tally, &scrape);
        if (state == TALLY_TRUSTED && failure[0] == '\0') {
            scraper->fresh_until_ms = now_ms + AGE_MAX_MS;
        } else if (scraper->tally.resets_count > 0) {
            scraper->fresh_until_ms = 0;
        }
    }
    (void)pthread_mutex_unlock(&scraper->mutex);
    if (state == TALLY_PER_WORKER) {
        memcpy(failure, per_worker, sizeof(per_worker));
    }
    const uint64_t grace_ms =
        scraper->args->min_uptime_ms + (exporter_is_absent(scraper->exporter) ? LISTEN_MS : 0);
    const bool is_starting = !is_read && now_ms < applied_ms + grace_ms;
    if (is_current && !is_starting && state != TALLY_PROBATION) {
        outcome_report(scraper, failure);
    }
    return state == TALLY_PROBATION;
}

static void *scrapes_run(void *context)
{
    struct scraper *scraper = context;
    /* Each heartbeat should carry new counts, and there are three for each TTL. */
    const uint64_t interval_ms = rk_min_u64(INTERVAL_MS, scraper->args->ttl_ms / 6);

    for (uint64_t rest_ms = 0; exporter_rest(scraper->exporter, rest_ms);) {
        const uint64_t start_ms = rk_boottime_ms();

        (void)pthread_mutex_lock(&scraper->mutex);
        const uint64_t applied_ms = scraper->applied_ms;
        (void)pthread_mutex_unlock(&scraper->mutex);
        if (applied_ms != 0 && scrape_take(scraper, applied_ms)) {
            rest_ms = PROBATION_INTERVAL_MS;
        } else {
            rest_ms = rk_min_u64(interval_ms + (rk_boottime_ms() - start_ms) * REST_PER_WORK,
                                 interval_ms * INTERVAL_MAX_MS / INTERVAL_MS);
        }
    }
    return NULL;
}

static bool is_http(const char *target)
{
    return strncmp(target, "http:/", strlen("http:/")) == 0 ||
           strncmp(target, "https:/", strlen("https:/")) == 0;
}

static const char *target_fault(const struct args *args)
{
    if (args->metrics == NULL) {
        return "--metrics-select and --metrics-errors require this flag";
    }
    if (args_has(args, ARGS_JOB)) {
        return "a job serves no requests";
    }
    const bool is_path = strstr(args->metrics, "://") != strchr(args->metrics, ':');
    if (!is_http(args->metrics) || (is_path && args->metrics[strlen("http")] == 's')) {
        return "expected http:/PATH, or a URL such as http://localhost:9090/metrics";
    }
    return is_path && args->port == 0 ? "a path needs --port"
                                      : health_check_fault(args, args->metrics);
}

static bool flag_check(FILE *err, const char *flag, const char *fault)
{
    if (fault != NULL) {
        fprintf(err, "raftkv: app run: %s: %s\n", flag, fault);
    }
    return fault == NULL;
}

static bool selector_read(FILE *err, const char *flag, const char *text, struct selector *ret)
{
    return text == NULL || flag_check(err, flag, selector_parse(ret, output_text(text)));
}

static void probe_path_add(struct scraper *scraper, const char *target)
{
    if (is_http(target)) {
        const char *path = target + strcspn(target, "/");
        path += path[1] == '/' ? 2 + strcspn(path + 2, "/") : 0;
        scraper->probe_paths[scraper->rules.probe_paths_count++] =
            (struct rk_bytes){.data = (const uint8_t *)path, .size = (uint32_t)strcspn(path, "?")};
    }
}

static void scraper_start(struct scraper *scraper)
{
    const struct args *args = scraper->args;
    struct rk_buf url;

    scraper->rules.probe_paths = scraper->probe_paths;
    probe_path_add(scraper, args->metrics);
    for (uint32_t i = 0; i < args->checks.count; i++) {
        probe_path_add(scraper, args->checks.values[i]);
    }
    rk_buf_init(&url, UINT32_MAX); /* bounded by the system's limit on arguments */
    const bool is_plain = health_check_local_url(args, args->metrics, &url);
    scraper->exporter = exporter_open(is_plain ? (const char *)url.data : args->metrics);
    rk_buf_done(&url);
    (void)pthread_mutex_init(&scraper->mutex, NULL);
    rk_thread_need(&scraper->thread, "scraper", scrapes_run, scraper);
}

bool scraper_open(const struct args *args, FILE *err, struct scraper **ret)
{
    *ret = NULL;
    if (args->metrics == NULL && args->metrics_select == NULL && args->metrics_errors == NULL) {
        return true;
    }
    struct scraper *scraper = rk_heap_zalloc(1, sizeof(*scraper));
    scraper->args = args;
    scraper->err = err;
    if (!flag_check(err, "--metrics", target_fault(args)) ||
        !selector_read(err, "--metrics-select", args->metrics_select, &scraper->rules.requests) ||
        !selector_read(err, "--metrics-errors", args->metrics_errors, &scraper->rules.errors)) {
        scraper_close(scraper);
        return false;
    }
    scraper_start(scraper);
    *ret = scraper;
    return true;
}

void scraper_follow(struct scraper *scraper, uint64_t applied_ms)
{
    if (scraper == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&scraper->mutex);
    if (scraper->applied_ms != applied_ms) {
        scraper->applied_ms = applied_ms;
        tally_restart(&scraper->tally);
    }
    (void)pthread_mutex_unlock(&scraper->mutex);
}

void scraper_write(struct scraper *scraper, struct rk_json *json)
{
    char seconds[RK_U64_DIGITS_MAX + sizeof(".000000")];

    if (scraper == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&scraper->mutex);
    const struct request_counts counts = scraper->tally.trusted;
    const bool is_fresh = rk_boottime_ms() < scraper->fresh_until_ms;
    (void)pthread_mutex_unlock(&scraper->mutex);
    if (!is_fresh) {
        return;
    }
    (void)snprintf(seconds, sizeof(seconds), "%" PRIu64 ".%06" PRIu64,
                   counts.microseconds / US_PER_SECOND, counts.microseconds % US_PER_SECOND);
    rk_json_name(json, "Traffic");
    rk_json_object_begin(json);
    rk_json_member_u64(json, "Requests", counts.requests);
    rk_json_member_u64(json, "Errors", counts.errors);
    rk_json_name(json, "Seconds");
    rk_json_number(json, output_text(seconds));
    rk_json_object_end(json);
}

void scraper_warn_unsupported(struct scraper *scraper)
{
    if (scraper != NULL && !scraper->has_warned_unsupported) {
        scraper->has_warned_unsupported = true;
        fprintf(scraper->err,
                "raftkv: app run: warning: --metrics has no effect until every member "
                "of the cluster runs RaftKV 0.4.0 or later\n");
    }
}

void scraper_close(struct scraper *scraper)
{
    if (scraper == NULL) {
        return;
    }
    if (scraper->exporter != NULL) {
        exporter_cancel(scraper->exporter);
        (void)pthread_join(scraper->thread, NULL);
        (void)pthread_mutex_destroy(&scraper->mutex);
        exporter_close(scraper->exporter);
    }
    selector_done(&scraper->rules.requests);
    selector_done(&scraper->rules.errors);
    rk_heap_free(scraper);
}
