/* The problems that raftkv top reports, and the progress line. */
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
    {"\"contact_age_ms\":65000", "n2 has not answered the leader for 1m05s.", 0},
    {"\"contact_age_ms\":null", "n2 has never come up.", 0},
    {"\"contact_age_ms\":5,\"last_index\":1001,\"progress\":\"a\\u001b[2J\"",
     "n2 is catching up: a?[2J.", 1},
};

START_TEST(follower_is_judged_by_what_the_leader_says)
{
    static const struct survey survey = {.rows = {{.id = 1, .name = "n1", .membership = "voter"},
                                                  {.id = 2, .name = "n2", .membership = "voter"},
                                                  {.id = 3, .name = "n3", .membership = "voter"}},
                                         .rows_count = 3};
    static struct overview overview;
    char text[256];

    (void)snprintf(text, sizeof(text), "[{\"leader\":\"n1\"},[{\"id\":2,%s}],[]]",
                   followers[_i].listed);
    json_t *all = json_loads(text, 0, NULL);
    overview_assess(&survey,
                    &(struct overview_answers){json_array_get(all, 0), json_array_get(all, 1),
                                               json_array_get(all, 2), NULL},
                    0, &overview);
    ck_assert_str_eq(overview.problems[0].text, followers[_i].problem);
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
         ANSWER("200") "[{\"CheckID\":\"_service_maintenance:a\"},{\"CheckID\":\"web\"}]"},
        {NULL, ANSWER("403") "ACL not found"}};
    struct http_stub *node = http_stub_start(answers, 3);

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", http_stub_port(node));
    ck_assert_int_eq(RUN("top"), CLI_DONE);
    ck_assert_begins(out_text, "FAIL  n1 has a disk that is nearly full.\nFAIL  n1 has a "
                               "certificate that has expired.\nWARN  Only the nodes of --addr");
    ck_assert_contains(out_text, "WARN  1 health check is failing: web.\n");
    ck_assert_ptr_null(strchr(out_text, '\033'));
    http_stub_stop(node);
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
    tcase_add_loop_test(tcase, follower_is_judged_by_what_the_leader_says, 0,
                        sizeof(followers) / sizeof(followers[0]));
    tcase_add_test(tcase, worst_comes_first_and_maintenance_is_no_problem);
    tcase_add_test(tcase, time_left_follows_the_recent_rate);
    tcase_add_test(tcase, work_of_unknown_size_has_a_rate_and_no_end);
}
