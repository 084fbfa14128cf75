/* raftkv env, kv watch and service watch with a child command: its input, and when it runs. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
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
};

START_TEST(env_names_what_cannot_be_a_variable)
{
    START("env", "app", "--once", "--pristine", "--no-require-keys", "--", "env");
    node_serve(READ, odd[_i].answer);
    process_prints(odd[_i].set);
    ck_assert_int_eq(process_end(), 0);
    ck_assert_contains(err_text, odd[_i].warning);
}
END_TEST

/* Including "a=", the variable has 128 KiB, one byte more than exec accepts. */
START_TEST(env_leaves_out_a_value_that_is_too_large)
{
    static char answer[200 * 1000];

    (void)snprintf(answer, sizeof(answer), KEYS(1, KEY("a", "%0174760d")), 0);
    START("env", "app", "--once", "--pristine", "--no-require-keys", "--", "env");
    node_serve(READ, answer);
    ck_assert_int_eq(process_end(), 0);
    ck_assert_contains(err_text, "app/a is left out: a variable must be smaller");
}
END_TEST

START_TEST(env_restarts_once_for_a_burst)
{
    START(ENV, "--no-require-keys", SERVER);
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

START_TEST(env_keeps_a_key_that_has_become_hidden)
{
    START(ENV, "--no-require-keys", SERVER);
    begin();
    node_serve(WAIT(1), SOME(1, "01", ""));
    node_serve("GET /v1/kv/app/a ", LACKS);
    node_serve(READ, SOME(1, "01", ""));
    node_serve("GET /v1/kv/app/a ", KEYS(1, A1)); /* the right was restored after the listing */
    (void)node_expect(WAIT(1));
    server_end();
    ck_assert_contains(err_text, "'key:read' on \"app/a\"");
}
END_TEST

START_TEST(env_trusts_a_deletion_under_unchanged_rules)
{
    START(ENV, "--no-require-keys", SERVER);
    node_serve(READ, SOME(1, "01", A1));
    process_prints("1\n");
    node_serve(WAIT(1), SOME(2, "01", ""));
    node_serve(READ, SOME(2, "01", ""));
    node_serve(READ, SOME(2, "01", ""));
    process_prints("unset\n");
    server_end();
}
END_TEST

#define READ_OTHER          "GET /v1/kv/other/?recurse "
#define OTHER(name, base64) "{\"Key\":\"other/" name "\",\"Value\":\"" base64 "\"}"

/* A transaction sets both keys to 2 between the first two requests. */
START_TEST(env_never_sees_half_a_transaction_across_prefixes)
{
    START("env", "app", "other", "--once", "--", "printenv", "a", "b");
    node_serve(READ, KEYS(1, A1));
    for (int i = 0; i < 2; i++) {
        node_serve(READ_OTHER, KEYS(2, OTHER("b", "Mg==")));
        node_serve(READ, KEYS(2, A2));
    }
    node_serve(READ_OTHER, KEYS(2, OTHER("b", "Mg==")));
    process_prints("2\n2\n");
    ck_assert_int_eq(process_end(), 0);
}
END_TEST

START_TEST(env_starts_nothing_if_a_later_prefix_cannot_be_read)
{
    START("env", "app", "other", "--once", SERVER);
    node_serve(READ, KEYS(1, A1));
    node_serve(READ_OTHER, ANSWER("404"));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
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

#define NOT_2 "--validate", "echo check $a; [ $a != 2 ]"

START_TEST(env_keeps_running_when_validation_fails)
{
    START(ENV, NOT_2, SERVER);
    node_serve(READ, KEYS(1, A1));
    process_prints("check 1\n1\n");
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    process_prints("check 2\n");
    node_serve(WAIT(2), KEYS(3, A1)); /* a return to the running settings needs no restart */
    node_serve(READ, KEYS(3, A1));
    node_serve(WAIT(3), KEYS(4, A3));
    node_serve(READ, KEYS(4, A3));
    process_prints("check 3\n3\n");
    server_end();
    ck_assert_contains(err_text, "the settings at index 2 were rejected; sh keeps running");
}
END_TEST

START_TEST(env_starts_nothing_when_validation_times_out)
{
    START(ENV, "--validate", "trap 'exit 0' TERM; tail -f /dev/null", "--validate-timeout=100ms",
          SERVER);
    node_serve(READ, KEYS(1, A1));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "the validation command timed out");
}
END_TEST

START_TEST(env_can_be_stopped_during_validation)
{
    START(ENV, "--validate", "[ $a = 1 ] || { echo hangs; exec tail -f /dev/null; }",
          "--validate-timeout=1h", SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    process_prints("hangs\n");
    process_signal(SIGTERM);
    ck_assert_int_eq(process_end(), 128 + SIGTERM);
}
END_TEST

START_TEST(env_skips_a_change_that_is_reverted_within_the_splay)
{
    START(ENV, "--splay=5ms", SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    node_serve(READ, KEYS(3, A1));
    node_serve(READ, KEYS(3, A1));
    node_serve(WAIT(3), KEYS(4, A3));
    node_serve(READ, KEYS(4, A3));
    node_serve(READ, KEYS(4, A3));
    process_prints("3\n");
    server_end();
}
END_TEST

/* The random delay is below the 300 ms wait in only one of 10^7 runs. A slow machine cannot fail the test. */
START_TEST(env_waits_for_the_splay_and_can_be_stopped_meanwhile)
{
    START(ENV, "--splay=1000h", SERVER);
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    node_expect_silence(300);
    process_signal(SIGTERM);
    ck_assert_int_eq(process_end(), 128 + SIGTERM);
    ck_assert_str_eq(err_text, "");
}
END_TEST

/* Copies that draw different random numbers restart at different times. The test has only a lower bound and the
 * usual deadline, so a slow machine cannot fail it. */
START_TEST(env_restarts_after_the_random_part_of_the_splay)
{
    static const uint64_t delays_ms[] = {1, 200};
    const uint64_t splay_ms = UINT64_C(1000) * 3600 * 1000;

    fixed_random = (7 * splay_ms) + delays_ms[_i];
    START(ENV, "--splay=1000h", SERVER);
    fixed_random = 0; /* the forked process keeps its copy */
    begin();
    node_serve(WAIT(1), KEYS(2, A2));
    (void)node_expect(READ);
    const uint64_t start_ms = rk_boottime_ms();
    node_answer(KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    process_prints("2\n");
    ck_assert_uint_ge(rk_boottime_ms() - start_ms, delays_ms[_i]);
    server_end();
}
END_TEST

static char directory[64];
static char cache[96];

static void cache_fill(void)
{
    struct stat info;

    (void)snprintf(directory, sizeof(directory), "/tmp/raftkv-env-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    (void)snprintf(cache, sizeof(cache), "%s/cache", directory);
    START(ENV, NOT_2, "--cache", cache, SERVER);
    node_serve(READ, KEYS(1, A1));
    process_prints("check 1\n1\n");
    node_serve(WAIT(1), KEYS(2, A2));
    node_serve(READ, KEYS(2, A2));
    process_prints("check 2\n");
    (void)node_expect(WAIT(2));
    server_end();
    ck_assert(stat(cache, &info) == 0 && (info.st_mode & 0777) == 0600);
}

/* Fails if a temporary file was left behind. */
static void cache_remove(void)
{
    ck_assert(unlink(cache) == 0 && rmdir(directory) == 0);
}

START_TEST(env_starts_from_the_cache_in_an_outage_and_catches_up)
{
    cache_fill();
    START(ENV, "--cache", cache, SERVER);
    node_serve(READ, _i == 0 ? "" : ANSWER("500") "No cluster leader");
    process_prints("1\n");
    for (int i = 0; i < 3; i++) {
        node_serve(READ, KEYS(3, A3));
    }
    process_prints("3\n");
    server_end();
    ck_assert_contains(err_text, "using the keys that were cached");
    cache_remove();
}
END_TEST

static const struct {
    const char *prefix;
    const char *answer;
    mode_t mode;
    off_t size; /* to truncate to; 0 keeps the file intact */
    const char *message;
} unusable[] = {
    {"app", LACKS, 0600, 0, "lacks permission"},
    {"app", ANSWER("403") "ACL not found", 0600, 0, "ACL not found"},
    {"app", "HTTP/1.1 404 X\r\nX-Raftkv-Readable: none key\r\nX-Consul-Index: 1\r\n\r\n", 0600, 0,
     "lacks permission"},
    {"app", KEYS(2, A2), 0600, 0, "the settings were rejected"},
    {"app2", "", 0600, 0, "made for another prefix"},
    {"app", "", 0666, 0, "writable by everyone"},
    {"app", "", 0600, 50, "corrupt"},
};

START_TEST(env_does_not_start_from_the_cache_otherwise)
{
    cache_fill();
    ck_assert_int_eq(chmod(cache, unusable[_i].mode), 0);
    ck_assert(unusable[_i].size == 0 || truncate(cache, unusable[_i].size) == 0);
    START("env", unusable[_i].prefix, "--validate", "[ $a != 2 ]", "--cache", cache, SERVER);
    node_serve("GET /v1/kv/app", unusable[_i].answer);
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, unusable[_i].message);
    cache_remove();
}
END_TEST

START_TEST(env_does_not_overwrite_a_file_that_is_no_cache)
{
    struct stat info;

    cache_fill();
    ck_assert_int_eq(truncate(cache, 3), 0);
    START(ENV, "--cache", cache, SERVER);
    begin();
    server_end();
    ck_assert_contains(err_text, "cannot write the cache");
    ck_assert(stat(cache, &info) == 0 && info.st_size == 3);
    cache_remove();
}
END_TEST

#define WEB "GET /v1/health/service/web?passing"
#define INSTANCE(node, output) \
    "{\"Node\":{\"Node\":\"" node "\"},\"Checks\":[{\"Output\":\"" output "\"}]}"
#define WATCH_WEB_WITH(...) \
    "service", "watch", "web", "--passing", "--debounce=1ms", "--", __VA_ARGS__
#define WATCH_WEB WATCH_WEB_WITH("cat")

START_TEST(service_watch_runs_the_command_unless_only_check_output_changes)
{
    START(WATCH_WEB);
    node_serve(WEB " ", KEYS(1, INSTANCE("a", "1ms")));
    process_prints("[" INSTANCE("a", "1ms") "]\n");
    node_serve(WEB "&index=1&", KEYS(2, INSTANCE("a", "2ms")));
    node_serve(WEB " ", KEYS(2, INSTANCE("a", "2ms")));
    node_serve(WEB "&index=2&", KEYS(3, ""));
    node_serve(WEB " ", KEYS(3, ""));
    process_prints("[]\n");
    (void)node_expect(WEB "&index=3&");
    process_signal(SIGINT);
    ck_assert_int_eq(process_end(), 128 + SIGINT);
}
END_TEST

START_TEST(service_watch_keeps_an_instance_that_has_become_hidden)
{
    START(WATCH_WEB);
    node_serve(WEB " ", KEYS(1, INSTANCE("a", "")));
    process_prints("[" INSTANCE("a", "") "]\n");
    node_serve(WEB "&index=1&", SOME(2, "01", ""));
    node_serve("GET /v1/catalog/node/a ",
               "HTTP/1.1 200 OK\r\nX-Raftkv-Readable: none node\r\n\r\nnull");
    node_serve(WEB " ", SOME(2, "02", ""));
    /* Readable, so the instance is gone. */
    node_serve("GET /v1/catalog/node/a ", ANSWER("200") "{}");
    node_serve(WEB " ", SOME(2, "02", ""));
    process_prints("[]\n");
    (void)node_expect(WEB "&index=2&");
    process_signal(SIGINT);
    ck_assert_int_eq(process_end(), 128 + SIGINT);
    ck_assert_contains(err_text, "'node:read' on \"a\"");
}
END_TEST

#define WATCH_APP "kv", "watch", "app/", "--debounce=1ms"

static void watch_end(void)
{
    process_signal(SIGINT);
    ck_assert_int_eq(process_end(), 128 + SIGINT);
}

START_TEST(watch_runs_the_command_for_each_state)
{
    START(WATCH_APP, "--", "sh", "-c", "echo $RAFTKV_INDEX; cat");
    begin();
    process_prints("[" A1 "]\n");
    node_serve(WAIT(1), KEYS(2, A1));
    node_serve(WAIT(2), NO_KEYS);
    node_serve(READ, NO_KEYS);
    process_prints("9\n[]\n");
    (void)node_expect(WAIT(9));
    watch_end();
}
END_TEST

/* Responds to every read with `answer`, until a blocking query shows that no retry is pending. */
static void serve_until_success(const char *answer)
{
    while (strstr(node_expect("GET /v1/"), "wait=20s") == NULL) {
        node_answer(answer);
    }
}

/* The shell counts its runs in a file that has no name. */
static void run_counter_open(void)
{
    ck_assert_int_eq(dup2(fileno(tmpfile()), 9), 9);
}

#define COUNT_RUN "echo >&9; run=$(wc -l </dev/fd/9); echo $run; "

static const char fails_once[] = COUNT_RUN "[ $run = 2 ] && cat";
static const char fails_twice[] = COUNT_RUN "[ $run = 3 ] || exit 7";

START_TEST(watch_retries_a_failed_command_with_backoff)
{
    const uint64_t start_ms = rk_boottime_ms();

    run_counter_open();
    START(WATCH_APP, "--", "sh", "-c", fails_twice);
    begin();
    serve_until_success(KEYS(1, A1));
    process_prints("2\n3\n");
    ck_assert_uint_ge(rk_boottime_ms() - start_ms, 3000);
    watch_end();
    ck_assert_str_eq(err_text, "raftkv: kv watch: sh ended with status 7; retrying in 1s\n"
                               "raftkv: kv watch: sh ended with status 7; retrying in 2s\n");
}
END_TEST

START_TEST(watch_retries_a_failed_command_during_an_outage)
{
    run_counter_open();
    START(WATCH_WEB_WITH("sh", "-c", fails_once));
    node_serve(WEB " ", KEYS(1, INSTANCE("a", "")));
    node_close();
    process_prints("1\n2\n[" INSTANCE("a", "") "]\n");
    watch_end();
}
END_TEST

/* The first run exits with status 0 when it is stopped, or has to be killed. */
static const char *const hanging_runs[] = {
    COUNT_RUN "[ $run != 1 ] || { trap 'exit 0' TERM; tail -f /dev/null; }",
    COUNT_RUN "[ $run != 1 ] || { trap '' TERM; tail -f /dev/null; }"};

START_TEST(watch_stops_and_retries_a_command_that_exceeds_its_limit)
{
    run_counter_open();
    START(WATCH_APP, "--command-timeout=1s", "--kill-timeout=100ms", "--", "sh", "-c",
          hanging_runs[_i]);
    begin();
    serve_until_success(KEYS(1, A1));
    process_prints("2\n");
    watch_end();
    ck_assert_contains(err_text, "sh timed out; retrying in 1s");
}
END_TEST

START_TEST(env_that_requires_keys_starts_nothing_without_them)
{
    START(ENV, "--require-keys", SERVER);
    node_serve(READ, _i == 0 ? NO_KEYS : KEYS(1, KEY("", "")));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "keys under \"app/\"");
}
END_TEST

START_TEST(env_that_requires_keys_keeps_running_without_them)
{
    START(ENV, "--require-keys", SERVER);
    begin();
    node_serve(WAIT(1), NO_KEYS);
    node_serve(READ, NO_KEYS);
    node_serve(WAIT(9), KEYS(10, A2));
    node_serve(READ, KEYS(10, A2));
    node_serve(READ, KEYS(10, A2));
    process_prints("2\n");
    server_end();
    ck_assert_contains(err_text, "the settings at index 9 were rejected");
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
    tcase_add_test(tcase, env_never_sees_half_a_transaction_across_prefixes);
    tcase_add_test(tcase, env_starts_nothing_if_a_later_prefix_cannot_be_read);
    tcase_add_test(tcase, env_restarts_though_the_keys_never_rest);
    tcase_add_test(tcase, env_does_not_restart_for_the_same_variables);
    tcase_add_loop_test(tcase, env_leaves_the_command_alone_in_an_outage, 0,
                        sizeof(outages) / sizeof(outages[0]));
    tcase_add_test(tcase, env_keeps_a_key_that_has_become_hidden);
    tcase_add_test(tcase, env_trusts_a_deletion_under_unchanged_rules);
    tcase_add_test(tcase, env_starts_nothing_without_the_keys);
    tcase_add_test(tcase, env_waits_for_the_cluster_when_told_to);
    tcase_add_test(tcase, env_signals_instead_of_restarting);
    tcase_add_test(tcase, env_that_is_stopped_in_a_restart_starts_nothing);
    tcase_add_test(tcase, env_keeps_running_when_validation_fails);
    tcase_add_test(tcase, env_starts_nothing_when_validation_times_out);
    tcase_add_test(tcase, env_can_be_stopped_during_validation);
    tcase_add_test(tcase, env_skips_a_change_that_is_reverted_within_the_splay);
    tcase_add_test(tcase, env_waits_for_the_splay_and_can_be_stopped_meanwhile);
    tcase_add_loop_test(tcase, env_restarts_after_the_random_part_of_the_splay, 0, 2);
    tcase_add_test(tcase, env_does_not_overwrite_a_file_that_is_no_cache);
    tcase_add_test(tcase, service_watch_runs_the_command_unless_only_check_output_changes);
    tcase_add_test(tcase, service_watch_keeps_an_instance_that_has_become_hidden);
    tcase_add_loop_test(tcase, env_starts_from_the_cache_in_an_outage_and_catches_up, 0, 2);
    tcase_add_loop_test(tcase, env_does_not_start_from_the_cache_otherwise, 0,
                        sizeof(unusable) / sizeof(unusable[0]));
    tcase_add_test(tcase, watch_runs_the_command_for_each_state);
    tcase_add_test(tcase, watch_retries_a_failed_command_with_backoff);
    tcase_add_test(tcase, watch_retries_a_failed_command_during_an_outage);
    tcase_add_loop_test(tcase, watch_stops_and_retries_a_command_that_exceeds_its_limit, 0, 2);
    tcase_add_loop_test(tcase, env_that_requires_keys_starts_nothing_without_them, 0, 2);
    tcase_add_test(tcase, env_that_requires_keys_keeps_running_without_them);
    tcase_add_test(tcase, watch_ends_when_there_is_no_such_command);
    tcase_add_test(tcase, watch_takes_a_lone_word_behind_dashes_for_the_prefix);
}
