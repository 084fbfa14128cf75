/* raftkv service run: the requests that it sends during a command's lifetime. Part of test_cli. */
#include <stdio.h>
#include <string.h>

#include "unit/cli/cli_process.h"

#define REGISTER   "PUT /v1/agent/service/register?node=h&replace-existing-checks=true "
#define LOOK       "GET /v1/agent/checks?node=h&filter=ServiceID%3D%3D%60web-80%60 "
#define PASS       "PUT /v1/agent/check/pass/service%3Aweb-80%3Aheartbeat?node=h "
#define DEREGISTER "PUT /v1/agent/service/deregister/web-80?node=h&check-notes=run-"
#define ANNOUNCE   "PUT /v1/agent/check/register?node=h "
#define RELEASE    "PUT /v1/agent/check/deregister/service%3Aweb-80%3Asuccessor?node=h "
#define OK         ANSWER("200")
#define LEADERLESS ANSWER("500") "No cluster leader"
#define WEB        "service", "run", "web", "--port=80", "--node=h"
#define SERVER     "--", "sh", "-c", "echo up; read status; exit $status"

#define CHECKS(notes, status, more) \
    OK "{\"service:web-80:heartbeat\":{\"Notes\":\"" notes "\",\"Status\":" status "}" more "}"
#define PASSING   "\"passing\""
#define SUCCESSOR ",\"service:web-80:successor\":{}"
#define ALIVE     CHECKS("other", PASSING, "")

/* Starts a run whose instance ID is not registered yet. */
#define START_WEB(...) (START(WEB, __VA_ARGS__), checks_set(OK "{}"))

static char checks[256]; /* the response to LOOK */
static char notes[32];   /* check notes that identify the run under test */

static void checks_set(const char *response)
{
    (void)snprintf(checks, sizeof(checks), "%s", response);
}

static bool begins(const char *request, const char *start)
{
    return strncmp(request, start, strlen(start)) == 0;
}

/* Returns the next request, after responding to any LOOK and, with `skips_heartbeats`, any PASS requests. */
static const char *request_after(bool skips_heartbeats, const char *start)
{
    const char *request = node_expect("");

    while (begins(request, LOOK) || (skips_heartbeats && begins(request, PASS))) {
        node_answer(begins(request, LOOK) ? checks : OK);
        request = node_expect("");
    }
    ck_assert_begins(request, start);
    if (begins(request, REGISTER)) {
        memcpy(notes, strstr(request, "run-"), strlen("run-0123456789abcdef"));
        (void)snprintf(checks, sizeof(checks), CHECKS("%s", PASSING, ""), notes);
    }
    return request;
}

static const char *expect(const char *start)
{
    return request_after(false, start);
}

static void serve(const char *start, const char *answer)
{
    (void)expect(start);
    node_answer(answer);
}

static void begin(void)
{
    serve(REGISTER, OK);
    process_prints("up\n");
}

static int deregistered_end(void)
{
    ck_assert_contains(request_after(true, DEREGISTER), notes);
    node_answer(OK);
    return process_end();
}

static void server_end(void)
{
    process_type("7\n");
    ck_assert_int_eq(deregistered_end(), 7);
}

START_TEST(run_is_registered_while_the_command_runs)
{
    START_WEB("--tag=v2", "--check", "tcp", SERVER);
    const char *request = expect(REGISTER);
    ck_assert_contains(
        request,
        "{\"Name\":\"web\",\"ID\":\"web-80\",\"Port\":80,\"Tags\":[\"v2\"],"
        "\"Check\":{\"CheckID\":\"service:web-80:heartbeat\",\"Name\":\"raftkv service run\","
        "\"Notes\":\"run-");
    ck_assert_contains(request, "\"TTL\":\"15000ms\",\"DeregisterCriticalServiceAfter\":\"1m\"},"
                                "\"Checks\":[{\"TCP\":\"localhost:80\",\"Interval\":\"5000ms\"}]}");
    node_answer(OK);
    process_prints("up\n");
    serve(PASS, OK);
    server_end();
    ck_assert_str_eq(err_text, "");
}
END_TEST

START_TEST(run_goes_on_sending_heartbeats)
{
    START_WEB("--ttl=3s", SERVER);
    begin();
    (void)expect(PASS);
    node_answer(OK);
    serve(PASS, OK);
    server_end();
}
END_TEST

START_TEST(run_registers_again_when_it_is_unknown)
{
    START_WEB(SERVER);
    begin();
    serve(PASS, ANSWER("404"));
    serve(REGISTER, OK);
    serve(PASS, OK);
    server_end();
    ck_assert_contains(err_text, "web-80 had been deregistered, and is registered again");
}
END_TEST

#define FROM(address) "HTTP/1.1 200 X\r\nX-Raftkv-Source: " address "\r\nConnection: close\r\n\r\n"

/* The addresses are only reported; nothing connects to them. */
START_TEST(run_registers_again_from_a_new_address_and_outlives_a_refusal)
{
    START_WEB("--ttl=1s", SERVER);
    serve(REGISTER, FROM("233.252.0.1"));
    process_prints("up\n");
    for (int attempt = 0; attempt < 2; attempt++) {
        for (int i = 0; i < 3; i++) {
            serve(PASS, FROM("233.252.0.2"));
        }
        serve("PUT /v1/agent/service/register?node=h ",
              attempt == 0 ? ANSWER("403") "Permission denied" : FROM("233.252.0.2"));
    }
    serve(PASS, FROM("233.252.0.2"));
    server_end();
    ck_assert_contains(err_text, "the catalog node could not be updated");
    ck_assert_contains(err_text, "address changed, so web-80 is registered again");
}
END_TEST

START_TEST(run_outlives_an_absent_cluster_and_says_so_once)
{
    START_WEB(SERVER);
    serve(REGISTER, "");
    process_prints("up\n");
    serve(REGISTER, OK);
    serve(PASS, LEADERLESS);
    serve(PASS, OK);
    server_end();
    ck_assert_contains(err_text, "not registered yet");
    ck_assert_ptr_null(strstr(err_text, "a TTL update failed"));
}
END_TEST

START_TEST(run_starts_nothing_that_the_cluster_refuses)
{
    START_WEB(SERVER);
    serve(REGISTER, ANSWER("400") "Invalid service address");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "400 Invalid service address");
}
END_TEST

static const int stops[] = {SIGTERM, SIGINT};

/* The TTL update gets no response, and the first deregistration fails during an election. */
START_TEST(run_deregisters_before_it_passes_a_stop_on)
{
    START_WEB("--", "sh", "-c", "echo up; exec cat");
    begin();
    (void)expect(PASS);
    process_signal(stops[_i]);
    serve(DEREGISTER, LEADERLESS);
    (void)expect(DEREGISTER);
    process_type("still serving\n");
    process_prints("still serving\n");
    node_answer(OK);
    ck_assert_int_eq(process_end(), 128 + stops[_i]);
}
END_TEST

START_TEST(run_keeps_the_status_when_it_cannot_deregister)
{
    START_WEB(SERVER);
    begin();
    process_type("0\n");
    (void)request_after(true, DEREGISTER);
    node_answer(ANSWER("403"));
    ck_assert_int_eq(process_end(), 0);
    ck_assert_contains(err_text, "could not deregister");
}
END_TEST

static const int reloads[] = {SIGHUP, SIGUSR1};

/* The signal would kill the background worker if it reached it. */
START_TEST(run_passes_a_reload_to_the_command_alone_and_stays)
{
    START_WEB("--", "sh", "-c",
              "exec 3<&0; head -n1 <&3 & trap 'echo reload; wait; exit 7' HUP USR1; echo up; wait");
    begin();
    (void)expect(PASS);
    process_signal(reloads[_i]);
    process_prints("reload\n");
    serve(PASS, OK);
    process_type("worker\n");
    process_prints("worker\n");
    ck_assert_int_eq(deregistered_end(), 7);
}
END_TEST

START_TEST(run_kills_a_command_that_does_not_stop)
{
    START_WEB("--kill-timeout=50ms", "--", "sh", "-c", "trap '' TERM; echo up; read line");
    begin();
    process_signal(SIGTERM);
    ck_assert_int_eq(deregistered_end(), 128 + SIGKILL);
}
END_TEST

START_TEST(run_is_not_kept_alive_by_what_the_command_left)
{
    START_WEB("--", "sh", "-c", "tail -f /dev/null & echo up; exit 3");
    begin();
    ck_assert_int_eq(deregistered_end(), 3);
}
END_TEST

START_TEST(run_that_is_killed_takes_the_command_along)
{
    START_WEB(SERVER);
    begin();
    process_signal(SIGKILL);
    ck_assert_int_eq(process_end(), 128 + SIGKILL);
}
END_TEST

START_TEST(run_of_no_program_leaves_no_instance)
{
    START_WEB("--", "/no/such/program");
    serve(REGISTER, OK);
    ck_assert_int_eq(deregistered_end(), 127);
    ck_assert_contains(err_text, "raftkv: service run: /no/such/program: No such file");
}
END_TEST

static void second_run_begin(void)
{
    START(WEB, SERVER);
    checks_set(ALIVE);
    serve(ANNOUNCE, OK);
    checks_set(CHECKS("other", PASSING, SUCCESSOR));
    process_prints("up\n");
}

/* A deregistration would get no response here, and would show up as an error message. */
START_TEST(second_run_that_fails_leaves_the_instance_alone)
{
    second_run_begin();
    process_type("3\n");
    serve(RELEASE, OK);
    ck_assert_int_eq(process_end(), 3);
    ck_assert_contains(err_text, "web-80 is already registered and passing");
    ck_assert_ptr_null(strstr(err_text, "could not deregister"));
}
END_TEST

START_TEST(second_run_that_lasts_takes_the_instance_over)
{
    second_run_begin();
    serve(REGISTER, OK);
    serve(PASS, OK);
    server_end();
}
END_TEST

START_TEST(second_run_takes_over_as_soon_as_the_owner_stops)
{
    second_run_begin();
    node_serve(LOOK, ALIVE);
    node_serve(REGISTER, OK);
    serve(PASS, OK);
    checks_set(OK "{}");
    server_end();
}
END_TEST

/* The unanswered heartbeat keeps the order of requests fixed until the stop. */
static void stop_during_a_heartbeat(void)
{
    START_WEB("--", "sh", "-c", "echo up; exec cat");
    begin();
    (void)expect(PASS);
    process_signal(SIGTERM);
}

static void ends_without_deregistering(void)
{
    ck_assert_int_eq(process_end(), 128 + SIGTERM);
    ck_assert_ptr_null(strstr(err_text, "could not deregister"));
}

START_TEST(old_run_leaves_the_registration_of_its_replacement)
{
    stop_during_a_heartbeat();
    node_serve(LOOK, ALIVE);
    ends_without_deregistering();
}
END_TEST

START_TEST(old_run_accepts_a_replacement_that_wins_the_race)
{
    stop_during_a_heartbeat();
    serve(DEREGISTER, ANSWER("409"));
    ends_without_deregistering();
}
END_TEST

START_TEST(old_run_hands_over_to_a_waiting_successor)
{
    stop_during_a_heartbeat();
    (void)snprintf(checks, sizeof(checks), CHECKS("%s", PASSING, SUCCESSOR), notes);
    serve(RELEASE, OK);
    node_serve(LOOK, ALIVE);
    ends_without_deregistering();
}
END_TEST

START_TEST(replaced_run_sends_nothing_until_its_replacement_has_expired)
{
    START_WEB(SERVER);
    begin();
    node_serve(LOOK, CHECKS("other", "\"critical\",\"Output\":\"\"", ""));
    node_serve(LOOK, CHECKS("other", "\"critical\",\"Output\":\"TTL expired\"", ""));
    (void)node_expect(REGISTER);
    node_answer(OK);
    serve(PASS, OK);
    server_end();
    ck_assert_contains(err_text, "web-80 was taken over by another `raftkv service run`");
}
END_TEST

void service_run_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, run_is_registered_while_the_command_runs);
    tcase_add_test(tcase, run_goes_on_sending_heartbeats);
    tcase_add_test(tcase, run_registers_again_when_it_is_unknown);
    tcase_add_test(tcase, run_registers_again_from_a_new_address_and_outlives_a_refusal);
    tcase_add_test(tcase, run_outlives_an_absent_cluster_and_says_so_once);
    tcase_add_test(tcase, run_starts_nothing_that_the_cluster_refuses);
    tcase_add_loop_test(tcase, run_deregisters_before_it_passes_a_stop_on, 0,
                        sizeof(stops) / sizeof(stops[0]));
    tcase_add_test(tcase, run_keeps_the_status_when_it_cannot_deregister);
    tcase_add_loop_test(tcase, run_passes_a_reload_to_the_command_alone_and_stays, 0,
                        sizeof(reloads) / sizeof(reloads[0]));
    tcase_add_test(tcase, run_kills_a_command_that_does_not_stop);
    tcase_add_test(tcase, run_is_not_kept_alive_by_what_the_command_left);
    tcase_add_test(tcase, run_that_is_killed_takes_the_command_along);
    tcase_add_test(tcase, run_of_no_program_leaves_no_instance);
    tcase_add_test(tcase, second_run_that_fails_leaves_the_instance_alone);
    tcase_add_test(tcase, second_run_that_lasts_takes_the_instance_over);
    tcase_add_test(tcase, second_run_takes_over_as_soon_as_the_owner_stops);
    tcase_add_test(tcase, old_run_leaves_the_registration_of_its_replacement);
    tcase_add_test(tcase, old_run_accepts_a_replacement_that_wins_the_race);
    tcase_add_test(tcase, old_run_hands_over_to_a_waiting_successor);
    tcase_add_test(tcase, replaced_run_sends_nothing_until_its_replacement_has_expired);
}
