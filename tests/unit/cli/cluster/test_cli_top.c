/* The problems that raftkv top and doctor report, and the progress line. */
#include <string.h>

#include "cli/cluster/overview.h"
#include "cli/progress.h"
#include "unit/cli/cli_process.h"

/* n2 as the leader n1 lists it. */
static const struct {
    const char *listed;
    const char *problem;
    int spare_voters;
} followers[] = {
    {"\"contact_age_ms\":5,\"last_index\":1000", "", 1},
    {"\"contact_age_ms\":65000", "n2 does not answer the leader: no response at b:1 for 65 s.", 0},
    {"\"contact_age_ms\":null,\"seen\":false",
     "n2 does not answer the leader: it has never come up at b:1.", 0},
    {"\"contact_age_ms\":5,\"last_index\":1001",
     "n2 is catching up: it has stored 0 of 1001 log entries.", 1},
    {"\"contact_age_ms\":5,\"differs_at\":7",
     "n2 has diverged from the other members: its state differs at entry 7.", 0},
};

START_TEST(follower_of_an_older_leader_is_judged_by_the_member_list)
{
    static const struct survey survey = {
        .rows = {{.id = 1, .name = "n1", .membership = "voter"},
                 {.id = 2, .name = "n2", .membership = "voter", .peer_address = "b:1"},
                 {.id = 3, .name = "n3", .membership = "voter"}},
        .rows_count = 3};
    static struct overview overview;
    char text[FINDING_LINE_SIZE];

    (void)snprintf(text, sizeof(text),
                   "[{\"leader\":\"n1\"},[{\"id\":1},{\"id\":2,%s},{\"id\":3,\"contact_age_ms\":5,"
                   "\"match_index\":999}],[]]",
                   followers[_i].listed);
    json_t *all = json_loads(text, 0, NULL);
    const struct reports reports = {.status = json_array_get(all, 0),
                                    .leader_members = json_array_get(all, 1),
                                    .critical = json_array_get(all, 2)};
    overview_assess(&survey, &reports, 0, &overview);
    ck_assert_str_eq(overview.findings.count > 0 ? finding_line(overview.findings.items, text) : "",
                     followers[_i].problem);
    ck_assert_int_eq(overview.spare_voters, followers[_i].spare_voters);
    json_decref(all);
}
END_TEST

START_TEST(worst_comes_first_and_maintenance_is_no_problem)
{
    static const struct http_stub_answer answers[] = {
        {"/v1/status/node", ANSWER("200") "{\"node\":\"n1\",\"leader\":\"n1\",\"disk_nearly_full\":"
                                          "true,\"tls\":{\"expires\":\"2001-02-03T04:05:06Z\"}}"},
        {"/v1/health/state/critical?stale",
         ANSWER("200") "[{\"CheckID\":\"_service_maintenance:a\"},{\"CheckID\":\"web\",\"Node\":"
                       "\"m4\"}]"},
        {NULL, ANSWER("403") "ACL not found"}};
    struct http_stub *node = http_stub_start(answers, 3);

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", http_stub_port(node));
    ck_assert_int_eq(RUN("top"), CLI_DONE);
    ck_assert_begins(out_text, "FAIL  n1 has a certificate that has expired: ");
    ck_assert_contains(out_text, "\nFAIL  n1 has a disk that is nearly full: ");
    ck_assert_contains(out_text,
                       "\nWARN  Health checks are failing: 1 is critical, namely web on m4.\n"
                       "WARN  The cluster was not fully checked: Only the nodes of --addr");
    ck_assert_ptr_null(strchr(out_text, '\033'));
    http_stub_stop(node);
}
END_TEST

START_TEST(doctor_shows_unknown_kinds_and_keeps_their_text_harmless)
{
    static const struct http_stub_answer answers[] = {
        {"/v1/status/node", ANSWER("200") "{\"node\":\"n1\",\"leader\":\"n1\"}"},
        {"/v1/status/findings",
         ANSWER("200") "{\"findings\":[{\"kind\":\"new\",\"severity\":\"dire\",\"problem\":\"n1 "
                       "burns\","
                       "\"evidence\":\"a\\u001b[2J\\nb\",\"remedy\":\"Cool it.\"}]}"},
        {NULL, ANSWER("200") "[]"}};
    struct http_stub *node = http_stub_start(answers, 3);

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", http_stub_port(node));
    ck_assert_int_eq(RUN("doctor"), CLI_REFUSED);
    ck_assert_begins(out_text, "WARN  n1 burns: a?[2J?b.\n      Cool it.\n");
    ck_assert_contains(out_text, "\nFound 1 problem, and could not check everything.\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(full_list_drops_the_least_severe_findings)
{
    static struct findings findings;
    char name[16];

    findings_clear(&findings);
    for (uint32_t i = 0; i <= FINDINGS_MAX; i++) {
        FINDING_SET(name, "a%u", i);
        findings_add(&findings, finding_of(FINDING_APP_NO_POLICY, name, "evidence"));
    }
    findings_add(&findings, finding_of(FINDING_STALLED, "n1", "evidence"));
    findings_add(&findings, finding_of(FINDING_STALLED, "n1", "the same again"));
    ck_assert_uint_eq(findings.count, FINDINGS_MAX);
    ck_assert_uint_eq(findings.omitted_count, 2);

    const uint64_t summary = findings_summary(&findings);
    findings_clear(&findings);
    findings_add_summary(&findings, "n1", summary | UINT64_C(1) << 52);
    ck_assert_uint_eq(findings.count, 2);
    ck_assert(finding_is(&findings.items[0], FINDING_STALLED));
    ck_assert(finding_is(&findings.items[1], FINDING_UNCHECKED));
}
END_TEST

static const char *line_at(struct progress *progress, uint64_t at_s, uint64_t done,
                           uint32_t columns)
{
    static char line[PROGRESS_LINE_SIZE];

    progress_line(progress, (struct progress_mark){at_s * 1000, done}, columns, line);
    return line;
}

START_TEST(time_left_follows_the_recent_rate)
{
    struct progress keys = {.what = "importing", .unit = "keys", .total = 2000};

    ck_assert_str_eq(line_at(&keys, 1, 100, 60), "importing 5%, 100 of 2000 keys");
    ck_assert_str_eq(line_at(&keys, 6, 600, 80),
                     "importing [###.......] 30%, 600 of 2000 keys, 100/s, 14s left");
    ck_assert_contains(line_at(&keys, 11, 650, 80), " 10/s, 2m15s left");
    ck_assert_str_eq(line_at(&keys, 12, 0, 60), "importing 0%, 0 of 2000 keys");
}
END_TEST

START_TEST(work_of_unknown_size_has_a_rate_and_no_end)
{
    struct progress bytes = {.what = "saving"};

    ck_assert_str_eq(line_at(&bytes, 1, 0, 80), "saving 0.0 MiB");
    ck_assert_str_eq(line_at(&bytes, 3, 3 << 20, 80), "saving 3.0 MiB, 1.5 MiB/s");
}
END_TEST

void top_tests_add(TCase *tcase)
{
    tcase_add_loop_test(tcase, follower_of_an_older_leader_is_judged_by_the_member_list, 0,
                        sizeof(followers) / sizeof(followers[0]));
    tcase_add_test(tcase, worst_comes_first_and_maintenance_is_no_problem);
    tcase_add_test(tcase, doctor_shows_unknown_kinds_and_keeps_their_text_harmless);
    tcase_add_test(tcase, full_list_drops_the_least_severe_findings);
    tcase_add_test(tcase, time_left_follows_the_recent_rate);
    tcase_add_test(tcase, work_of_unknown_size_has_a_rate_and_no_end);
}
