/* The request counts of `app run --metrics`. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/app/metrics/tally.h"
#include "cli/output.h"
#include "support/run.h"

static struct tally tally;

static void setup(void)
{
    tally = (struct tally){0};
}

static void settle(struct scrape scrape)
{
    for (uint32_t i = 0; i < TALLY_PROBATION_SCRAPES; i++) {
        (void)tally_add(&tally, &scrape);
    }
    ck_assert_int_eq(tally_add(&tally, &scrape), TALLY_TRUSTED);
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
    {"micrometer", SCRAPE_UNRECOGNIZED, 443}, /* Spring Boot 3.5 */
    {"otel", SCRAPE_UNRECOGNIZED, 193},       /* OpenTelemetry 0.66b2 */
    {"otel_old", SCRAPE_UNRECOGNIZED, 200},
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
    ck_assert_uint_eq(tally.trusted.microseconds / 1000, libraries[_i].time_ms);
}
END_TEST

#define TOTAL "http_requests_total"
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
    {NULL, NULL, "<html>\n", SCRAPE_UNRECOGNIZED, {0}},
    {NULL, NULL, "", SCRAPE_UNRECOGNIZED, {0}},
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
    {"rpc_ms{m=~\"a\"}", "{result!=\"OK\"}", RPC, SCRAPE_UNRECOGNIZED, {0}},
    {"jobs_total", "failed_total", RPC, SCRAPE_OK, {9, 3}},
};
/* clang-format on */

START_TEST(response_is_summed_or_rejected)
{
    const struct rk_bytes paths[] = {output_text("/"), output_text("/shop/up")};
    struct scrape_rules rules = {.probe_paths = paths, .probe_paths_count = 2};
    struct scrape scrape;

    ck_assert(cases[_i].select == NULL ||
              selector_parse(&rules.requests, output_text(cases[_i].select)) == NULL);
    ck_assert(cases[_i].errors == NULL ||
              selector_parse(&rules.errors, output_text(cases[_i].errors)) == NULL);
    ck_assert_int_eq(scrape_parse(&rules, output_text(cases[_i].text), &scrape), cases[_i].status);
    ck_assert_mem_eq(scrape.sums, cases[_i].sums, sizeof(cases[_i].sums));
    selector_done(&rules.requests);
    selector_done(&rules.errors);
}
END_TEST

static const char *const invalid[] = {"",          "{}",        "a b",         "a{b}",
                                      "a{b=c}",    "a{b=\"c\"", "rate(a[1m])", "{a=~\"(\"}",
                                      "{a~\"b\"}", "{a!\"b\"}", "{a!=~\"b\"}", "{a=\"\\"};

START_TEST(invalid_selector_is_rejected)
{
    struct selector selector;

    ck_assert_ptr_nonnull(selector_parse(&selector, output_text(invalid[_i])));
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
        const enum tally_state state = tally_add(&tally, &scrape);
        ck_assert(state == TALLY_PER_WORKER || (state == TALLY_PROBATION && i < 20));
        if (i % 50 == 49) {
            tally_restart(&tally);
        }
    }
    scrape = counted(500);
    for (uint32_t i = 0; i < TALLY_QUIET_SCRAPES; i++) {
        ck_assert_int_eq(tally_add(&tally, &scrape), TALLY_PER_WORKER);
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
    ck_assert_int_eq(tally_add(&tally, &other), TALLY_PROBATION);
    settle(counted(900));
    ck_assert_uint_eq(tally.trusted.requests, 0);
}
END_TEST

TEST_SUITE(scrape)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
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
