/* What an HTTP server serves, how many at a time, and how it ends. Section numbers are those of the
 * parser seam (pitfall F6). */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/compat.h"
#include "http/shards.h"
#include "support/run.h"
#include "unit/http/http_session.h"

/* ---- what is served ---- */

START_TEST(get_is_answered_and_the_connection_kept)
{
    open_all();
    raw_text(client, "GET /a?b HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /a?b 0 .\n");
    ck_assert(raw_has(client, "HTTP/1.1 200 OK\r\n"));
    ck_assert(raw_has(client, "X-Test: yes\r\n"));
    ck_assert(!raw_has(client, "Connection: close"));

    raw_text(client, "PUT /second HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello");
    await_text(&fixture, client, "PUT /second 5 hello.\n");
    ck_assert_uint_eq(fixture.requests_count, 2);
    ck_assert_uint_eq(http_server_counts(fixture.server).connections, 1);
}
END_TEST

/* Contract 1.11: what `+`, an escape or a dot segment means is decided by who knows the target. */
START_TEST(target_reaches_the_handler_as_it_came)
{
    open_all();
    raw_text(client, "GET /v1/kv//../%2e%2E%2fa+b?x=+%2B+y HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /v1/kv//../%2e%2E%2fa+b?x=+%2B+y 0 .\n");
}
END_TEST

START_TEST(request_says_where_it_comes_from)
{
    static const uint8_t loopback[HTTP_PEER_SIZE] = {
        [10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1};

    open_all();
    raw_text(client, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET / 0 .\n");
    ck_assert_mem_eq(fixture.peer, loopback, sizeof(loopback));
}
END_TEST

START_TEST(pipelined_requests_are_answered_in_order)
{
    open_all();
    raw_text(client, "PUT /1 HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\none"
                     "GET /2 HTTP/1.1\r\nHost: x\r\n\r\n"
                     "GET /3 HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /3 0");
    ck_assert(strstr(client->in, "PUT /1 3 one") < strstr(client->in, "GET /2 0"));
    ck_assert(strstr(client->in, "GET /2 0") < strstr(client->in, "GET /3 0"));
}
END_TEST

/* Answers of one shape are made of each other. */
START_TEST(answers_of_one_size_are_each_their_own)
{
    open_all();
    raw_text(client, "GET /a HTTP/1.1\r\nHost: x\r\n\r\n"
                     "GET /b HTTP/1.1\r\nHost: x\r\n\r\n"
                     "GET /c HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /c 0 .\n");
    ck_assert_uint_eq(raw_count(client, "GET /a 0 .\n"), 1);
    ck_assert_uint_eq(raw_count(client, "GET /b 0 .\n"), 1);
    ck_assert_uint_eq(raw_count(client, "X-Test: yes\r\n"), 3);
}
END_TEST

START_TEST(request_that_comes_byte_by_byte_is_served)
{
    static const char request[] = "PUT /b HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi";

    open_all();
    for (size_t i = 0; i < sizeof request - 1; i++) {
        raw_send(client, &request[i], 1);
        fixture_turn(&fixture);
    }
    await_text(&fixture, client, "PUT /b 2 hi.\n");
}
END_TEST

/* Contract 1.1: every answer to HEAD has no body. */
START_TEST(head_has_the_length_and_no_body)
{
    open_all();
    raw_text(client, "HEAD /h HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "Content-Length: 12\r\n");
    raw_text(client, "GET /next HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /next 0");
    ck_assert(!raw_has(client, "HEAD /h 0"));
}
END_TEST

START_TEST(http_1_0_is_answered_and_closed)
{
    open_all();
    raw_text(client, "GET /old HTTP/1.0\r\n\r\n");
    await_text(&fixture, client, "GET /old 0");
    await_closed(&fixture, client);
}
END_TEST

START_TEST(unknown_method_reaches_the_handler_by_its_name)
{
    open_all();
    raw_text(client, "BREW /pot HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "BREW /pot 0");
}
END_TEST

/* Contract 1.1: Patroni sends a length of 0 with every GET. */
START_TEST(get_with_length_zero_is_served)
{
    open_all();
    raw_text(client, "GET /p HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
    await_text(&fixture, client, "GET /p 0 .\n");
}
END_TEST

START_TEST(get_with_a_body_is_served_and_the_connection_kept)
{
    open_all();
    raw_text(client, "GET /p HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi");
    await_text(&fixture, client, "GET /p 2 hi.\n");
    raw_text(client, "GET /q HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /q 0 .\n");
}
END_TEST

START_TEST(chunked_body_is_put_together)
{
    open_all();
    raw_text(client, "PUT /c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: Chunked\r\n\r\n"
                     "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n");
    await_text(&fixture, client, "PUT /c 5 abcde.\n");
}
END_TEST

static const char *const chunk_extensions[] = {";x=y", " ;x=y", " \t ; x"};

/* Extensions are rejected with 1.0.1, and with 0.9 if they follow whitespace. */
START_TEST(chunk_extension_is_ignored_or_rejected_but_never_data)
{
    open_all();
    raw_text(client, "PUT /c HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
                     "Transfer-Encoding: chunked\r\n\r\n3");
    raw_text(client, chunk_extensions[_i]);
    raw_text(client, "\r\nabc\r\n0\r\n\r\n");
    await_closed(&fixture, client);
    ck_assert(raw_has(client, fixture.requests_count == 1 ? "PUT /c 3 abc.\n" : "HTTP/1.1 400 "));
    ck_assert(fixture.requests_count == 1 || _i > 0 || !http_compat_is_legacy());
}
END_TEST

/* 1.0.1 would make up for the missing byte with the LF before the data. */
START_TEST(line_end_of_a_chunk_extension_is_never_data)
{
    open_all();
    raw_text(client, "PUT /c HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
                     "Transfer-Encoding: chunked\r\n\r\n4;a=b\r\nabc\r\n0\r\n\r\n");
    await_text(&fixture, client, http_compat_is_legacy() ? "PUT /c 4 abc\r.\n" : "HTTP/1.1 400 ");
}
END_TEST

START_TEST(line_ends_in_chunk_data_are_kept_wherever_a_packet_ends)
{
    static const char body[] = "3\r\n\n\r\n\r\n1\r\n\r\r\n1\r\n\n\r\n0\r\n\r\n";

    open_all();
    raw_text(client, "PUT /c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
    raw_send(client, body, (size_t)_i);
    fixture_turn(&fixture);
    fixture_turn(&fixture);
    raw_text(client, body + _i);
    await_text(&fixture, client, "PUT /c 5 \n\r\n\r\n.\n");
}
END_TEST

START_TEST(expectation_is_met_before_the_body)
{
    open_all();
    raw_text(client, "PUT /e HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n"
                     "Expect: 100-continue\r\n\r\n");
    await_text(&fixture, client, "HTTP/1.1 100 Continue\r\n\r\n");
    raw_text(client, "hi");
    await_text(&fixture, client, "PUT /e 2 hi.\n");
}
END_TEST

/* RFC 9110 5.5: what libmicrohttpd 0.9 would refuse by itself. */
static const char *const blank_framings[] = {
    "Content-Length: 5 \t\r\n\r\nabcde",
    "Transfer-Encoding: chunked \r\n\r\n5\r\nabcde\r\n0\r\n\r\n",
};

START_TEST(blanks_in_the_framing_of_a_body_are_legal)
{
    open_all();
    raw_text(client, "PUT /c HTTP/1.1\r\nHost: x\r\n");
    raw_text(client, blank_framings[_i]);
    await_text(&fixture, client, "PUT /c 5 abcde.\n");
    raw_text(client, "GET /next HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /next 0 .\n");
}
END_TEST

START_TEST(blanks_in_the_framing_are_legal_wherever_a_packet_ends)
{
    open_all();
    raw_text(client, "PUT /c HTTP/1.1\r\nHost: x\r\n");
    for (const char *at = blank_framings[_i]; *at != '\0'; at++) {
        raw_send(client, at, 1);
        fixture_turn(&fixture);
    }
    await_text(&fixture, client, "PUT /c 5 abcde.\n");
}
END_TEST

/* The second one lies behind the first in the library's memory, and is moved there. */
START_TEST(chunks_that_come_with_the_request_before_are_taken_as_they_are)
{
    open_all();
    raw_text(client, "GET /p HTTP/1.1\r\nHost: x\r\n\r\n"
                     "PUT /c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                     "8\r\n\r\n3 ;x\r\n\r\n0\r\n\r\n");
    await_text(&fixture, client, "PUT /c 8 \r\n3 ;x\r\n.\n");
}
END_TEST

/* The first request has 31 bytes: by so many the library moves what stands behind it. */
START_TEST(data_behind_a_head_that_was_moved_stays)
{
    open_all();
    raw_text(client, "GET /p HTTP/1.1\r\nHost: wxyz\r\n\r\n"
                     "PUT /c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                     "28\r\n0123");
    await_text(&fixture, client, "GET /p 0 .\n");
    raw_text(client, "45678\n3 a\n3 a\n3 a\n3 a\n3 a\n3 a\n3 a\n3 \r\n0\r\n\r\n");
    await_text(&fixture, client, "PUT /c 40 012345678\n3 a\n3 a\n3 a\n3 a\n3 a\n3 a\n3 a\n3 .\n");
}
END_TEST

static const char *const bad_sizes[] = {"3 7", "3 x;y", "3 "};

START_TEST(blank_behind_a_size_without_an_extension_is_refused)
{
    open_all();
    raw_text(client, "PUT /c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
    raw_text(client, bad_sizes[_i]);
    raw_text(client, "\r\nabc\r\n0\r\n\r\n");
    await_text(&fixture, client, "HTTP/1.1 400 Bad Request\r\n");
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

START_TEST(blanks_behind_a_value_are_none_of_it)
{
    open_all();
    raw_text(client, "PUT /e HTTP/1.1\r\nHost: x \r\nContent-Length: 2\r\n"
                     "Expect: 100-continue \t\r\n\r\n");
    await_text(&fixture, client, "HTTP/1.1 100 Continue\r\n\r\n");
    raw_text(client, "hi");
    await_text(&fixture, client, "PUT /e 2 hi");
}
END_TEST

/* RFC 9110 2.5: a later minor version is understood as the latest that is known. */
START_TEST(later_minor_version_is_taken)
{
    open_all();
    raw_text(client, "PUT /c HTTP/1.2\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                     "2\r\nhi\r\n0\r\n\r\n");
    await_text(&fixture, client, "PUT /c 2 hi");
}
END_TEST

START_TEST(absolute_form_is_taken_on_the_client_side)
{
    open_all();
    raw_text(client, "GET HTTP://h:1/v1/kv/a HTTP/1.1\r\nHost: h:1\r\n\r\n");
    await_text(&fixture, client, "GET HTTP://h:1/v1/kv/a 0");
}
END_TEST

START_TEST(handler_can_end_the_connection)
{
    fixture.mode = FIXTURE_CLOSE;
    open_all();
    raw_text(client, "GET /c HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /c 0 .\n");
    ck_assert(raw_has(client, "Connection: close\r\n"));
    await_closed(&fixture, client);
}
END_TEST

START_TEST(value_with_a_line_break_cannot_split_the_answer)
{
    fixture.mode = FIXTURE_BREAK_HEADER;
    open_all();
    raw_text(client, "GET /s HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /s 0 .\n");
    ck_assert(!raw_has(client, "X-Injected"));
}
END_TEST

START_TEST(stream_is_sent_whole_and_closed_once)
{
    fixture.mode = FIXTURE_STREAM;
    open_all();
    raw_text(client, "GET /s HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "\r\n0\r\n\r\n");
    ck_assert(raw_has(client, "Transfer-Encoding: chunked\r\n"));
    ck_assert_uint_ge(client->in_size, 100000);
    ck_assert_uint_eq(fixture.streams_closed_count, 1);
}
END_TEST

START_TEST(stream_to_http_1_0_ends_with_the_connection)
{
    fixture.mode = FIXTURE_STREAM;
    open_all();
    raw_text(client, "GET /s HTTP/1.0\r\n\r\n");
    await_closed(&fixture, client);
    ck_assert(!raw_has(client, "chunked"));
    ck_assert_uint_ge(client->in_size, 100000);
    ck_assert_uint_eq(fixture.streams_closed_count, 1);
}
END_TEST

/* ---- many, and the end ---- */

START_TEST(connection_past_the_limit_is_closed)
{
    fixture.options.connections_max = 1;
    open_all();
    await_true(&fixture, has_a_connection);
    struct raw_client *second = raw_open(&fixture);
    await_closed(&fixture, second);
    raw_close(second);

    raw_text(client, "GET /first HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /first 0");
    hang_up();
    await_true(&fixture, has_no_connection);
    client = raw_open(&fixture);
    raw_text(client, "GET /third HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /third 0");
}
END_TEST

/* libmicrohttpd 1.0 reports a new connection only in its next run. */
START_TEST(freeing_the_server_closes_a_connection_added_since_the_last_run)
{
    int ends[2];

    fixture_open(&fixture);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    ck_assert_int_eq(send(ends[0], "G", 1, 0), 1);
    ck_assert_int_eq(http_server_add(fixture.server, ends[1]), RK_OK);
    http_server_free(fixture.server);
    fixture.server = NULL;
    ck_assert_int_eq(send(ends[0], "E", 1, MSG_NOSIGNAL), -1);
    ck_assert_int_eq(close(ends[0]), 0);
}
END_TEST

enum { CLIENTS_COUNT = HTTP_SHARD_CONNECTIONS_MAX + 40 };

/* More than libmicrohttpd asks epoll for at a time (128), and more than one daemon holds. */
START_TEST(many_connections_are_all_answered)
{
    static struct raw_client *clients[CLIENTS_COUNT];

    fixture.options.connections_max = CLIENTS_COUNT;
    fixture_open(&fixture);
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        clients[i] = raw_open(&fixture);
        raw_text(clients[i], "GET /m HTTP/1.1\r\nHost: x\r\n\r\n");
    }
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        await_text(&fixture, clients[i], "GET /m 0");
    }
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        raw_close(clients[i]);
    }
    await_true(&fixture, has_no_connection);
}
END_TEST

static bool are_all_suspended(struct fixture *f)
{
    return http_server_counts(f->server).suspended == CLIENTS_COUNT;
}

/* The first and the last, which live in different daemons, are completed in one turn. */
START_TEST(completions_reach_every_daemon)
{
    static struct raw_client *clients[CLIENTS_COUNT];
    struct http_completion both[2] = {{.completion = NULL}};

    fixture.options.connections_max = CLIENTS_COUNT;
    fixture.mode = FIXTURE_SUSPEND;
    fixture_open(&fixture);
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        clients[i] = raw_open(&fixture);
        raw_text(clients[i], "GET /m HTTP/1.1\r\nHost: x\r\n\r\n");
        const uint32_t expected = (uint32_t)i + 1;
        while (fixture.requests_count < expected) {
            fixture_turn(&fixture);
        }
        both[i == 0 ? 0 : 1].exchange = fixture.suspended;
    }
    await_true(&fixture, are_all_suspended);
    fixture.mode = FIXTURE_ECHO;
    http_server_complete_many(fixture.server, both, 2);
    await_text(&fixture, clients[0], "GET /m 0");
    await_text(&fixture, clients[CLIENTS_COUNT - 1], "GET /m 0");
    ck_assert_uint_eq(http_server_counts(fixture.server).suspended, CLIENTS_COUNT - 2);
    http_server_abandon(fixture.server);
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        raw_close(clients[i]);
    }
}
END_TEST

/* A kept connection may be about to be used: it gets its answer, and is told that it was the last. */
START_TEST(draining_answers_a_kept_connection_once_more)
{
    open_all();
    raw_text(client, "GET /d HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /d 0");
    http_server_drain(fixture.server);
    fixture_turn(&fixture);
    raw_text(client, "GET /e HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /e 0");
    ck_assert_uint_eq(raw_count(client, "Connection: close\r\n"), 1);
    await_closed(&fixture, client);
}
END_TEST

/* Idle ones, those that never said anything, and not the one whose request has begun to come. */
START_TEST(closing_what_is_idle_spares_a_request)
{
    open_all();
    raw_text(client, "GET /i HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /i 0");
    struct raw_client *silent = raw_open(&fixture);
    struct raw_client *slow = raw_open(&fixture);
    raw_text(slow, "GET /s HTTP/1.1\r\n");
    for (int i = 0; i < 5; i++) {
        fixture_turn(&fixture);
    }
    http_server_close_idle(fixture.server, false);
    await_closed(&fixture, client);
    fixture_turn(&fixture);
    ck_assert_uint_eq(http_server_counts(fixture.server).connections, 2);
    http_server_close_idle(fixture.server, true);
    await_closed(&fixture, silent);
    raw_text(slow, "Host: x\r\n\r\n");
    await_text(&fixture, slow, "GET /s 0");
    raw_close(silent);
    raw_close(slow);
}
END_TEST

/* It is in the socket, and the server had no turn yet to see it. */
START_TEST(closing_what_is_idle_spares_a_request_that_nobody_has_read)
{
    open_all();
    raw_text(client, "GET /one HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "/one");
    http_server_drain(fixture.server);
    raw_text(client, "GET /two HTTP/1.1\r\nHost: x\r\n\r\n");
    http_server_close_idle(fixture.server, true);
    await_text(&fixture, client, "/two");
    await_closed(&fixture, client);
}
END_TEST

START_TEST(draining_answers_what_is_in_flight_and_closes)
{
    suspend_one();
    http_server_drain(fixture.server);
    fixture_turn(&fixture);
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, "PUT /later 2 hi.\n");
    ck_assert(raw_has(client, "Connection: close\r\n"));
    await_closed(&fixture, client);
}
END_TEST

START_TEST(draining_lets_an_answer_under_way_end_and_closes)
{
    fixture.mode = FIXTURE_LARGE;
    open_all();
    raw_text(client, "GET /l HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "lll");
    http_server_drain(fixture.server);
    while (fixture.ends_count == 0) {
        (void)raw_has(client, "l");
        fixture_turn(&fixture);
    }
    http_server_close_idle(fixture.server, false);
    await_closed(&fixture, client);
    ck_assert_uint_eq(http_server_counts(fixture.server).reaped, 0);
    ck_assert_uint_eq(fixture.ends_count, 1);
}
END_TEST

TEST_SUITE(http_server)
{
    tcase_add_checked_fixture(tcase, session_init, session_end);
    tcase_add_test(tcase, get_is_answered_and_the_connection_kept);
    tcase_add_test(tcase, target_reaches_the_handler_as_it_came);
    tcase_add_test(tcase, request_says_where_it_comes_from);
    tcase_add_test(tcase, pipelined_requests_are_answered_in_order);
    tcase_add_test(tcase, answers_of_one_size_are_each_their_own);
    tcase_add_test(tcase, request_that_comes_byte_by_byte_is_served);
    tcase_add_test(tcase, head_has_the_length_and_no_body);
    tcase_add_test(tcase, http_1_0_is_answered_and_closed);
    tcase_add_test(tcase, unknown_method_reaches_the_handler_by_its_name);
    tcase_add_test(tcase, get_with_length_zero_is_served);
    tcase_add_test(tcase, get_with_a_body_is_served_and_the_connection_kept);
    tcase_add_test(tcase, chunked_body_is_put_together);
    tcase_add_loop_test(tcase, chunk_extension_is_ignored_or_rejected_but_never_data, 0, 3);
    tcase_add_test(tcase, line_end_of_a_chunk_extension_is_never_data);
    tcase_add_loop_test(tcase, line_ends_in_chunk_data_are_kept_wherever_a_packet_ends, 0, 20);
    tcase_add_test(tcase, expectation_is_met_before_the_body);
    tcase_add_loop_test(tcase, blanks_in_the_framing_of_a_body_are_legal, 0, 2);
    tcase_add_loop_test(tcase, blanks_in_the_framing_are_legal_wherever_a_packet_ends, 0, 2);
    tcase_add_test(tcase, chunks_that_come_with_the_request_before_are_taken_as_they_are);
    tcase_add_test(tcase, data_behind_a_head_that_was_moved_stays);
    tcase_add_loop_test(tcase, blank_behind_a_size_without_an_extension_is_refused, 0, 3);
    tcase_add_test(tcase, blanks_behind_a_value_are_none_of_it);
    tcase_add_test(tcase, later_minor_version_is_taken);
    tcase_add_test(tcase, absolute_form_is_taken_on_the_client_side);
    tcase_add_test(tcase, handler_can_end_the_connection);
    tcase_add_test(tcase, value_with_a_line_break_cannot_split_the_answer);
    tcase_add_test(tcase, stream_is_sent_whole_and_closed_once);
    tcase_add_test(tcase, stream_to_http_1_0_ends_with_the_connection);
    tcase_add_test(tcase, connection_past_the_limit_is_closed);
    tcase_add_test(tcase, freeing_the_server_closes_a_connection_added_since_the_last_run);
    tcase_add_test(tcase, many_connections_are_all_answered);
    tcase_add_test(tcase, completions_reach_every_daemon);
    tcase_add_test(tcase, draining_answers_a_kept_connection_once_more);
    tcase_add_test(tcase, closing_what_is_idle_spares_a_request);
    tcase_add_test(tcase, closing_what_is_idle_spares_a_request_that_nobody_has_read);
    tcase_add_test(tcase, draining_answers_what_is_in_flight_and_closes);
    tcase_add_test(tcase, draining_lets_an_answer_under_way_end_and_closes);
}
