/* The history commands against canned responses. Part of test_cli.
 * tests/integration/bad_change_is_rolled_back.sh runs them against a real node. */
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

static const char *const for_old_node[][8] = {
    {"raftkv", "kv", "get", "a", "--at=5"},
    {"raftkv", "kv", "list", "a", "--at=5"},
    {"raftkv", "kv", "log", "a"},
    {"raftkv", "kv", "diff", "a"},
    {"raftkv", "kv", "diff", "a", "--since=5"},
    {"raftkv", "kv", "revert", "a", "--to=5", "--yes"},
    {"raftkv", "kv", "forget", "a", "--yes"},
    {"raftkv", "history", "enable"},
};

/* It ignores parameters that it does not know. `context` is its response for any key. */
static const char *old_node_respond(void *context, const char *request)
{
    return strstr(request, " /v1/kv/") != NULL ? context : ANSWER("404");
}

START_TEST(old_node_is_detected)
{
    static char responses[2][128] = {OK_WITH("") "[{\"Key\":\"a\",\"Value\":\"MQ==\"}]",
                                     "HTTP/1.1 404 X\r\nX-Consul-Index: 9\r\n\r\n"};

    for (size_t i = 0; i < 2; i++) {
        struct http_stub *node = http_stub_start_with(old_node_respond, responses[i]);
        (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", http_stub_port(node));
        ck_assert_int_eq(run_words("", for_old_node[_i]), CLI_REFUSED);
        ck_assert_contains(err_text, "the node's version has no key history");
        ck_assert_str_eq(out_text, "");
        http_stub_stop(node);
    }
}
END_TEST

START_TEST(log_escapes_what_users_wrote)
{
    struct http_stub *node = node_start(
        OK_WITH("") "[{\"Key\":\"a/"
                    "\\u001b[2J\",\"Index\":7,\"Time\":\"T\",\"Cause\":\"put\",\"Value\":\"eAp5\","
                    "\"Author\":{\"AccessorID\":\"0123456789\",\"Description\":\"b\\tc\\u009b\","
                    "\"Address\":\"::1\"},"
                    "\"Message\":\"d\\n8\\u202e\"}]");

    ck_assert_int_eq(RUN("kv", "log", "a", "--recurse"), CLI_DONE);
    ck_assert_begins(http_stub_request(node), "GET /v1/kv/a/?recurse&history&limit=100 ");
    ck_assert_contains(
        out_text,
        "\n7\tT\tput\ta/\\x1b[2J\tx\\ny\tb\\tc\\xc2\\x9b (01234567) ::1\td\\n8\\xe2\\x80\\xae\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(log_joins_pages_into_one_array)
{
    START("kv", "log", "a", "--limit=3", "--json");
    node_serve("GET /v1/kv/a?history&limit=3 ",
               MORE("7%2Fa") "[{\"Cause\":\"put\",\"Flags\":18446744073709551615}]");
    node_serve("GET /v1/kv/a?history&limit=2&start-after=7%2Fa ",
               OK_WITH("") "[{\"Cause\":\"delete\"}]\n");
    process_prints("[{\"Cause\":\"put\",\"Flags\":18446744073709551615},{\"Cause\":\"delete\"}]\n");
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

#define REVERT "/v1/history/revert/app/?recurse&to="

START_TEST(revert_guards_every_batch_with_the_first_plan)
{
    START("kv", "revert", "app", "--recurse", "--to=1h", "--batches", "--yes");
    node_serve("GET " REVERT "2", PLAN(8, "app/a", CONTINUE));
    node_serve("GET " REVERT "5&limit=10000&start-after=app%2Fa ", PLAN(9, "app/b", ""));
    node_serve("GET /v1/schemas ", ANSWER("404"));
    node_serve("PUT " REVERT "5&cas=8&limit=10000 ", ANSWER("429"));
    node_serve("PUT " REVERT "5&cas=8&limit=10000 ",
               OK_WITH("") "{\"Index\":10,\"Changed\":1" CONTINUE "}");
    node_serve("PUT " REVERT "5&cas=8&limit=10000&start-after=app%2Fa ",
               ANSWER("409") "written since");
    process_prints(
        "update app/a\nupdate app/b\nRevert to index 5: 0 to create, 2 to update, 0 to delete.\n");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text,
                       "earlier batches changed 1 key; run the command again with --to 5");
}
END_TEST

#define UPDATE(key) "{\"Key\":\"app/" key "\",\"Action\":\"update\"}"

START_TEST(revert_halves_a_batch_that_is_too_large_down_to_one_key)
{
    START("kv", "revert", "app", "--recurse", "--to=5", "--batches", "--yes");
    node_serve("GET " REVERT "5", OK_WITH("") "{\"To\":5,\"Index\":8,\"Changes\":[" UPDATE(
                                      "0") "," UPDATE("a") "," UPDATE("b") "," UPDATE("c") "]}");
    node_serve("GET /v1/schemas ", ANSWER("200") "[]");
    node_serve("PUT " REVERT "5&cas=8&limit=10000 ", ANSWER("413"));
    node_serve("PUT " REVERT "5&cas=8&limit=2 ",
               OK_WITH("") "{\"Index\":10,\"Changed\":2" CONTINUE "}");
    node_serve("PUT " REVERT "5&cas=8&limit=2&start-after=app%2Fa ", ANSWER("413"));
    node_serve("PUT " REVERT "5&cas=8&limit=1&start-after=app%2Fa ", ANSWER("413") "too large");
    process_prints("update app/0\nupdate app/a\nupdate app/b\nupdate app/c\n"
                   "Revert to index 5: 0 to create, 4 to update, 0 to delete.\n");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "413 too large");
    ck_assert_contains(err_text, "earlier batches changed 2 keys");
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
    struct http_stub *node = node_start(PLAN(8, "a", ""));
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
    tcase_add_loop_test(tcase, old_node_is_detected, 0,
                        sizeof(for_old_node) / sizeof(for_old_node[0]));
    tcase_add_test(tcase, log_escapes_what_users_wrote);
    tcase_add_test(tcase, log_joins_pages_into_one_array);
    tcase_add_test(tcase, revert_guards_every_batch_with_the_first_plan);
    tcase_add_test(tcase, revert_in_batches_writes_nothing_if_the_schemas_cannot_be_read);
    tcase_add_test(tcase, revert_halves_a_batch_that_is_too_large_down_to_one_key);
    tcase_add_loop_test(tcase, revert_asks_on_a_terminal, 0, sizeof(replies) / sizeof(replies[0]));
}
