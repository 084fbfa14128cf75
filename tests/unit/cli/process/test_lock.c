/* raftkv lock: waiting for the lock, and stopping the command when the lock is lost. */
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/kv/lock.h"
#include "cli/process/supervisor.h"
#include "support/http_stub.h"
#include "support/run.h"
#include "unit/cli/cli_run.h"
#include "unit/cli/process/lock_node.h"

/* Delays a response until the command has started. */
static void worker_await(void)
{
    (void)pid_await();
}

static bool runs(pid_t pid)
{
    return kill(pid, 0) == 0;
}

/* A shell that starts a background worker and writes its PID to the file. Both run until killed. */
#define SHELL_WITH_WORKER "sh", "-c", "tail -f /dev/null & echo $! >\"$0\"; wait", path

START_TEST(lock_runs_the_command_with_its_fence_and_passes_its_status_on)
{
    struct http_stub *node = lock_node_start(OBLIGING);

    ck_assert_int_eq(
        (int)RUN("lock", "job", "--", "sh", "-c", "test \"$RAFTKV_FENCE\" = 4711 && exit 7"), 7);

    const char *release = strstr(requests, "\"unlock\"");
    ck_assert_ptr_nonnull(release);
    ck_assert_ptr_nonnull(strstr(release, "PUT /v1/session/destroy/" ID " HTTP/1.1\r\n"));
    lock_node_stop(node);
}
END_TEST

START_TEST(lock_names_the_variable_of_the_fence)
{
    struct http_stub *node = lock_node_start(OBLIGING);

    ck_assert_int_eq(
        RUN("lock", "job", "--fence-env", "TOKEN", "--", "sh", "-c", "test \"$TOKEN\" = 4711"),
        CLI_DONE);
    lock_node_stop(node);
}
END_TEST

START_TEST(lock_says_as_a_shell_that_a_command_cannot_be_started)
{
    struct http_stub *node = lock_node_start(OBLIGING);

    ck_assert_int_eq((int)RUN("lock", "job", "--", "/no/such/command"), 127);
    ck_assert_int_eq((int)RUN("lock", "job", "--", "/etc/passwd"), 126);
    ck_assert_int_eq((int)RUN("lock", "job", "--", "sh", "-c", "kill -KILL $$"), 128 + SIGKILL);
    lock_node_stop(node);
}
END_TEST

/* Another session holds the lock at first and then releases it. */
START_TEST(lock_waits_for_its_turn)
{
    struct http_stub *node = lock_node_start(
        (const struct rule[]){{.part = "\"lock\"", .answer = HELD, .times = 1},
                              {.part = "?index=0&", .answer = HELD_BY("another"), .times = 1},
                              {.part = "?index=5&", .answer = NO_KEY, .times = 1},
                              {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--", "true"), CLI_DONE);
    lock_node_stop(node);
}
END_TEST

START_TEST(lock_that_is_not_to_be_had_in_time_has_a_status_of_its_own)
{
    struct http_stub *node =
        lock_node_start((const struct rule[]){{.part = "\"lock\"", .answer = HELD},
                                              {.part = "?index=", .answer = HELD_BY("another")},
                                              {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--try", "--", "true"), CLI_BUSY);
    ck_assert_str_eq(err_text, "raftkv: lock: another session holds job\n");
    ck_assert_int_eq(RUN("lock", "job", "--wait", "50ms", "--", "true"), CLI_BUSY);
    ck_assert_ptr_nonnull(strstr(requests, "PUT /v1/session/destroy/" ID));
    ck_assert_int_eq(RUN("lock", "job", "--try", "--wait", "1s", "--", "true"), CLI_USAGE);
    lock_node_stop(node);
}
END_TEST

/* Another client writes the key between the read and the acquire. Its value must be preserved. */
START_TEST(lock_leaves_the_key_what_it_holds)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "GET /v1/kv/job HTTP",
         .answer = OK_JSON "[{\"Key\":\"job\",\"Flags\":7,\"Value\":\"b2xk\",\"ModifyIndex\":5}]",
         .times = 1},
        {.part = "GET /v1/kv/job HTTP",
         .answer = OK_JSON "[{\"Key\":\"job\",\"Flags\":8,\"Value\":\"bmV3\",\"ModifyIndex\":6}]"},
        {.part = "\"lock\"", .answer = CONFLICT("0"), .times = 1},
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--", "true"), CLI_DONE);
    ck_assert_ptr_nonnull(strstr(requests,
                                 "[{\"KV\":{\"Verb\":\"check-index\",\"Key\":\"job\","
                                 "\"Index\":5}},{\"KV\":{\"Verb\":\"lock\",\"Key\":\"job\","
                                 "\"Flags\":7,\"Value\":\"b2xk\","));
    ck_assert_ptr_nonnull(strstr(requests,
                                 "\"Index\":6}},{\"KV\":{\"Verb\":\"lock\",\"Key\":\"job\","
                                 "\"Flags\":8,\"Value\":\"bmV3\","));
    lock_node_stop(node);
}
END_TEST

/* Leaders change during the wait. A retried request must reuse its idempotency key. */
START_TEST(lock_goes_on_when_nobody_can_say)
{
    struct http_stub *node = lock_node_start(
        (const struct rule[]){{.part = "/session/create", .answer = UNKNOWN, .times = 1},
                              {.part = "\"lock\"", .answer = "", .times = 1},
                              {.part = "\"lock\"", .answer = UNKNOWN, .times = 1},
                              {.part = "\"lock\"", .answer = LEADERLESS, .times = 1},
                              {.part = "\"lock\"", .answer = STOPPING, .times = 1},
                              {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--", "true"), CLI_DONE);

    const char *first = strstr(requests, "Idempotency-Key: ");
    ck_assert_ptr_nonnull(first);
    const char *second = strstr(first + 1, "Idempotency-Key: ");
    ck_assert_ptr_nonnull(second);
    ck_assert_int_eq(memcmp(first, second, strcspn(first, "\r") + 1), 0);
    lock_node_stop(node);
}
END_TEST

START_TEST(lock_gives_up_waiting_when_its_session_has_ended)
{
    struct http_stub *node =
        lock_node_start((const struct rule[]){{.part = "\"lock\"", .answer = HELD},
                                              {.part = "/session/renew/", .answer = GONE},
                                              {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--ttl", "2s", "--", "true"), CLI_REFUSED);
    ck_assert_contains(err_text, "the session was invalidated while waiting");
    lock_node_stop(node);
}
END_TEST

/* Retries are at least 250 ms apart, so the outage lasts longer than the TTL. */
START_TEST(waiter_replaces_its_session_but_does_not_outlast_a_refusal)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "/session/create", .answer = OK_JSON "{\"ID\":\"old\"}", .times = 1},
        {.part = "/session/create", .answer = LEADERLESS, .times = 2},
        {.part = "/session/create",
         .answer = _i == 0 ? CREATED : "HTTP/1.1 400 Bad\r\nConnection: close\r\n\r\nno"},
        {.part = "\"Session\":\"old\"", .answer = HELD},
        {.part = "/session/renew/old", .answer = LEADERLESS, .times = 10},
        {.part = "/session/renew/old", .answer = GONE},
        {.part = "?index=", .answer = UNKNOWN}, /* the stub cannot block */
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--ttl", "3s", "--", "sh", "-c", "exit 7"),
                     _i == 0 ? 7 : CLI_REFUSED);
    lock_node_stop(node);
    const char *key = strstr(requests, "Idempotency-Key: ");
    ck_assert_ptr_null(memmem(key + 1, strlen(key + 1), key, strcspn(key, "\r")));
}
END_TEST

/* Ways to lose the lock. Each must stop the command. */
static const struct rule losses[][2] = {
    {{.part = "/session/renew/", .answer = GONE}},
    {{.part = "/session/renew/", .answer = ""}},
    {{.part = "?index=5&", .answer = HELD_BY("another"), .before = worker_await}},
    {{.part = "?index=5&", .answer = NO_KEY, .before = worker_await}},
};

START_TEST(lost_lock_ends_all_that_the_command_started)
{
    struct http_stub *node = lock_node_start(losses[_i]);

    ck_assert_int_eq(RUN("lock", "job", "--ttl", "3s", "--", SHELL_WITH_WORKER), CLI_REFUSED);

    ck_assert_contains(err_text, "job was lost; the command was stopped");
    const pid_t worker = pid_read();
    ck_assert(worker == 0 || !runs(worker)); /* on a slow machine it may never have started */
    lock_node_stop(node);
}
END_TEST

START_TEST(lost_lock_kills_who_does_not_listen)
{
    struct http_stub *node = lock_node_start(losses[2]);

    ck_assert_int_eq(RUN("lock", "job", "--", "sh", "-c",
                         "trap '' TERM; tail -f /dev/null & echo $! >\"$0\"; wait", path),
                     CLI_REFUSED);
    ck_assert(!runs(pid_await()));
    lock_node_stop(node);
}
END_TEST

/* Once SIGTERM has been sent, a late renewal does not postpone SIGKILL. */
START_TEST(time_to_end_is_not_prolonged)
{
    char shell[] = "sh";
    char option[] = "-c";
    char script[] = "trap '' TERM; echo $$ >\"$0\"; exec tail -f /dev/null";
    char *argv[] = {shell, option, script, path, NULL};
    struct supervisor_order order = {.term_ms = UINT64_MAX, .kill_ms = UINT64_MAX};
    struct http_stub *node = lock_node_start(OBLIGING);
    struct supervisor_report report;
    struct supervisor supervisor;
    sigset_t mask;

    (void)sigemptyset(&mask);
    const struct supervisor_command command = {.what = "lock", .argv = argv};
    ck_assert_int_eq(supervisor_start(&supervisor, &command, &mask, &order), RK_OK);
    (void)pid_await();
    const uint64_t now_ms = rk_boottime_ms();
    order = (struct supervisor_order){.term_ms = now_ms, .kill_ms = now_ms + 100};
    supervisor_send(&supervisor, &order);
    order =
        (struct supervisor_order){.term_ms = now_ms + DEADLINE_MS, .kill_ms = now_ms + DEADLINE_MS};
    supervisor_send(&supervisor, &order);
    ck_assert_int_eq(supervisor_end(&supervisor, &report), RK_OK);
    ck_assert(report.was_cut);
    ck_assert_uint_lt(rk_boottime_ms(), now_ms + DEADLINE_MS);
    lock_node_stop(node);
}
END_TEST

/* Delays the response until the session could have expired. */
static void late(void)
{
    clock_await(rk_boottime_ms() + LATE_TTL_MS);
}

START_TEST(renewal_that_is_answered_late_loses_the_lock_in_time)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "/session/renew/", .answer = SESSION, .before = late}, {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--ttl", "2s", "--", "tail", "-f", "/dev/null"),
                     CLI_REFUSED);
    ck_assert_contains(err_text, "job was lost");
    lock_node_stop(node);
}
END_TEST

static _Atomic uint64_t received_ms;

static void a_little_late(void)
{
    received_ms = rk_boottime_ms();
    clock_await(received_ms + 20);
}

/* The TTL restarts when the node receives the renewal, which may be long before it responds. */
START_TEST(renewal_counts_from_when_it_was_sent)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "/session/", .answer = CREATED, .before = a_little_late}, {.part = NULL}});
    struct nodes nodes;
    struct lock lock;

    ck_assert_int_eq(nodes_parse(addr, false, &nodes), RK_OK);
    client_choose(&nodes, &no_credentials);
    lock_init(&lock, &(struct cli){.what = "lock"}, "job", 10000);
    ck_assert_int_eq(lock_open(&lock), LOCK_YES);
    ck_assert_uint_le(lock.renewed_ms, received_ms);
    const uint64_t now_ms = rk_boottime_ms();
    ck_assert_int_eq(lock_renew(&lock), LOCK_YES);
    ck_assert_uint_ge(lock.renewed_ms, now_ms);
    ck_assert_uint_le(lock.renewed_ms, received_ms);
    lock_done(&lock);
    lock_node_stop(node);
}
END_TEST

/* One unresponsive node must not cost the lock. A renewal fails over to the next node, and a read of the
 * lock returns early to leave time for that. */
START_TEST(renewal_goes_on_to_the_next_node)
{
    static const struct http_stub_answer silent[] = {{.answer = ""}};
    struct http_stub *node = lock_node_start(OBLIGING);
    struct http_stub *other = http_stub_start(silent, 1);
    struct nodes nodes;
    struct lock lock;

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", http_stub_port(other),
                   http_stub_port(node));
    ck_assert_int_eq(nodes_parse(addr, false, &nodes), RK_OK);
    client_choose(&nodes, &no_credentials);
    lock_init(&lock, &(struct cli){.what = "lock"}, "job", 10000);
    ck_assert_int_eq(lock_look(&lock, 50), LOCK_UNCLEAR);
    ck_assert_uint_eq(nodes.current, 1);
    nodes.current = 0;
    ck_assert_int_eq(lock_renew(&lock), LOCK_YES);
    ck_assert_uint_eq(nodes.current, 1);
    lock_done(&lock);
    http_stub_stop(other);
    lock_node_stop(node);
}
END_TEST

/* The worker outlives its shell. The lock must be held until the worker exits. */
START_TEST(lock_is_held_until_all_that_the_command_started_has_ended)
{
    struct http_stub *node = lock_node_start(OBLIGING);

    ck_assert_int_eq((int)RUN("lock", "job", "--", "sh", "-c",
                              "(tail --pid=$$ -f /dev/null; echo $$ >\"$0\") & exit 3", path),
                     3);
    ck_assert(access(path, F_OK) == 0);
    FILE *file = fopen(path, "r");
    ck_assert_int_ne(fgetc(file), EOF);
    (void)fclose(file);
    lock_node_stop(node);
}
END_TEST

START_TEST(lock_does_not_wait_for_a_daemon)
{
    struct http_stub *node = lock_node_start(OBLIGING);

    ck_assert_int_eq(RUN("lock", "job", "--", "sh", "-c",
                         "setsid sh -c 'echo $$ >\"$0\"; exec tail -f /dev/null' \"$0\" &", path),
                     CLI_DONE);
    const pid_t daemon = pid_await();
    ck_assert(runs(daemon));
    (void)kill(daemon, SIGKILL);
    lock_node_stop(node);
}
END_TEST

/* Forks raftkv and waits until its command has started. *ret_worker is the background worker's PID. */
static pid_t lock_start(pid_t *ret_worker)
{
    const pid_t pid = fork();

    if (pid == 0) {
        const int status = (int)RUN("lock", "job", "--", SHELL_WITH_WORKER);
        fputs(err_text, stderr);
        _exit(status);
    }
    *ret_worker = pid_await();
    return pid;
}

START_TEST(signal_ends_the_command_and_gives_the_lock_back)
{
    static const int signals[] = {SIGTERM, SIGHUP};
    struct http_stub *node = lock_node_start(OBLIGING);
    pid_t worker = 0;
    int status = 0;

    const pid_t pid = lock_start(&worker);
    (void)kill(pid, signals[_i]);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);

    ck_assert(WIFEXITED(status));
    ck_assert_int_eq(WEXITSTATUS(status), 128 + signals[_i]);
    ck_assert(!runs(worker));
    lock_node_stop(node);
    ck_assert_ptr_nonnull(strstr(requests, "\"unlock\""));
}
END_TEST

/* Without the supervisor, descendants of the command may still run, so the lock is left to expire. */
START_TEST(lock_without_its_supervisor_is_not_given_back)
{
    struct http_stub *node = lock_node_start(OBLIGING);

    ck_assert_int_eq(RUN("lock", "job", "--", "sh", "-c", "kill -KILL $PPID; tail -f /dev/null"),
                     CLI_REFUSED);
    ck_assert_contains(err_text, "the supervisor process was killed");
    lock_node_stop(node); /* its thread may still be logging the abandoned blocking query */
    ck_assert_ptr_null(strstr(requests, "\"unlock\""));
    ck_assert_ptr_null(strstr(requests, "/session/destroy/"));
}
END_TEST

START_TEST(nothing_runs_on_when_raftkv_is_killed)
{
    struct http_stub *node = lock_node_start(OBLIGING);
    const uint64_t until_ms = rk_monotonic_ms() + DEADLINE_MS;
    pid_t worker = 0;

    const pid_t pid = lock_start(&worker);
    (void)kill(pid, SIGKILL);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    while (runs(worker)) {
        ck_assert_uint_lt(rk_monotonic_ms(), until_ms);
        (void)poll(NULL, 0, 5);
    }
    lock_node_stop(node);
}
END_TEST

static _Atomic int released_state; /* 1: after the worker's end; 2: before it */

static void release_record(void)
{
    released_state = runs(pid_read()) ? 2 : 1;
}

/* The worker ignores SIGTERM, and so outlives raftkv until the guard kills it. */
START_TEST(guard_releases_the_lock_only_after_the_last_descendant)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "\"unlock\"", .answer = TAKEN, .before = release_record}, {.part = NULL}});
    const uint64_t until_ms = rk_monotonic_ms() + DEADLINE_MS;
    const pid_t pid = fork();

    if (pid == 0) {
        _exit((int)RUN(
            "lock", "job", "--ttl", "2s", "--", "sh", "-c",
            "sh -c 'trap \"\" TERM; echo $$ >\"$0\"; exec tail -f /dev/null' \"$0\" & wait", path));
    }
    (void)pid_await();
    (void)kill(pid, SIGKILL);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    while (released_state == 0) {
        ck_assert_uint_lt(rk_monotonic_ms(), until_ms);
        (void)poll(NULL, 0, 5);
    }
    ck_assert_int_eq(released_state, 1);
    lock_node_stop(node);
}
END_TEST

/* Ctrl-Z stops raftkv and the shell; the worker is in another process group. */
START_TEST(nothing_runs_on_when_raftkv_is_stopped)
{
    struct http_stub *node = lock_node_start(OBLIGING);
    const uint64_t until_ms = rk_monotonic_ms() + DEADLINE_MS;
    int status = 0;
    const pid_t pid = fork();

    if (pid == 0) {
        (void)setpgid(0, 0);
        _exit((int)RUN("lock", "job", "--ttl", "3s", "--", "sh", "-c",
                       "setsid tail -f /dev/null & echo $! >\"$0\"; wait", path));
    }
    const pid_t worker = pid_await();
    (void)kill(-pid, SIGTSTP);
    while (runs(worker)) {
        ck_assert_uint_lt(rk_monotonic_ms(), until_ms);
        (void)poll(NULL, 0, 5);
    }
    (void)kill(-pid, SIGCONT);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), CLI_REFUSED);
    lock_node_stop(node);
}
END_TEST

/* The command reads the terminal directly and gets one SIGINT per Ctrl-C. raftkv forwards signals in
 * order, so a duplicate would arrive before the SIGTERM. */
START_TEST(command_has_the_terminal)
{
    struct http_stub *node = lock_node_start(OBLIGING);
    int terminal = -1;
    int status = 0;

    const pid_t pid = forkpty(&terminal, NULL, NULL, NULL);
    if (pid == 0) {
        _exit((int)RUN(
            "lock", "job", "--", "sh", "-c",
            ("n=0; trap 'n=$((n+1)); echo heard $n' INT; trap 'echo $n in all; exit 9' TERM;"
             "read -r line; echo \"got $line\"; tail -f /dev/null & while :; do wait; done")));
    }
    ck_assert_int_eq(write(terminal, "word\n", 5), 5);
    shown_await(terminal, "got word");
    ck_assert_int_eq(write(terminal, "\x03", 1), 1);
    shown_await(terminal, "heard 1");
    (void)kill(pid, SIGTERM);
    shown_await(terminal, "1 in all");
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), 9);
    (void)close(terminal);
    lock_node_stop(node);
}
END_TEST

/* Only the session leader receives SIGHUP when the terminal closes. */
START_TEST(command_ends_with_the_terminal)
{
    struct http_stub *node = lock_node_start(OBLIGING);
    const uint64_t until_ms = rk_monotonic_ms() + DEADLINE_MS;
    int terminal = -1;
    int status = 0;

    const pid_t pid = forkpty(&terminal, NULL, NULL, NULL);
    if (pid == 0) {
        _exit((int)RUN("lock", "job", "--", SHELL_WITH_WORKER));
    }
    const pid_t worker = pid_await();
    (void)close(terminal);
    while (runs(worker)) {
        ck_assert_uint_lt(rk_monotonic_ms(), until_ms);
        (void)poll(NULL, 0, 5);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), 128 + SIGHUP);
    lock_node_stop(node);
    ck_assert_ptr_nonnull(strstr(requests, "\"unlock\""));
}
END_TEST

START_TEST(lock_tells_why_it_cannot_be_had)
{
    struct http_stub *node =
        node_start("HTTP/1.1 500 No\r\nConnection: close\r\n\r\n"
                   "Invalid Session TTL '1000000', must be between [10s=24h0m0s]");

    ck_assert_int_eq(RUN("lock", "job", "--ttl", "1ms", "--", "true"), CLI_REFUSED);
    ck_assert_str_eq(err_text, "raftkv: lock: --ttl 1ms: must be from 5s to 24h0m0s\n");
    ck_assert_int_eq(RUN("lock", "job", "--", "true"), CLI_REFUSED);
    ck_assert_contains(err_text, "--ttl 15s (the default): must be");
    ck_assert_int_eq(RUN("lock", "job"), CLI_USAGE);
    ck_assert_int_eq(RUN("lock", "job", "--fence-env", "A=B", "--", "true"), CLI_USAGE);
    http_stub_stop(node);
}
END_TEST

TEST_SUITE(lock)
{
    tcase_add_test(tcase, guard_releases_the_lock_only_after_the_last_descendant);
    tcase_add_test(tcase, lock_runs_the_command_with_its_fence_and_passes_its_status_on);
    tcase_add_test(tcase, lock_names_the_variable_of_the_fence);
    tcase_add_test(tcase, lock_says_as_a_shell_that_a_command_cannot_be_started);
    tcase_add_test(tcase, lock_waits_for_its_turn);
    tcase_add_test(tcase, lock_that_is_not_to_be_had_in_time_has_a_status_of_its_own);
    tcase_add_test(tcase, lock_leaves_the_key_what_it_holds);
    tcase_add_test(tcase, lock_goes_on_when_nobody_can_say);
    tcase_add_test(tcase, lock_gives_up_waiting_when_its_session_has_ended);
    tcase_add_loop_test(tcase, waiter_replaces_its_session_but_does_not_outlast_a_refusal, 0, 2);
    tcase_add_loop_test(tcase, lost_lock_ends_all_that_the_command_started, 0,
                        sizeof(losses) / sizeof(losses[0]));
    tcase_add_test(tcase, lost_lock_kills_who_does_not_listen);
    tcase_add_test(tcase, time_to_end_is_not_prolonged);
    tcase_add_test(tcase, renewal_that_is_answered_late_loses_the_lock_in_time);
    tcase_add_test(tcase, renewal_counts_from_when_it_was_sent);
    tcase_add_test(tcase, renewal_goes_on_to_the_next_node);
    tcase_add_test(tcase, lock_is_held_until_all_that_the_command_started_has_ended);
    tcase_add_test(tcase, lock_does_not_wait_for_a_daemon);
    tcase_add_loop_test(tcase, signal_ends_the_command_and_gives_the_lock_back, 0, 2);
    tcase_add_test(tcase, lock_without_its_supervisor_is_not_given_back);
    tcase_add_test(tcase, nothing_runs_on_when_raftkv_is_killed);
    tcase_add_test(tcase, nothing_runs_on_when_raftkv_is_stopped);
    tcase_add_test(tcase, command_has_the_terminal);
    tcase_add_test(tcase, command_ends_with_the_terminal);
    tcase_add_test(tcase, lock_tells_why_it_cannot_be_had);
}
