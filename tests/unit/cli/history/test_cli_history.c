/* The history commands against canned responses. Part of test_cli.
 * tests/integration/history/bad_change_is_rolled_back.sh runs them against a real node. */
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text/rfc3339.h"
#include "unit/cli/cli_process.h"

#define OK_WITH(headers) "HTTP/1.1 200 OK\r\nX-Consul-Index: 9\r\n" headers "\r\n"
#define MORE(cursor)     OK_WITH("X-Raftkv-Continue-After: " cursor "\r\n")
#define PLAN(guard, key, rest)                                    \
    OK_WITH("")                                                   \
    "{\"To\":5,\"Index\":" #guard ",\"Changes\":[{\"Key\":\"" key \
    "\",\"Action\":\"update\"}]" rest "}"
#define CONTINUE ",\"ContinueAfter\":\"app%2Fa\""

START_TEST(point_is_an_index_a_time_or_an_age)
{
    static const char *const invalid[] = {
        "", "-1", "-1h", "yesterday", "2030-01-31", "2030-01-31T12:00:00", "99999d", "5&recurse"};
    struct point point;
    uint64_t time_ms = 0;

    ck_assert(point_parse("042", &point));
    ck_assert_str_eq(point.text, "42");
    ck_assert(point_parse("2030-01-31T12:00:00.25+01:00", &point));
    ck_assert_str_eq(point.text, "2030-01-31T11:00:00.250Z");
    const uint64_t before_ms = rk_wall_ms();
    ck_assert(point_parse("1h", &point) && rk_rfc3339_parse(point.text, &time_ms));
    ck_assert(before_ms <= time_ms + 3600000 && time_ms + 3600000 <= rk_wall_ms());
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
        ck_assert_msg(!point_parse(invalid[i], &point), "accepted %s", invalid[i]);
    }
}
END_TEST

#define GET_PREFIXES     "GET /v1/secret-prefixes "
#define PREFIXES(prefix) OK_WITH("") "{\"Prefixes\":[\"0\",\"" prefix "\"]}"

START_TEST(log_prints_only_values_that_are_known_to_be_public)
{
    static const struct {
        const char *response;
        bool is_public;
    } cases[] = {
        {PREFIXES("ab"), true}, {ANSWER("404") "Invalid URL path: not a recognized", false},
        {PREFIXES("a"), false}, {ANSWER("404") "<html>", false},
        {ANSWER("403"), false}, {OK_WITH("") "{}", false}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct http_stub_answer answers[] = {
            {"/v1/secret-prefixes", cases[i].response},
            {NULL, OK_WITH("") "[{\"Key\":\"a\",\"Cause\":\"put\",\"Value\":\"eHl6\"}]"}};
        struct http_stub *node = http_stub_start(answers, 2);
        (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", http_stub_port(node));
        ck_assert_int_eq(RUN("kv", "log", "a"), CLI_DONE);
        ck_assert_contains(out_text, cases[i].is_public ? "\txyz\t" : "\t(secret)\t");
        http_stub_stop(node);
    }
}
END_TEST

START_TEST(log_escapes_what_users_wrote)
{
    START("kv", "log", "a", "--recurse");
    node_serve(
        "GET /v1/kv/a/?recurse&history&limit=100 ",
        OK_WITH("") "[{\"Key\":\"a/"
                    "\\u001b[2J\",\"Index\":7,\"Time\":\"T\",\"Cause\":\"put\",\"Value\":\"eAp5\","
                    "\"Author\":{\"AccessorID\":\"0123456789\",\"Description\":\"b\\tc\\u009b\","
                    "\"Address\":\"::1\"},"
                    "\"Message\":\"d\\n8\\u202e\"}]");
    node_serve(GET_PREFIXES, PREFIXES("other/"));
    process_prints(
        "INDEX\tTIME\tCAUSE\tKEY\tVALUE\tAUTHOR\tMESSAGE"
        "\n7\tT\tput\ta/\\x1b[2J\tx\\ny\tb\\tc\\xc2\\x9b (01234567) ::1\td\\n8\\xe2\\x80\\xae\n");
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

START_TEST(log_joins_pages_into_one_array)
{
    START("kv", "log", "a", "--limit=3", "--json");
    node_serve("GET /v1/kv/a?history&limit=3 ",
               MORE("7%2Fa") "[{\"Cause\":\"put\",\"Flags\":18446744073709551615}]");
    node_serve(GET_PREFIXES, PREFIXES("other/"));
    node_serve("GET /v1/kv/a?history&limit=2&start-after=7%2Fa ",
               OK_WITH("") "[{\"Cause\":\"delete\"}]\n");
    process_prints("[{\"Cause\":\"put\",\"Flags\":18446744073709551615},{\"Cause\":\"delete\"}]\n");
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

#define REVERT "/v1/history/revert/app/?recurse&to="

#define UPDATE(key) "{\"Key\":\"app/" key "\",\"Action\":\"update\"}"
#define RESTORE(key, growth) \
    "{\"Key\":\"app/" key "\",\"Action\":\"update\",\"Restore\":\"" key "\",\"Growth\":" #growth "}"
#define VALUES(changes, rest) OK_WITH("") "{\"To\":5,\"Index\":9,\"Changes\":[" changes "]" rest "}"
#define NO_CONFLICT           ",\"Conflict\":false"
#define BATCH                 "PUT /v1/history/revert/app/?recurse&cas=8&strict=false "
#define DONE                  OK_WITH("") "{\"Index\":10}"
#define PRINTED_PLAN                                                                               \
    "update app/a\nupdate app/b\nupdate app/c\nRevert to index 5: 0 to create, 3 to update, 0 to " \
    "delete.\n"

/* Serves a plan of three keys in two pages. The index of the first page guards all batches. */
static void batches_start(void)
{
    START("kv", "revert", "app", "--recurse", "--to=1h", "--batches", "--yes");
    node_serve("GET " REVERT "2", PLAN(8, "app/a", CONTINUE));
    node_serve("GET " REVERT "5&start-after=app%2Fa ", VALUES(UPDATE("b") "," UPDATE("c"), ""));
    node_serve("GET /v1/schemas ", ANSWER("404"));
    node_serve("GET /v1/apps?key=app/&recurse ", OK_WITH("") "[]");
    node_serve("POST /v1/apps/preview ", OK_WITH("") "{\"Apps\":[]}");
    process_prints(PRINTED_PLAN);
    (void)node_expect("GET " REVERT "5&cas=8&limit=10000&restores");
}

/* Key a grows, so it is written last. */
static void batches_start_with_values(void)
{
    batches_start();
    node_answer(VALUES(RESTORE("a", 5), NO_CONFLICT CONTINUE));
    node_serve("GET " REVERT "5&cas=8&limit=10000&start-after=app%2Fa&restores",
               VALUES(RESTORE("b", -5) "," RESTORE("c", 0), NO_CONFLICT ",\"Room\":0"));
}

static void batch_serve(const char *body, const char *answer)
{
    ck_assert_str_eq(strstr(node_expect(BATCH), "\r\n\r\n") + 4, body);
    node_answer(answer);
}

START_TEST(batches_continue_after_a_signal_and_an_outage)
{
    batches_start_with_values();
    (void)node_expect(BATCH);
    process_signal(SIGINT);
    node_answer("");
    batch_serve("b\nc\n", DONE);
    batch_serve("a\n", ANSWER("503"));
    batch_serve("a\n", DONE);
    process_prints("Reverted 3 keys at index 10.\n");
    ck_assert_int_eq(process_end(), CLI_DONE);
    ck_assert_contains(err_text, "finishing the revert");
}
END_TEST

START_TEST(second_signal_stops_the_batches_with_a_report)
{
    batches_start_with_values();
    (void)node_expect(BATCH);
    process_signal(SIGINT);
    process_signal(SIGTERM);
    node_answer(DONE);
    node_serve("GET " REVERT "5&limit=1 ", _i == 0 ? ANSWER("410") : PLAN(10, "app/a", ""));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "earlier batches changed 2 of 3 keys\n");
    ck_assert_contains(err_text, _i == 0 ? "no longer reaches back to index 5"
                                         : "again with --to 5 to plan the rest");
}
END_TEST

START_TEST(batches_name_the_keys_that_others_wrote)
{
    batches_start_with_values();
    batch_serve("b\nc\n",
                OK_WITH("") "{\"Index\":10,\"Skipped\":1,\"SkippedKeys\":[{\"Key\":\"app/b\"}]}");
    batch_serve("a\n", DONE);
    process_prints("Reverted 2 keys at index 10.\n");
    ck_assert_int_eq(process_end(), CLI_INCOMPLETE);
    ck_assert_contains(err_text, "written during the revert: app/b\n");
}
END_TEST

#define ALL_THREE RESTORE("a", 5) "," RESTORE("b", 0) "," RESTORE("c", 0)

static const struct {
    const char *answer;
    const char *cause;
} refusals[] = {
    {VALUES(ALL_THREE, ",\"Conflict\":true" CONTINUE), "a key was written"},
    {VALUES(RESTORE("a", 0), NO_CONFLICT), "a key was written or erased"},
    {VALUES(ALL_THREE, NO_CONFLICT ",\"Room\":4"), "max-state-size"},
    {ANSWER("410") "gone", "410 gone"},
};

START_TEST(batches_are_refused_before_the_first_write)
{
    batches_start();
    node_answer(refusals[_i].answer);
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, refusals[_i].cause);
    ck_assert_contains(err_text, "nothing was written");
}
END_TEST

START_TEST(batch_that_is_too_large_is_halved_down_to_one_key)
{
    batches_start_with_values();
    batch_serve("b\nc\n", ANSWER("413"));
    batch_serve("b\n", DONE);
    batch_serve("c\n", ANSWER("413") "too large");
    node_serve("GET " REVERT "5&limit=1 ", PLAN(10, "app/a", ""));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "413 too large");
    ck_assert_contains(err_text, "earlier batches changed 1 of 3 keys");
}
END_TEST

#define GET_NEWEST    "GET /v1/kv/app/?recurse&history&limit=1 "
#define NEWEST(index) OK_WITH("") "[{\"Cause\":\"put\",\"Time\":\"t\",\"Index\":" #index "}]"

START_TEST(undo_stops_if_a_write_comes_between_the_lookup_and_the_plan)
{
    START("kv", "revert", "app", "--recurse", "--yes");
    node_serve(GET_NEWEST, NEWEST(6));
    node_serve("GET " REVERT "5 ", VALUES(UPDATE("a") "," UPDATE("b"), ""));
    node_serve(GET_NEWEST, NEWEST(7));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "a newer change; nothing was written");
}
END_TEST

START_TEST(undo_refuses_a_version_from_a_backup)
{
    START("kv", "revert", "app", "--recurse", "--yes");
    node_serve(GET_NEWEST, NEWEST(0));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "restored backup");
}
END_TEST

START_TEST(revert_in_batches_writes_nothing_if_the_schemas_cannot_be_read)
{
    START("kv", "revert", "app", "--recurse", "--to=5", "--batches", "--yes");
    node_serve("GET " REVERT "5", PLAN(8, "app/a", ""));
    node_serve("GET /v1/schemas ", ANSWER("429"));
    node_serve("GET /v1/schemas ", ANSWER("503") "unavailable");
    process_prints("update app/a\nRevert to index 5: 0 to create, 1 to update, 0 to delete.\n");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "503 unavailable\nraftkv: kv revert: nothing was written\n");
}
END_TEST

static const struct {
    const char *typed;
    bool is_yes;
} replies[] = {
    {"y\n", true}, {" YES \n", true}, {"\n", false}, {"yes but no\n", false}, {"\x04", false}};

START_TEST(revert_asks_on_a_terminal)
{
    struct http_stub *node = node_start(PLAN(8, "a", ",\"Changed\":1"));
    const char *words[] = {"raftkv", "kv", "revert", "a", "--to=5", NULL};
    const size_t size = strlen(replies[_i].typed);
    int ends[2];

    ck_assert_int_eq(openpty(&ends[0], &ends[1], NULL, NULL, NULL), 0);
    ck_assert_int_eq(write(ends[0], replies[_i].typed, size), (ssize_t)size);
    struct cli cli = {.in = fdopen(ends[1], "r"), .out = tmpfile(), .err = tmpfile()};
    ck_assert_int_eq(cli_run(&cli, addr, 5, (char **)(uintptr_t)words),
                     replies[_i].is_yes ? CLI_DONE : CLI_REFUSED);
    ck_assert_begins(http_stub_request(node),
                     replies[_i].is_yes ? "PUT /v1/history/revert/a?to=5&cas=8 " : "GET ");
    ck_assert((fclose(cli.in) | fclose(cli.out) | fclose(cli.err) | close(ends[0])) == 0);
    http_stub_stop(node);
}
END_TEST

void history_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, point_is_an_index_a_time_or_an_age);
    tcase_add_test(tcase, log_prints_only_values_that_are_known_to_be_public);
    tcase_add_test(tcase, log_escapes_what_users_wrote);
    tcase_add_test(tcase, log_joins_pages_into_one_array);
    tcase_add_test(tcase, batches_continue_after_a_signal_and_an_outage);
    tcase_add_loop_test(tcase, second_signal_stops_the_batches_with_a_report, 0, 2);
    tcase_add_test(tcase, batches_name_the_keys_that_others_wrote);
    tcase_add_loop_test(tcase, batches_are_refused_before_the_first_write, 0,
                        sizeof(refusals) / sizeof(refusals[0]));
    tcase_add_test(tcase, undo_stops_if_a_write_comes_between_the_lookup_and_the_plan);
    tcase_add_test(tcase, undo_refuses_a_version_from_a_backup);
    tcase_add_test(tcase, revert_in_batches_writes_nothing_if_the_schemas_cannot_be_read);
    tcase_add_test(tcase, batch_that_is_too_large_is_halved_down_to_one_key);
    tcase_add_loop_test(tcase, revert_asks_on_a_terminal, 0, sizeof(replies) / sizeof(replies[0]));
}
