/* raftkv lock: waiting in the cluster's queue, and what a waiter is told. */
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "support/run.h"
#include "unit/cli/process/lock_node.h"

/* The node fails in various ways before it grants the lock. A plain attempt in between could overtake others. */
START_TEST(waiter_stays_in_the_queue_through_failures)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "PUT /v1/locks/", .answer = "", .times = 1},
        {.part = "PUT /v1/locks/", .answer = UNKNOWN, .times = 1},
        {.part = "PUT /v1/locks/", .answer = OK_JSON "false", .times = 1},
        {.part = "PUT /v1/locks/job?acquire=" ID "&flags=3304740253564472344&queue=12000ms",
         .answer = GRANTED},
        {.part = "?index=",
         .answer = OK_JSON
         "[{\"Key\":\"job\",\"Value\":\"eA==\",\"ModifyIndex\":5,\"Session\":\"" ID "\"}]"},
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--", "sh", "-c", "test \"$RAFTKV_FENCE\" = 815"),
                     CLI_DONE);
    lock_node_stop(node);
    ck_assert_ptr_null(strstr(requests, "\"lock\""));
}
END_TEST

/* Without the index, a request that a frozen node reads late would take the place, and then run out. */
START_TEST(waiter_says_which_index_its_request_follows)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "X-Raftkv-Proxy-Queue: after 77\r\n", .answer = GRANTED},
        {.part = "X-Raftkv-Proxy-Queue: after 1\r\n",
         .answer = "HTTP/1.1 409 Late\r\nX-Raftkv-Proxy-Queue: 77\r\nConnection: close\r\n\r\n"},
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--", "sh", "-c", "test \"$RAFTKV_FENCE\" = 815"),
                     CLI_DONE);
    lock_node_stop(node);
    ck_assert_contains(requests, "after 1\r\n");
}
END_TEST

START_TEST(refusing_queue_is_replaced_without_a_warning)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "PUT /v1/locks/",
         .answer = "HTTP/1.1 413 Full\r\nConnection: close\r\n\r\nthe store is full"},
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--", "sh", "-c", "test \"$RAFTKV_FENCE\" = 4711"),
                     CLI_DONE);
    ck_assert_str_eq(err_text, "");
    lock_node_stop(node);
    ck_assert_contains(requests, "&queue=1ms"); /* to protect the lock */
}
END_TEST

START_TEST(waiter_in_the_queue_gives_up_when_its_session_is_destroyed)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "PUT /v1/locks/",
         .answer =
             "HTTP/1.1 500 No\r\nX-Raftkv-Error: invalid-session\r\nConnection: close\r\n\r\n"},
        {.part = "/session/renew/", .answer = GONE},
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--ttl", "1h", "--", "true"), CLI_REFUSED);
    ck_assert_contains(err_text, "the session was invalidated while waiting");
    lock_node_stop(node);
}
END_TEST

static void paused(void)
{
    (void)kill(pid_await(), SIGSTOP);
}

/* raftkv is paused while the lock is granted, and resumes when its session may have expired. */
START_TEST(command_does_not_start_on_an_old_grant)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "PUT /v1/locks/", .answer = GRANTED, .times = 1, .before = paused},
        {.part = "PUT /v1/locks/", .answer = OK_JSON "false"},
        {.part = "?index=", .answer = HELD_BY("another")},
        {.part = NULL}});
    int status = 0;
    const pid_t pid = fork();

    if (pid == 0) {
        FILE *file = fopen(path, "w");
        (void)fprintf(file, "%d\n", (int)getpid());
        (void)fclose(file);
        _exit((int)RUN("lock", "job", "--ttl", "2s", "--wait", "1s", "--", "true"));
    }
    ck_assert_int_eq(waitpid(pid, &status, WUNTRACED), pid);
    clock_await(rk_boottime_ms() + 1500);
    (void)kill(pid, SIGCONT);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), CLI_BUSY);
    lock_node_stop(node);
}
END_TEST

static const struct {
    const char *listing;
    const char *message;
} obstacles[] = {
    {OK_JSON "[{\"Key\":\"job\",\"Session\":\"s\",\"SessionName\":\"n\"},{\"Key\":\"jobs\","
             "\"Session\":\"t\"}]",
     "raftkv: lock: another session holds job: n\n"},
    {OK_JSON "[{\"Key\":\"job\",\"DelayMs\":11200}]",
     "raftkv: lock: job has no holder, but its lock delay lasts another 12s\n"},
    {OK_JSON "[{\"Key\":\"job\",\"Waiters\":[{\"Session\":\"s\"}]}]",
     "raftkv: lock: job is about to go to another session (1 waiting)\n"},
};

START_TEST(try_says_what_is_in_the_way_and_overtakes_nobody)
{
    struct http_stub *node = lock_node_start(
        (const struct rule[]){{.part = "GET /v1/locks?", .answer = obstacles[_i].listing},
                              {.part = "PUT /v1/txn", .answer = HELD},
                              {.part = NULL}});
    const bool has_waiters = strstr(obstacles[_i].listing, "Waiters") != NULL;

    ck_assert_int_eq(RUN("lock", "job", "--try", "--", "true"), CLI_BUSY);
    ck_assert_str_eq(err_text, obstacles[_i].message);
    lock_node_stop(node);
    ck_assert(!has_waiters || strstr(requests, "\"lock\"") == NULL);
    ck_assert_ptr_null(strstr(requests, "PUT /v1/locks/"));
}
END_TEST

START_TEST(try_reports_a_missing_permission_although_the_lock_is_held)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "GET /v1/locks?", .answer = obstacles[0].listing},
        {.part = "PUT /v1/txn",
         .answer = "HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\nPermission denied"},
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--try", "--", "true"), CLI_REFUSED);
    ck_assert_contains(err_text, "Permission denied");
    lock_node_stop(node);
}
END_TEST

START_TEST(waiter_tells_a_terminal_whom_it_waits_for)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "GET /v1/locks?", .answer = obstacles[0].listing}, {.part = NULL}});
    int terminal = -1;

    ck_assert_int_eq(RUN("lock", "job", "--", "true"), CLI_DONE);
    ck_assert_str_eq(err_text, "");
    const pid_t pid = forkpty(&terminal, NULL, NULL, NULL);
    if (pid == 0) {
        char *argv[] = {strdup("raftkv"), strdup("lock"), strdup("job"), strdup("true"), NULL};
        _exit(
            (int)cli_run(&(struct cli){.in = stdin, .out = stdout, .err = stderr}, addr, 4, argv));
    }
    shown_await(terminal, "raftkv: lock: waiting, because another session holds job: n");
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    (void)close(terminal);
    lock_node_stop(node);
}
END_TEST

/* The other job took its slot after this one had first looked. */
START_TEST(holder_of_the_gate_refuses_another_limit)
{
    struct http_stub *node = lock_node_start((const struct rule[]){
        {.part = "PUT /v1/locks/job/.slots/next?", .answer = GRANTED},
        {.part = "?recurse",
         .answer = OK_JSON "[{\"Key\":\"job/.slots/3-of-3\",\"Session\":\"s\"},"
                           "{\"Key\":\"job/.slots/next\",\"Session\":\"" ID "\"}]"},
        {.part = "GET /v1/kv/job/.slots/next HTTP", .answer = NO_KEY},
        {.part = NULL}});

    ck_assert_int_eq(RUN("lock", "job", "--limit", "2", "--", "true"), CLI_REFUSED);
    ck_assert_str_eq(err_text, "raftkv: lock: job is in use with --limit 3\n");
    ck_assert_int_eq(RUN("lock", "job", "--limit", "0", "--", "true"), CLI_USAGE);
    ck_assert_int_eq(RUN("lock", "job", "--limit", "1001", "--", "true"), CLI_USAGE);
    lock_node_stop(node);
}
END_TEST

TEST_SUITE(lock_queue)
{
    tcase_add_test(tcase, waiter_stays_in_the_queue_through_failures);
    tcase_add_test(tcase, waiter_says_which_index_its_request_follows);
    tcase_add_test(tcase, refusing_queue_is_replaced_without_a_warning);
    tcase_add_test(tcase, waiter_in_the_queue_gives_up_when_its_session_is_destroyed);
    tcase_add_test(tcase, command_does_not_start_on_an_old_grant);
    tcase_add_loop_test(tcase, try_says_what_is_in_the_way_and_overtakes_nobody, 0,
                        sizeof(obstacles) / sizeof(obstacles[0]));
    tcase_add_test(tcase, try_reports_a_missing_permission_although_the_lock_is_held);
    tcase_add_test(tcase, waiter_tells_a_terminal_whom_it_waits_for);
    tcase_add_test(tcase, holder_of_the_gate_refuses_another_limit);
}
