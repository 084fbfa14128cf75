/* The problems that raftkv top and doctor report, and the progress line. */
#include <string.h>

#include "api/findings/rules.h"
#include "cli/cluster/comparisons.h"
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

START_TEST(member_list_stands_in_for_the_findings_of_the_leader)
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

START_TEST(members_with_different_versions_are_named)
{
    static const struct survey survey = {.rows = {{.id = 1, .name = "n1", .version = "0.10.0"},
                                                  {.id = 2, .name = "n2", .version = "0.9.0"}},
                                         .rows_count = 2};
    static const struct reports reports;
    static struct findings findings;

    findings_clear(&findings);
    comparisons_check(&survey, &reports, 0, &findings);
    ck_assert_uint_eq(findings.count, 1);
    ck_assert(finding_is(&findings.items[0], FINDING_VERSIONS_DIFFER));
    ck_assert_contains(findings.items[0].evidence, "0.10.0 on n1, 0.9.0 on n2");
}
END_TEST

/* Returns what a node with this view serves. */
static json_t *findings_of(const struct node_view *view)
{
    static struct findings findings;
    json_t *list = json_array();

    findings_clear(&findings);
    rules_check_condition(view, 0, &findings);
    for (uint32_t i = 0; i < findings.count; i++) {
        const struct finding *it = &findings.items[i];
        json_array_append_new(list, json_pack("{ssssss}", "kind", it->kind, "member", it->member,
                                              "severity", finding_severity_names[it->severity]));
    }
    return json_pack("{so}", "findings", list);
}

static const struct {
    uint64_t sync_ms;
    bool is_n2_cut_off;
    const char *n2_error;
    const char *n2_role;
    const char *first;
    const char *advice;
} outages[] = {
    {140, false, "", "follower", "slow-disk", "Speed up the slow disks"},
    {140, false, "", "recovering", "slow-disk", "Disaster recovery"},
    {140, false, "", "waiting", "slow-disk", "Disaster recovery"},
    {80, false, "", "follower", "no-leader", "repair the network"},
    {500, true, "", "follower", "no-leader", "repair the network"},
    {500, false, "refused", "", "no-answer", "Start a majority"}, /* n1 has yet to notice */
};

START_TEST(slow_disk_comes_first_only_if_it_explains_the_outage)
{
    static struct survey survey = {.rows = {{.id = 1, .name = "n1"}, {.id = 2, .name = "n2"}},
                                   .rows_count = 2};
    static struct overview overview;
    const struct node_view view = {
        .node_name = "n1",
        .not_ready_reason = "no leader is known",
        .vitals = {.sync_us = outages[_i].sync_ms * 1000, .election_timeout_ms = 400},
        .members = {{.is_voter = true},
                    {.is_voter = true, .is_cut_off = outages[_i].is_n2_cut_off}},
        .members_count = 2};
    struct reports reports = {.members = {{.findings = findings_of(&view)}},
                              .status = json_object()};

    FINDING_SET(survey.rows[1].why, "%s", outages[_i].n2_error);
    FINDING_SET(survey.rows[1].role, "%s", outages[_i].n2_role);
    overview_assess(&survey, &reports, 0, &overview);
    const struct finding *it = overview.findings.items;
    ck_assert_str_eq(it->kind, outages[_i].first);
    while (!finding_is(it, FINDING_NO_LEADER)) {
        ck_assert(++it < overview.findings.items + overview.findings.count);
    }
    ck_assert_contains(it->remedy, outages[_i].advice);
    reports_done(&reports);
}
END_TEST

START_TEST(slow_disk_of_a_ready_member_is_the_first_warning)
{
    static struct overview overview;
    const struct node_view view = {
        .is_current = true,
        .vitals = {.sync_us = 500000, .delay_ms = 2000, .election_timeout_ms = 400}};

    findings_clear(&overview.findings);
    rules_check_condition(&view, 0, &overview.findings);
    findings_add(&overview.findings, finding_of(FINDING_UNREACHABLE, "n2", "evidence"));
    overview_sort(&overview);
    ck_assert_str_eq(overview.findings.items[0].kind, "unreachable");
    ck_assert_str_eq(overview.findings.items[1].kind, "slow-disk");
    ck_assert_str_eq(overview.findings.items[2].kind, "overloaded");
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
    findings_add_summary(&findings, "n1", summary | UINT64_C(2) << FINDING_KINDS_COUNT);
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
    tcase_add_loop_test(tcase, member_list_stands_in_for_the_findings_of_the_leader, 0,
                        sizeof(followers) / sizeof(followers[0]));
    tcase_add_loop_test(tcase, slow_disk_comes_first_only_if_it_explains_the_outage, 0,
                        sizeof(outages) / sizeof(outages[0]));
    tcase_add_test(tcase, members_with_different_versions_are_named);
    tcase_add_test(tcase, slow_disk_of_a_ready_member_is_the_first_warning);
    tcase_add_test(tcase, worst_comes_first_and_maintenance_is_no_problem);
    tcase_add_test(tcase, doctor_shows_unknown_kinds_and_keeps_their_text_harmless);
    tcase_add_test(tcase, full_list_drops_the_least_severe_findings);
    tcase_add_test(tcase, time_left_follows_the_recent_rate);
    tcase_add_test(tcase, work_of_unknown_size_has_a_rate_and_no_end);
}
