/* raftkv env and kv watch with a command: what it is given, and when it runs. Part of test_cli. */
#include <stdlib.h>
#include <string.h>

#include "unit/cli/cli_process.h"

#define READ              "GET /v1/kv/app/?recurse "
#define WAIT(index)       "GET /v1/kv/app/?recurse&index=" #index "&wait="
#define KEY(name, base64) "{\"Key\":\"app/" name "\",\"Value\":\"" base64 "\"}"
#define KEYS(index, keys) "HTTP/1.1 200 OK\r\nX-Consul-Index: " #index "\r\n\r\n[" keys "]"
#define NO_KEYS           "HTTP/1.1 404 Not Found\r\nX-Consul-Index: 9\r\n\r\n"
#define A1                KEY("a", "MQ==")
#define A2                KEY("a", "Mg==")
#define A3                KEY("a", "Mw==")
#define ENV               "env", "app", "--debounce=1ms"
#define SERVER            "--", "sh", "-c", "echo ${a-unset}; read status; exit $status"

static void begin(void)
{
    node_serve(READ, KEYS(1, A1));
    process_prints("1\n");
}

static void server_end(void)
{
    process_type("7\n");
    ck_assert_int_eq(process_end(), 7);
}

START_TEST(env_adds_keys_to_what_is_inherited)
{
    ck_assert(setenv("a", "old", 1) == 0 && setenv("b", "kept", 1) == 0);
    START("env", "/app", "--once", "--", "printenv", "a", "b");
    begin();
    process_prints("kept\n");
    ck_assert_int_eq(process_end(), 0);
}
END_TEST

START_TEST(env_changes_names_as_it_is_told)
{
    START("env", "app/", "--once", "--pristine", "--upcase", "--sanitize", "--", "env");
    node_serve(READ, KEYS(1, KEY("db-url", "MQ==") "," KEY("db/", "") "," KEY("db/url", "Mg==")));
    process_prints("DB_URL=2\n");
    ck_assert_int_eq(process_end(), 0);
    ck_assert_str_eq(
        err_text,
        "raftkv: env: app/db/url replaces an earlier key that maps to the same variable name\n");
}
END_TEST

static const struct {
    const char *answer;
    const char *set;
    const char *warning;
} odd[] = {
    {KEYS(1, KEY("a=b", "MQ==")), "", "app/a=b is left out: its name"},
    {KEYS(1, KEY("a\\u0000b", "MQ==")), "", "app/a?b is left out: its name"},
    {KEYS(1, KEY("a", "MQAx")), "", "app/a is left out: its value has a NUL"},
    {KEYS(1, KEY("", "MQ==")), "", "app/ is left out: it has no name"},
    {KEYS(1, KEY("a.b", "/wo=")), "a.b=\xff\n\n", "app/a.b is set, but shells"},
    {NO_KEYS, "", "there are no keys under \"app/\""},
};

START_TEST(env_names_what_cannot_be_a_variable)
{
    START("env", "app", "--once", "--pristine", "--", "env");
    node_serve(READ, odd[_i].answer);
    process_prints(odd[_i].set);
    ck_assert_int_eq(process_end(), 0);
    ck_assert_contains(err_text, odd[_i].warning);
}
END_TEST

/* With "a=" it has 128 KiB, one byte more than exec takes. */
START_TEST(env_leaves_out_a_value_that_is_too_large)
{
    static char answer[200 * 1000];

    (void)snprintf(answer, sizeof(answer), KEYS(1, KEY("a", "%0174760d")), 0);
    START("env", "app", "--once", "--pristine", "--", "env");
    node_serve(READ, answer);
    ck_assert_int_eq(process_end(), 0);
    ck_assert_contains(err_text, "app/a is left out: a variable must be smaller");
}
END_TEST

START_TEST(env_restarts_once_for_a_burst)
{
    START(ENV, SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(3, A3));
    node_serve(READ, KEYS(4, A2));
    node_serve(READ, NO_KEYS);
    node_serve(READ, NO_KEYS);
    node_serve(READ, NO_KEYS); /* once more when the command has ended */
    process_prints("unset\n");
    (void)node_expect(WAIT(9));
    server_end();
}
END_TEST

START_TEST(env_restarts_though_the_keys_never_rest)
{
    START(ENV, SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    for (int i = 0; i <= 10; i++) {
        node_serve(READ, i % 2 == 0 ? KEYS(3, A3) : KEYS(4, A2));
    }
    process_prints("3\n");
    server_end();
}
END_TEST

START_TEST(env_does_not_restart_for_the_same_variables)
{
    START(ENV, SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A1 "," KEY("folder/", "")));
    node_serve(READ, KEYS(2, A1 "," KEY("folder/", "")));
    (void)node_expect(WAIT(2));
    server_end();
}
END_TEST

#define SOME(index, rules, keys)                                                          \
    "HTTP/1.1 200 OK\r\nX-Raftkv-Readable: some key " rules "\r\nX-Consul-Index: " #index \
    "\r\n\r\n[" keys "]"
#define LACKS ANSWER("403") "Permission denied: token lacks permission 'key:read' on \"app/a\""

/* The second is of a node that does not send X-Raftkv-Readable. */
static const char *const filtered[] = {
    SOME(1, "01", ""),
    "HTTP/1.1 404 X\r\nX-Consul-Index: 1\r\nX-Consul-Results-Filtered-By-Acls: true\r\n\r\n"};

START_TEST(env_keeps_a_key_that_has_become_hidden)
{
    START(ENV, SERVER);
    begin();
    node_serve(WAIT(1), filtered[_i]);
    node_serve("GET /v1/kv/app/a ", LACKS);
    node_serve(READ, filtered[_i]);
    node_serve("GET /v1/kv/app/a ", KEYS(1, A1)); /* the right was restored after the listing */
    (void)node_expect(WAIT(1));
    server_end();
    ck_assert_contains(err_text, "'key:read' on \"app/a\"");
}
END_TEST

START_TEST(env_trusts_a_deletion_under_unchanged_rules)
{
    START(ENV, SERVER);
    node_serve(READ, SOME(1, "01", A1));
    process_prints("1\n");
    node_serve(WAIT(1), SOME(2, "01", ""));
    node_serve(READ, SOME(2, "01", ""));
    node_serve(READ, SOME(2, "01", ""));
    process_prints("unset\n");
    server_end();
}
END_TEST

static const char *const outages[] = {"", ANSWER("404")};

START_TEST(env_leaves_the_command_alone_in_an_outage)
{
    START(ENV, SERVER);
    begin();
    node_serve(WAIT(1), outages[_i]);
    node_serve(READ, KEYS(1, A1));
    (void)node_expect(WAIT(1));
    server_end();
    ck_assert_contains(err_text, "the keys can be read again");
}
END_TEST

START_TEST(env_starts_nothing_without_the_keys)
{
    START(ENV, SERVER);
    node_serve(READ, "");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
}
END_TEST

START_TEST(env_waits_for_the_cluster_when_told_to)
{
    START(ENV, "--timeout=1m", SERVER);
    node_serve(READ, "");
    begin();
    server_end();
}
END_TEST

START_TEST(env_signals_instead_of_restarting)
{
    START(ENV, "--signal=sigusr2", SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    ck_assert_int_eq(process_end(), 128 + SIGUSR2);
}
END_TEST

START_TEST(env_that_is_stopped_in_a_restart_starts_nothing)
{
    START(ENV, SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    (void)node_expect(READ);
    process_signal(SIGTERM);
    ck_assert_int_eq(process_end(), 128 + SIGTERM);
}
END_TEST

START_TEST(watch_runs_the_command_for_each_state_though_it_fails)
{
    START("kv", "watch", "app/", "--debounce=1ms", "--", "sh", "-c",
          "echo $RAFTKV_INDEX; cat; exit 3");
    begin();
    process_prints("[" A1 "]\n");
    node_serve(WAIT(1), KEYS(2, A1));
    node_serve(WAIT(2), NO_KEYS);
    node_serve(READ, NO_KEYS);
    process_prints("9\n[]\n");
    (void)node_expect(WAIT(9));
    process_signal(SIGINT);
    ck_assert_int_eq(process_end(), 128 + SIGINT);
    ck_assert_contains(err_text, "sh ended with status 3");
}
END_TEST

START_TEST(watch_ends_when_there_is_no_such_command)
{
    START("kv", "watch", "app/", "--", "/no/such/program");
    node_serve(READ, NO_KEYS);
    ck_assert_int_eq(process_end(), 127);
}
END_TEST

START_TEST(watch_takes_a_lone_word_behind_dashes_for_the_prefix)
{
    START("kv", "watch", "--", "-p");
    node_serve("GET /v1/watch/-p ", ANSWER("400"));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
}
END_TEST

void env_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, env_adds_keys_to_what_is_inherited);
    tcase_add_test(tcase, env_changes_names_as_it_is_told);
    tcase_add_loop_test(tcase, env_names_what_cannot_be_a_variable, 0,
                        sizeof(odd) / sizeof(odd[0]));
    tcase_add_test(tcase, env_leaves_out_a_value_that_is_too_large);
    tcase_add_test(tcase, env_restarts_once_for_a_burst);
    tcase_add_test(tcase, env_restarts_though_the_keys_never_rest);
    tcase_add_test(tcase, env_does_not_restart_for_the_same_variables);
    tcase_add_loop_test(tcase, env_leaves_the_command_alone_in_an_outage, 0,
                        sizeof(outages) / sizeof(outages[0]));
    tcase_add_loop_test(tcase, env_keeps_a_key_that_has_become_hidden, 0, 2);
    tcase_add_test(tcase, env_trusts_a_deletion_under_unchanged_rules);
    tcase_add_test(tcase, env_starts_nothing_without_the_keys);
    tcase_add_test(tcase, env_waits_for_the_cluster_when_told_to);
    tcase_add_test(tcase, env_signals_instead_of_restarting);
    tcase_add_test(tcase, env_that_is_stopped_in_a_restart_starts_nothing);
    tcase_add_test(tcase, watch_runs_the_command_for_each_state_though_it_fails);
    tcase_add_test(tcase, watch_ends_when_there_is_no_such_command);
    tcase_add_test(tcase, watch_takes_a_lone_word_behind_dashes_for_the_prefix);
}
