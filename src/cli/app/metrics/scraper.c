#include "cli/app/metrics/scraper.h"

#include <inttypes.h>
#include <strings.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/thread.h"
#include "base/time_units.h"
#include "base/utf8.h"
#include "cli/app/metrics/description.h"
#include "cli/app/metrics/exporter.h"
#include "cli/app/metrics/tally.h"
#include "cli/service/health_check.h"

enum {
    INTERVAL_MS = 1000,
    INTERVAL_MAX_MS = 3000,
    PROBATION_INTERVAL_MS = 10,
    REST_PER_WORK = 10, /* an expensive endpoint is read less often */
    AGE_MAX_MS = 5000,
    LISTEN_MS = 60 * 1000,        /* a JVM can take this long to open its port */
    CHECK_INTERVAL_MIN_MS = 1000, /* the cluster runs no check more often */
    FIRST_CHECK_MAX_MS = 15 * 1000,
    REPEATS_BEFORE_LOG = 3,
    SOURCE_SIZE_MAX = 512, /* the cluster keeps no more */
};

struct scraper {
    const struct args *args;
    FILE *err;
    struct scrape_rules rules;
    struct rk_bytes check_paths[ARGS_REPEATS_MAX];
    struct exporter *exporter;
    pthread_t thread;

    /* Only the scraper's thread uses these fields. */
    uint64_t read_ms;       /* of the last scrape that went into the tally */
    uint64_t first_read_ms; /* of the first one since the program's start or reload */
    struct rk_buf description;
    struct rk_buf previous; /* the description of the previous scrape */
    uint32_t repeats;       /* consecutive scrapes with that description */
    struct rk_buf logged;

    pthread_mutex_t mutex; /* guards the fields below, and is never held during I/O */
    uint64_t applied_ms;
    uint64_t fresh_until_ms;
    struct tally tally;
    enum description_kind kind;
    struct rk_buf source; /* the text of that kind for heartbeats; empty before the first scrape */
};

/* Returns the path of a URL, or of a target such as http:/PATH. */
static struct rk_bytes path_find(const char *target)
{
    const char *path = target + strcspn(target, "/");

    if (strncmp(path, "//", 2) == 0) {
        path += 2 + strcspn(path + 2, "/");
    }
    return (struct rk_bytes){.data = (const uint8_t *)path, .size = (uint32_t)strcspn(path, "?")};
}

static uint64_t check_interval_ms(const struct scraper *scraper)
{
    const uint64_t interval_ms = scraper->args->interval_ms;

    return interval_ms > CHECK_INTERVAL_MIN_MS ? interval_ms : CHECK_INTERVAL_MIN_MS;
}

/* Returns whether the scrape can serve as a baseline. */
static bool scrape_fetch(struct scraper *scraper, struct reading *ret)
{
    struct rk_bytes body = {0};

    ret->failure = exporter_get(scraper->exporter, &body);
    if (ret->failure != NULL) {
        return false;
    }
    scraper->rules.paths.metrics[1] = path_find(exporter_last_url(scraper->exporter));
    ret->status = scrape_parse(&scraper->rules, body, &ret->scrape);
    return ret->status == SCRAPE_OK || ret->status == SCRAPE_NO_SERIES ||
           ret->status == SCRAPE_UNMATCHED;
}

/* Returns whether the buffer held another text. */
static bool text_replace(struct rk_buf *buf, const char *text)
{
    if (buf->size > 0 && strcmp((const char *)buf->data, text) == 0) {
        return false;
    }
    rk_buf_reset(buf);
    rk_buf_append(buf, text, strlen(text) + 1);
    return true;
}

/* Logs each lasting description once. */
static void reading_report(struct scraper *scraper, const struct reading *reading,
                           struct description description, uint64_t now_ms)
{
    static const char *const prefixes[] = {
        [DESCRIPTION_COUNTING] = "metrics",
        [DESCRIPTION_INEXACT] = "warning: metrics",
        [DESCRIPTION_IDLE] = "metrics",
        [DESCRIPTION_PROBLEM] = "warning: --metrics sends no request counts",
    };
    const struct scrape_rules *rules = &scraper->rules;
    /* The first check may create the series that shows how probes are labelled. */
    const bool awaits_check =
        description.kind != DESCRIPTION_PROBLEM && rules->other_checks > 0 &&
        !reading->scrape.shows_routes &&
        now_ms <
            scraper->first_read_ms + rk_min_u64(check_interval_ms(scraper), FIRST_CHECK_MAX_MS);

    if (text_replace(&scraper->previous, description.text) || awaits_check) {
        scraper->repeats = 0;
    }
    if (++scraper->repeats >= REPEATS_BEFORE_LOG &&
        text_replace(&scraper->logged, description.text)) {
        fprintf(scraper->err, "raftkv: app run: %s: %s\n", prefixes[description.kind],
                description.text);
    }
}

/* The caller holds the mutex. */
static enum tally_state reading_add(struct scraper *scraper, struct reading *reading,
                                    uint64_t now_ms)
{
    const struct own_requests own = {.scrapes = exporter_requests_count(scraper->exporter),
                                     .check_rounds = (double)(now_ms - scraper->read_ms) /
                                                     (double)check_interval_ms(scraper)};

    if (!scraper->tally.has_last) {
        scraper->first_read_ms = now_ms;
    }
    scraper->read_ms = now_ms;
    const enum tally_state state = tally_add(&scraper->tally, &reading->scrape, own);
    if (state == TALLY_TRUSTED && reading->status != SCRAPE_UNMATCHED) {
        scraper->fresh_until_ms = now_ms + AGE_MAX_MS;
    } else if (scraper->tally.jumps_count > 0 || reading->status == SCRAPE_UNMATCHED) {
        scraper->fresh_until_ms = 0;
    }
    reading->is_per_worker = state == TALLY_PER_WORKER;
    reading->subtracts_scrapes = tally_subtracts_scrapes(&scraper->tally);
    return state;
}

/* Returns whether the counters are on probation. */
static bool scrape_take(struct scraper *scraper, uint64_t applied_ms)
{
    struct reading reading = {0};
    const bool is_read = scrape_fetch(scraper, &reading);
    const uint64_t now_ms = rk_boottime_ms();
    enum tally_state state = TALLY_TRUSTED;

    (void)pthread_mutex_lock(&scraper->mutex);
    const bool is_current = scraper->applied_ms == applied_ms;
    if (is_current && is_read) {
        state = reading_add(scraper, &reading, now_ms);
    }
    (void)pthread_mutex_unlock(&scraper->mutex);
    const uint64_t grace_ms =
        scraper->args->min_uptime_ms + (exporter_is_absent(scraper->exporter) ? LISTEN_MS : 0);
    const bool is_starting = !is_read && now_ms < applied_ms + grace_ms;
    if (!is_current || state == TALLY_PROBATION) {
        return state == TALLY_PROBATION;
    }
    const struct description description =
        description_make(&scraper->rules, &reading, &scraper->description);
    /* A rollout must not pass while an endpoint that has never been read may still be starting. */
    if (!is_starting || scraper->read_ms == 0) {
        (void)pthread_mutex_lock(&scraper->mutex);
        scraper->kind = description.kind;
        (void)text_replace(&scraper->source, description.text);
        (void)pthread_mutex_unlock(&scraper->mutex);
    }
    if (!is_starting) {
        reading_report(scraper, &reading, description, now_ms);
    }
    return false;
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
    return text == NULL || flag_check(err, flag, selector_parse(ret, rk_bytes_of(text)));
}

static void check_add(struct scraper *scraper, const char *check)
{
    struct scrape_rules *rules = &scraper->rules;

    if (strncasecmp(check, "grpc", strlen("grpc")) == 0) {
        rules->other_checks++;
    } else if (strncasecmp(check, "http", strlen("http")) == 0) {
        const struct rk_bytes path = path_find(check);
        /* With --probe-listen, this process repeats the cluster's plain HTTP checks. */
        const bool is_repeated = args_has(scraper->args, ARGS_PROBE_LISTEN) &&
                                 strncasecmp(check, "https", strlen("https")) != 0;

        *(path.size > 1 ? &rules->other_checks : &rules->root_checks) += is_repeated ? 2 : 1;
        scraper->check_paths[rules->paths.checks_count++] = path;
    }
}

static void scraper_start(struct scraper *scraper)
{
    const struct args *args = scraper->args;
    struct rk_buf url;

    scraper->rules.paths =
        (struct own_paths){.metrics = {path_find(args->metrics)}, .checks = scraper->check_paths};
    for (uint32_t i = 0; i < args->checks.count; i++) {
        check_add(scraper, args->checks.values[i]);
    }
    rk_buf_init(&scraper->description, UINT32_MAX); /* bounded like the URL */
    rk_buf_init(&scraper->previous, UINT32_MAX);
    rk_buf_init(&scraper->logged, UINT32_MAX);
    rk_buf_init(&scraper->source, UINT32_MAX);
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

/* The caller of these two functions holds the mutex. */
static void details_write(const struct scraper *scraper, bool has_source, struct rk_json *json)
{
    static const char *const states[] = {
        [DESCRIPTION_COUNTING] = "counting",
        [DESCRIPTION_INEXACT] = "inexact",
        [DESCRIPTION_IDLE] = "idle",
        [DESCRIPTION_PROBLEM] = "problem",
    };

    rk_json_member_u64(json, "Declined", scraper->tally.trusted.declined);
    if (scraper->tally.last.has_active) {
        rk_json_member_u64(json, "Active", scraper->tally.last.active);
    }
    if (has_source) {
        const struct rk_bytes text = rk_bytes_of((const char *)scraper->source.data);
        rk_json_member_text(json, "SourceState", states[scraper->kind]);
        rk_json_name(json, "Source");
        (void)rk_json_bytes(
            json, (struct rk_bytes){text.data,
                                    rk_utf8_prefix_size(text.data, text.size, SOURCE_SIZE_MAX)});
    }
}

static void traffic_write(const struct scraper *scraper, bool has_source, struct rk_json *json)
{
    const struct request_counts *counts = &scraper->tally.trusted;
    char seconds[RK_U64_DIGITS_MAX + sizeof(".000000")];

    (void)snprintf(seconds, sizeof(seconds), "%" PRIu64 ".%06" PRIu64,
                   counts->microseconds / US_PER_S, counts->microseconds % US_PER_S);
    rk_json_member_object_begin(json, "Traffic");
    rk_json_member_u64(json, "Requests", counts->requests);
    rk_json_member_u64(json, "Errors", counts->errors);
    rk_json_name(json, "Seconds");
    rk_json_number(json, rk_bytes_of(seconds));
    details_write(scraper, has_source, json);
    rk_json_object_end(json);
}

void scraper_write(struct scraper *scraper, struct rk_json *json)
{
    if (scraper == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&scraper->mutex);
    const bool is_fresh = rk_boottime_ms() < scraper->fresh_until_ms;
    const bool has_problem = scraper->kind == DESCRIPTION_PROBLEM;
    /* A failed scrape is no problem while the previous counts are still fresh. */
    if (is_fresh || has_problem) {
        traffic_write(scraper, scraper->source.size > 0 && is_fresh != has_problem, json);
    }
    (void)pthread_mutex_unlock(&scraper->mutex);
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
        rk_buf_done(&scraper->description);
        rk_buf_done(&scraper->previous);
        rk_buf_done(&scraper->logged);
        rk_buf_done(&scraper->source);
    }
    selector_done(&scraper->rules.requests);
    selector_done(&scraper->rules.errors);
    rk_heap_free(scraper);
}
