/* The request counts of `app run --metrics`. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/app/metrics/description.h"
#include "cli/app/metrics/tally.h"
#include "support/run.h"

static struct tally tally;

static void setup(void)
{
    tally = (struct tally){0};
}

static enum tally_state add(struct scrape scrape)
{
    return tally_add(&tally, &scrape, (struct own_requests){.scrapes = 1});
}

static void settle(struct scrape scrape)
{
    for (uint32_t i = 0; i < TALLY_PROBATION_SCRAPES; i++) {
        (void)add(scrape);
    }
    ck_assert_int_eq(add(scrape), TALLY_TRUSTED);
}

static enum scrape_status recording_add(const char *library, const char *suffix)
{
    static uint8_t text[32 << 10];
    static const struct scrape_rules rules;
    const char *top = getenv("srcdir");
    char path[1024];
    struct scrape scrape;

    (void)snprintf(path, sizeof(path), "%s/tests/fuzz/corpus/scrape/%s%s", top != NULL ? top : ".",
                   library, suffix);
    FILE *file = fopen(path, "re");
    ck_assert_msg(file != NULL, "cannot open %s", path);
    const struct rk_bytes bytes = {.data = text,
                                   .size = (uint32_t)fread(text, 1, sizeof(text), file)};
    ck_assert(feof(file) && fclose(file) == 0);
    const enum scrape_status status = scrape_parse(&rules, bytes, &scrape);
    settle(scrape);
    return status;
}

/* The recordings are real responses, without finite buckets and runtime metrics. Between the two of each library, the
 * server had six successes, two responses with status 500, one exception, one 404, four health probes and a scrape. */
static const struct {
    const char *name;
    enum scrape_status first;
    uint64_t time_ms;
} libraries[] = {
    {"micrometer", SCRAPE_NO_SERIES, 443}, /* Spring Boot 3.5 */
    {"otel", SCRAPE_NO_SERIES, 193},       /* OpenTelemetry 0.66b2 */
    {"otel_old", SCRAPE_NO_SERIES, 200},
    {"flask", SCRAPE_OK, 188},
    {"fastapi", SCRAPE_OK, 202},
    {"django", SCRAPE_OK, 200}, /* 220 ms in 11 observations */
};

START_TEST(each_library_counts_the_same_requests)
{
    ck_assert_int_eq(recording_add(libraries[_i].name, "_first"), libraries[_i].first);
    ck_assert_int_eq(recording_add(libraries[_i].name, ""), SCRAPE_OK);
    ck_assert_uint_eq(tally.trusted.requests, 10);
    ck_assert_uint_eq(tally.trusted.errors, 3);
    ck_assert_uint_eq(tally.trusted.declined, 1);
    ck_assert_uint_eq(tally.trusted.microseconds / 1000, libraries[_i].time_ms);
}
END_TEST

#define TOTAL  "http_requests_total"
#define OTEL   "http_server_duration_milliseconds_count"
#define SPRING "http_server_requests_seconds_count"
#define FASTAPI                                                                             \
    "http_request_duration_seconds_count{handler=\"/a\"} 7\n"                               \
    "http_request_duration_seconds_sum{handler=\"/a\"} 2\n" TOTAL                           \
    "{handler=\"/a\",status=\"2xx\"} 4\n" TOTAL "{handler=\"/a\",status=\"4xx\"} 2\n" TOTAL \
    "{handler=\"/a\",status=\"5xx\"} 1\n"
#define GRPC                                                                                 \
    "grpc_server_handled_total{grpc_code=\"OK\",grpc_service=\"grpc.health.v1.Health\"} 8\n" \
    "grpc_server_handled_total{grpc_code=\"NotFound\",grpc_service=\"Shop\"} 2\n"            \
    "grpc_server_handled_total{grpc_code=\"Internal\",grpc_service=\"Shop\"} 1\n"            \
    "grpc_server_handling_seconds_count{grpc_service=\"Shop\"} 3\n"                          \
    "grpc_server_handling_seconds_sum{grpc_service=\"Shop\"} 1\n"
#define THROWN                                                       \
    SPRING "{exception=\"None\",status=\"200\"} 1\n" SPRING          \
           "{exception=\"IOException\",status=\"200\"} 2\n" SPRING   \
           "{exception=\"BindException\",status=\"400\"} 4\n" SPRING \
           "{exception=\"none\",status=\"500\"} 8\n"
#define RPC                                                                                        \
    "# TYPE rpc_ms summary\nrpc_ms_count{m=\"a.b\",result=\"OK\"} "                                \
    "5\nrpc_ms_sum{m=\"a.b\",result=\"OK\"} 2\n"                                                   \
    "rpc_ms_count{m=\"axb\",result=\"Internal\"} 2\nrpc_ms_sum{m=\"axb\",result=\"Internal\"} 1\n" \
    "rpc_ms_count 1\nrpc_ms_sum 4\nfailed_total 3\njobs_total 9\n"

/* clang-format off */
static const struct {
    const char *select;
    const char *errors;
    const char *text;
    enum scrape_status status;
    uint64_t sums[3];
} cases[] = {
    {NULL, NULL, "\xef\xbb\xbf" TOTAL " { code = \"503\", } 1.2E1 1700000000\r\n\r\n\t"
                 TOTAL "{code=\"200\"} 3 # {trace_id=\"a\"} 1", SCRAPE_OK, {15, 12}},
    {NULL, NULL, TOTAL "{path=\"\\\",code=\\\"500\\\"} 7 \\\\\",code=\"404\"} 2\n", SCRAPE_OK, {2}},
    {NULL, NULL, TOTAL "{code=\"200\",path=\"/\"} 1\n" TOTAL "{code=\"200\",path=\"/up/\"} 2\n"
                 TOTAL "{code=\"200\",path=\"/p\"} 4\n" TOTAL "{code=\"200\",path=\"/pets/health\"} 8\n"
                 TOTAL "{code=\"503\",path=\"/shop/up\"} 16\n", SCRAPE_OK, {13}},
    {NULL, NULL, "other{ NaN\n" TOTAL "{code=\"200\"} 1\n" TOTAL "_x{code=\"500\"} 1\n", SCRAPE_OK, {1}},
    {NULL, NULL, "http_server_request_duration_seconds_count{error_type=\"EOF\"} 1", SCRAPE_OK, {1, 1}},
    {NULL, NULL, "<html>\n", SCRAPE_OTHER_FORMAT, {0}},
    {NULL, NULL, "", SCRAPE_NO_SERIES, {0}},
    {NULL, NULL, TOTAL "{status=\"error\"} 1\n", SCRAPE_NO_STATUS, {0}},
    {NULL, NULL, TOTAL "{code=\"200\"} 1\n" TOTAL "{code=\"50", SCRAPE_MALFORMED, {0}},
    {NULL, NULL, TOTAL "{code=\"200\"} NaN\n", SCRAPE_MALFORMED, {0}},
    {NULL, NULL, TOTAL "{code=\"200\"} +Inf\n", SCRAPE_MALFORMED, {0}},
    {NULL, NULL, TOTAL "{code=\"200\"} -1\n", SCRAPE_MALFORMED, {0}},
    {NULL, NULL, TOTAL "{code=\"200\"} 1,5\n", SCRAPE_MALFORMED, {0}},
    {"{code=~\"2..|429\"}", "{code='429'}", TOTAL "{code=\"429\"} 1\n" TOTAL "{code=\"404\"} 2\n"
                 "http_request_duration_seconds_sum 3\n", SCRAPE_OK, {1, 1, 3000000}},
    {"rpc_ms", NULL, RPC, SCRAPE_NO_STATUS, {0}},
    {"rpc_ms", "{result!~\"OK|\"}", RPC, SCRAPE_OK, {8, 2, 7000}},
    {"rpc_ms_count{m=~\"a\\\\.b\"}", "{result!=\"OK\"}", RPC, SCRAPE_OK, {5, 0, 2000}},
    {"rpc_ms{m=~\"a\"}", "{result!=\"OK\"}", RPC, SCRAPE_NO_SERIES, {0}},
    {"jobs_total", "failed_total", RPC, SCRAPE_OK, {9, 3}},
    /* exceptions */
    {NULL, NULL, THROWN, SCRAPE_OK, {15, 10}},
    {NULL, "{status=\"400\"}", THROWN, SCRAPE_OK, {15, 6}},
    {NULL, "{status=\"500\",exception=~\".*\"}", THROWN, SCRAPE_OK, {15, 8}},
    {NULL, NULL, OTEL "{http_status_code=\"\"} 3\n", SCRAPE_OK, {3, 3}},
    {NULL, NULL, OTEL "{http_method=\"GET\"} 3\n" OTEL "{http_status_code=\"200\"} 4\n", SCRAPE_OK, {7, 3}},
    {NULL, NULL, OTEL "{http_method=\"GET\"} 3\n", SCRAPE_NO_STATUS, {0}},
    {"a_total", "{code!=\"\"}", "a_total{code=\"\"} 3\na_total{code=\"E1\"} 1\n", SCRAPE_OK, {4, 1}},
    /* statuses on a second metric */
    {NULL, "{status=~\"4xx|5xx\"}", FASTAPI, SCRAPE_OK, {7, 3, 2000000}},
    {NULL, "{status!=\"2xx\"}", FASTAPI, SCRAPE_OK, {7, 3, 2000000}},
    {NULL, NULL, GRPC, SCRAPE_OK, {3, 1, 1000000}},
    {"grpc_server_handling_seconds", "{grpc_code!=\"OK\"}", GRPC, SCRAPE_OK, {3, 3, 1000000}},
    /* probes */
    {"a_total", NULL, "a_total{code=\"200\",url=\"/healthz\"} 1\na_total{code=\"200\",url=\"/a\"} 2\n"
                 "a_total{code=\"200\",view=\"shop.health_check\"} 4\n", SCRAPE_OK, {2}},
    {"a_total", NULL, "a_total{code=\"200\",url=\"/ready\"} 1\na_total{code=\"200\",url=\"/orders/ready\"} 2\n"
                 "a_total{code=\"503\",url=\"/health/live\"} 4\n", SCRAPE_OK, {2}},
    /* units */
    {NULL, NULL, "http_server_duration_count{http_status_code=\"200\"} 1\nhttp_server_duration_sum 2\n",
                 SCRAPE_OK, {1, 0, 2000}},
    {NULL, NULL, "http_server_request_duration_count{http_response_status_code=\"200\"} 1\n"
                 "http_server_request_duration_sum 2\n", SCRAPE_OK, {1, 0, 2000000}},
    /* selectors that can never match, and those that only have not matched yet */
    {NULL, "{code=\"5xx\"}", FASTAPI, SCRAPE_IMPOSSIBLE_ERRORS, {0}},
    {NULL, "{code!=\"2xx\"}", FASTAPI, SCRAPE_IMPOSSIBLE_ERRORS, {0}},
    {NULL, "{status=\"500\"}", FASTAPI, SCRAPE_IMPOSSIBLE_ERRORS, {0}},
    {NULL, "{status=\"5xx\"}", THROWN, SCRAPE_IMPOSSIBLE_ERRORS, {0}},
    {NULL, "{status=\"3xx\"}", FASTAPI, SCRAPE_OK, {7, 0, 2000000}},
    {NULL, "{error_type!=\"\"}", OTEL "{http_status_code=\"200\"} 4\n", SCRAPE_OK, {4}},
    {"{job=\"shop\"}", NULL, FASTAPI, SCRAPE_IMPOSSIBLE_REQUESTS, {0}},
    {"{handler=\"/b\"}", NULL, FASTAPI, SCRAPE_UNMATCHED, {0}},
    {"misspelled", NULL, FASTAPI, SCRAPE_UNMATCHED, {0}},
    {NULL, NULL, "shop_total{code=\"200\"} 1\n", SCRAPE_UNMATCHED, {0}},
    {"{path=\"/b\"}", NULL, TOTAL "{code=\"200\",path=\"/healthz\"} 1\n", SCRAPE_NO_SERIES, {0}},
    {"orders_total", NULL, TOTAL "{code=\"200\"} 1\n", SCRAPE_NO_SERIES, {0}},
    {NULL, NULL, "http_client_requests_total{code=\"200\"} 1\n", SCRAPE_NO_SERIES, {0}},
};
/* clang-format on */

START_TEST(response_is_summed_or_rejected)
{
    const struct rk_bytes paths[] = {rk_bytes_of("/"), rk_bytes_of("/shop/up")};
    struct scrape_rules rules = {.paths = {.checks = paths, .checks_count = 2}};
    struct scrape scrape;

    ck_assert(cases[_i].select == NULL ||
              selector_parse(&rules.requests, rk_bytes_of(cases[_i].select)) == NULL);
    ck_assert(cases[_i].errors == NULL ||
              selector_parse(&rules.errors, rk_bytes_of(cases[_i].errors)) == NULL);
    ck_assert_int_eq(scrape_parse(&rules, rk_bytes_of(cases[_i].text), &scrape), cases[_i].status);
    ck_assert_mem_eq(scrape.sums, cases[_i].sums, sizeof(cases[_i].sums));
    selector_done(&rules.requests);
    selector_done(&rules.errors);
}
END_TEST

/* clang-format off */
static const struct {
    const char *errors;
    const char *text;
    enum description_kind kind;
    const char *description;
} descriptions[] = {
    {NULL, FASTAPI, DESCRIPTION_COUNTING,
     "counting requests in http_requests_total, with latency from http_request_duration_seconds; "
     "failures are 5xx responses and exceptions; probes are excluded by their route"},
    {"{code=\"429\"}", TOTAL "{code=\"200\"} 1\n", DESCRIPTION_INEXACT,
     "counting requests in http_requests_total, without latency; failures are {code=\"429\"} and "
     "exceptions; no label shows the route of probes, so RaftKV's own checks are subtracted; "
     "such probes from others count as requests"},
    {"failed_total", GRPC, DESCRIPTION_INEXACT,
     "counting requests in grpc_server_handled_total, with latency from "
     "grpc_server_handling_seconds; failures are failed_total, but the endpoint has "
     "no such metric yet; probes are excluded by their route"},
    {"{status=\"500\"}", FASTAPI, DESCRIPTION_PROBLEM,
     "--metrics-errors cannot work: http_requests_total has no label \"status\" with such values"},
    {NULL, "# TYPE " TOTAL " counter\n", DESCRIPTION_IDLE, "the request metric has no series yet"},
};
/* clang-format on */

START_TEST(description_names_the_metric_or_the_problem)
{
    struct scrape_rules rules = {.other_checks = 1};
    struct reading reading = {0};
    struct rk_buf buf;

    rk_buf_init(&buf, UINT32_MAX);
    ck_assert(descriptions[_i].errors == NULL ||
              selector_parse(&rules.errors, rk_bytes_of(descriptions[_i].errors)) == NULL);
    reading.status = scrape_parse(&rules, rk_bytes_of(descriptions[_i].text), &reading.scrape);
    const struct description description = description_make(&rules, &reading, &buf);
    ck_assert_str_eq(description.text, descriptions[_i].description);
    ck_assert_int_eq(description.kind, descriptions[_i].kind);
    selector_done(&rules.errors);
    rk_buf_done(&buf);
}
END_TEST

/* clang-format off */
static const struct {
    const char *text;
    uint64_t declined;
    int64_t active;
} outcomes[] = {
    {TOTAL "{code=\"302\"} 1\n" TOTAL "{code=\"304\"} 2\n" TOTAL "{code=\"403\"} 4\n" TOTAL "{code=\"503\"} 8\n"
     TOTAL "{code=\"404\",path=\"/healthz\"} 16\n", 5, -1},
    {THROWN SPRING "{exception=\"IOException\",status=\"302\"} 16\n", 4, -1},
    {GRPC, 2, -1},
    {FASTAPI "http_requests_inprogress 0\n", 2, 0},
    {FASTAPI "http_server_active_requests{http_method=\"GET\"} 1\nhttp_requests_in_flight 50\n"
     "http_server_active_requests{http_method=\"PUT\"} 7\n", 2, 7},
    {FASTAPI "http_requests_in_flight NaN\nhttp_requests_in_flight -1\n", 2, -1},
};
/* clang-format on */

START_TEST(declined_and_active_requests_are_counted)
{
    static const struct scrape_rules rules;
    struct scrape scrape;

    ck_assert_int_eq(scrape_parse(&rules, rk_bytes_of(outcomes[_i].text), &scrape), SCRAPE_OK);
    ck_assert_uint_eq(scrape.sums[SCRAPE_DECLINED], outcomes[_i].declined);
    ck_assert_int_eq(scrape.has_active ? (int64_t)scrape.active : -1, outcomes[_i].active);
}
END_TEST

/* No label shows the route. Between two scrapes, users get three responses with status 200 and one redirect. */
START_TEST(redirect_of_a_scrape_is_not_a_declined_request)
{
    for (uint64_t i = 0; i <= 20; i++) {
        const struct scrape scrape = {.family = 1,
                                      .sums = {[SCRAPE_REQUESTS] = 6 * i,
                                               [SCRAPE_MIXED] = 6 * i,
                                               [SCRAPE_DECLINED] = 2 * i,
                                               [SCRAPE_MIXED_DECLINED] = 2 * i}};
        (void)tally_add(&tally, &scrape, (struct own_requests){.scrapes = 2});
    }
    ck_assert_uint_eq(tally.trusted.requests, 80);
    ck_assert_uint_eq(tally.trusted.declined, 20);
}
END_TEST

static const char *const invalid[] = {"",          "{}",        "a b",         "a{b}",
                                      "a{b=c}",    "a{b=\"c\"", "rate(a[1m])", "{a=~\"(\"}",
                                      "{a~\"b\"}", "{a!\"b\"}", "{a!=~\"b\"}", "{a=\"\\"};

START_TEST(invalid_selector_is_rejected)
{
    struct selector selector;

    ck_assert_ptr_nonnull(selector_parse(&selector, rk_bytes_of(invalid[_i])));
    selector_done(&selector);
}
END_TEST

static struct scrape counted(uint64_t requests)
{
    return (struct scrape){.family = 1, .sums = {requests, requests / 10, requests * 7, requests}};
}

START_TEST(counts_accumulate_whether_or_not_counters_survive_a_restart)
{
    for (uint64_t round = 0; round < 10; round++) {
        const uint64_t first = _i == 0 ? 0 : round * 100;
        tally_restart(&tally);
        settle(counted(first));
        settle(counted(first + 100));
    }
    ck_assert_uint_eq(tally.trusted.requests, 1000);
    ck_assert_uint_eq(tally.trusted.errors, 100);
    ck_assert_uint_eq(tally.trusted.microseconds, 7000);
}
END_TEST

START_TEST(occasional_replacement_of_a_single_worker_is_tolerated)
{
    for (uint32_t i = 0; i < 60; i++) {
        settle(counted(i % 6));
    }
    ck_assert_uint_eq(tally.trusted.requests, 50);
}
END_TEST

START_TEST(counters_per_worker_are_never_trusted)
{
    static const uint64_t seen[] = {6, 6, 5, 4, 4, 6};
    struct scrape scrape;

    for (uint32_t i = 0; i < 200; i++) {
        scrape = counted(seen[(i + (uint32_t)_i) % 6] + i / 12);
        const enum tally_state state = add(scrape);
        ck_assert(state == TALLY_PER_WORKER || (state == TALLY_PROBATION && i < 20));
        if (i % 50 == 49) {
            tally_restart(&tally);
        }
    }
    scrape = counted(500);
    for (uint32_t i = 0; i < TALLY_QUIET_SCRAPES; i++) {
        ck_assert_int_eq(add(scrape), TALLY_PER_WORKER);
    }
    settle(scrape);
    settle(counted(503));
    ck_assert_uint_eq(tally.trusted.requests, 3);
}
END_TEST

START_TEST(return_to_a_busier_worker_is_not_growth)
{
    const struct scrape other = counted(2);

    settle(counted(900));
    ck_assert_int_eq(add(other), TALLY_PROBATION);
    settle(counted(900));
    ck_assert_uint_eq(tally.trusted.requests, 0);
}
END_TEST

START_TEST(frequently_recycled_worker_stays_trusted)
{
    for (uint32_t cycle = 0; cycle < 20; cycle++) {
        settle(counted(0));
        for (uint64_t requests = 10; requests <= 60; requests += 10) {
            ck_assert_int_eq(add(counted(requests)), TALLY_TRUSTED);
        }
    }
    ck_assert_uint_eq(tally.trusted.requests, 1200);
    ck_assert_uint_eq(tally.trusted.errors, 120);
}
END_TEST

START_TEST(workers_that_take_long_turns_are_not_a_recycled_worker)
{
    enum tally_state state = TALLY_TRUSTED;

    for (uint32_t i = 0; i < 200; i++) {
        state = add(counted(i / 20 % 2 == 0 ? 900 : _i == 0 ? 100 : 800));
    }
    ck_assert_int_eq(state, TALLY_PER_WORKER);
    ck_assert_uint_eq(tally.trusted.requests, 0);
}
END_TEST

START_TEST(huge_counters_stay_in_the_range_of_a_heartbeat)
{
    const uint64_t huge = UINT64_C(1) << 53;
    const uint64_t values[] = {0, 10, huge, huge + 20};

    for (uint32_t i = 0; i < 4; i++) {
        settle((struct scrape){.family = 1, .sums = {values[i]}});
    }
    ck_assert_uint_eq(tally.trusted.requests, 30);
    tally.pending.requests = huge - 1;
    settle((struct scrape){.family = 1, .sums = {huge + 25}});
    ck_assert_uint_eq(tally.trusted.requests, 5);
}
END_TEST

/* The labels of the successful requests of users, of checks and of scrapes. NULL means that they are not counted. */
static const struct {
    const char *users;
    const char *checks;
    const char *scrapes;
    bool checks_root;
    uint64_t tolerance;
} layouts[] = {
    {"", "", "", false, 2},
    {"", "", NULL, false, 2},
    {"view=\"buy\"", "view=\"ping\"", "view=\"metrics\"", false, 2},
    {"path=\"/\"", "path=\"/\"", "path=\"/metrics\"", true, 2},
    {"path=\"/a\"", "path=\"/healthz\"", "", false, 0},
    {"path=\"/a\"", NULL, NULL, false, 0},
    {"method=\"POST\"", NULL, NULL, false, 0},
};

static void sample_append(struct rk_buf *text, const char *labels, uint32_t code, uint32_t count)
{
    if (labels != NULL) {
        rk_buf_printf(text, TOTAL "{code=\"%u\",%s} %u\n", code, labels, count);
    }
}

/* A check arrives every 10 scrapes. After 200 idle scrapes, users send 3 good requests and a failing one for each of 100. */
START_TEST(own_checks_and_scrapes_are_not_traffic)
{
    const struct scrape_rules rules = {.root_checks = layouts[_i].checks_root,
                                       .other_checks = !layouts[_i].checks_root};
    struct rk_buf text;
    struct scrape scrape;

    rk_buf_init(&text, UINT32_MAX);
    for (uint32_t i = 0; i <= 300; i++) {
        const uint32_t busy = i > 200 ? i - 200 : 0;

        rk_buf_reset(&text);
        sample_append(&text, layouts[_i].users, 200, 3 * busy);
        sample_append(&text, layouts[_i].users, 500, busy);
        sample_append(&text, layouts[_i].checks, 200, (i + 7) / 10);
        sample_append(&text, layouts[_i].scrapes, 200, i);
        ck_assert_int_eq(scrape_parse(&rules, rk_buf_bytes(&text), &scrape), SCRAPE_OK);
        (void)tally_add(&tally, &scrape, (struct own_requests){.scrapes = 1, .check_rounds = 0.1});
        ck_assert(busy > 0 || tally.trusted.requests == 0);
    }
    ck_assert_uint_le(tally.trusted.requests, 400);
    ck_assert_uint_ge(tally.trusted.requests, 400 - layouts[_i].tolerance);
    ck_assert_uint_eq(tally.trusted.errors, 100);
    rk_buf_done(&text);
}
END_TEST

TEST_SUITE(scrape)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, description_names_the_metric_or_the_problem, 0,
                        sizeof(descriptions) / sizeof(descriptions[0]));
    tcase_add_loop_test(tcase, own_checks_and_scrapes_are_not_traffic, 0,
                        sizeof(layouts) / sizeof(layouts[0]));
    tcase_add_loop_test(tcase, declined_and_active_requests_are_counted, 0,
                        sizeof(outcomes) / sizeof(outcomes[0]));
    tcase_add_test(tcase, redirect_of_a_scrape_is_not_a_declined_request);
    tcase_add_test(tcase, frequently_recycled_worker_stays_trusted);
    tcase_add_loop_test(tcase, workers_that_take_long_turns_are_not_a_recycled_worker, 0, 2);
    tcase_add_test(tcase, huge_counters_stay_in_the_range_of_a_heartbeat);
    tcase_add_loop_test(tcase, each_library_counts_the_same_requests, 0,
                        sizeof(libraries) / sizeof(libraries[0]));
    tcase_add_loop_test(tcase, response_is_summed_or_rejected, 0, sizeof(cases) / sizeof(cases[0]));
    tcase_add_loop_test(tcase, invalid_selector_is_rejected, 0,
                        sizeof(invalid) / sizeof(invalid[0]));
    tcase_add_loop_test(tcase, counts_accumulate_whether_or_not_counters_survive_a_restart, 0, 2);
    tcase_add_test(tcase, occasional_replacement_of_a_single_worker_is_tolerated);
    tcase_add_loop_test(tcase, counters_per_worker_are_never_trusted, 0, 6);
    tcase_add_test(tcase, return_to_a_busier_worker_is_not_growth);
}
