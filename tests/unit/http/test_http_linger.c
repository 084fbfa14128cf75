/* Lingering close: a rejected client still receives the response before its connection ends. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "support/run.h"
#include "unit/http/http_session.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

enum { BODY_SIZE = 4 << 20 };

static bool sends_on(void)
{
    static const char part[64 * 1024] = {'\0'};
    const ssize_t sent = send(client->socket, part, sizeof(part), MSG_NOSIGNAL | MSG_DONTWAIT);

    ck_assert_msg(sent > 0 || errno == EAGAIN, "%s; received: %s", strerror(errno), client->in);
    return sent > 0;
}

/* Sends the whole body without reading, as Python's http.client does. */
static void send_all_of_the_body(void)
{
    const uint64_t deadline_ms = rk_monotonic_ms() + FIXTURE_DEADLINE_MS;

    for (size_t parts = 0; parts < BODY_SIZE / (64 * 1024); parts += sends_on()) {
        ck_assert_uint_lt(rk_monotonic_ms(), deadline_ms);
        fixture_turn(&fixture);
    }
}

/* Requests rejected before their body is read: too large, ambiguous, an invalid request line, and a chunk
 * that libmicrohttpd itself rejects. */
static const struct {
    const char *head;
    const char *answer;
} refused[] = {
    {"PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 4194304\r\n\r\n", "HTTP/1.1 413 "},
    {"PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n400000\r\n", "HTTP/1.1 413 "},
    {"PUT /a HTTP/1.1\r\nHost: x\r\nHost: x\r\nContent-Length: 4194304\r\n\r\n", "HTTP/1.1 400 "},
    {"PUT /a HTTP/2.0\r\nHost: x\r\nContent-Length: 4194304\r\n\r\n", "HTTP/1.1 505 "},
    {"PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n", "HTTP/1.1 400 "},
};

START_TEST(client_that_sends_all_before_it_reads_hears_why_it_is_refused)
{
    open_all();
    raw_text(client, refused[_i].head);
    send_all_of_the_body();
    await_text(&fixture, client, refused[_i].answer);
    await_closed(&fixture, client);
    hang_up();
    await_true(&fixture, has_no_connection);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

START_TEST(silent_client_is_not_waited_for_long)
{
    fixture.options.body_timeout_ms = 600;
    open_all();
    send_put_of(BODY_SIZE);
    await_text(&fixture, client, "HTTP/1.1 413 ");
    ck_assert(has_a_connection(&fixture));
    await_true(&fixture, has_no_connection);
}
END_TEST

START_TEST(client_that_goes_on_sending_is_not_read_for_ever)
{
    fixture.options.body_timeout_ms = 600;
    open_all();
    send_put_of(BODY_SIZE);
    await_text(&fixture, client, "HTTP/1.1 413 ");
    while (!has_no_connection(&fixture)) {
        raw_text(client, "more");
        fixture_turn(&fixture);
    }
}
END_TEST

/* ---- request timeouts ---- */

static const struct {
    const char *begin;
    const char *text;
} late[] = {
    {"PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nhalf", "1 KiB/s"},
    {"PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nha", "1 KiB/s"},
    {"PUT /a HTTP/1.1\r\nHost: x\r\nContent-Le", "the request headers did not arrive in time"},
};

START_TEST(request_that_pauses_for_too_long_is_told_so)
{
    fixture.options.on_refusal = add_refusal_header;
    fixture.options.body_timeout_ms = 600;
    fixture.options.header_timeout_ms = 100;
    open_all();
    raw_text(client, late[_i].begin);
    await_text(&fixture, client, "HTTP/1.1 408 Request Timeout\r\n");
    await_text(&fixture, client, late[_i].text);
    ck_assert(raw_has(client, "X-Refused: "));
    await_closed(&fixture, client);
    /* The server keeps draining, so a client that sends everything first still gets the response. */
    ck_assert(sends_on());
    fixture_turn(&fixture);
    ck_assert(sends_on());
    ck_assert_uint_eq(raw_count(client, "HTTP/1.1 "), 1);
    await_true(&fixture, has_no_connection);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

/* ---- a client that half-closes after its request (`nc -N`) ---- */

static const enum fixture_mode modes[] = {FIXTURE_ECHO, FIXTURE_STREAM, FIXTURE_LARGE};

/* The server must close without waiting for its one-minute timeout. */
START_TEST(client_that_closes_its_side_is_answered_and_gone)
{
    fixture.mode = modes[_i];
    open_all();
    raw_text(client, "GET /a HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_int_eq(shutdown(client->socket, SHUT_WR), 0);
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.ends_count, 1);
    await_true(&fixture, has_no_connection);
}
END_TEST

START_TEST(client_that_closes_its_side_while_it_waits_is_answered_and_gone)
{
    suspend_one();
    ck_assert_int_eq(shutdown(client->socket, SHUT_WR), 0);
    fixture_turn(&fixture);
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, "PUT /later 2 hi.\n");
    await_true(&fixture, has_no_connection);
}
END_TEST

static bool has_two_requests(struct fixture *f)
{
    return f->requests_count == 2;
}

/* libmicrohttpd treats one of its connections differently, which hides the case if there is no other. _i: which one waits. */
START_TEST(half_closed_client_is_answered_beside_another_connection)
{
    open_all();
    struct raw_client *second = raw_open(&fixture);
    struct raw_client *waiting = _i == 0 ? client : second;
    struct raw_client *idle = _i == 0 ? second : client;

    fixture.mode = FIXTURE_ECHO;
    raw_text(idle, "GET /idle HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, idle, "GET /idle 0");
    fixture.mode = FIXTURE_SUSPEND;
    raw_text(waiting, "GET /waited HTTP/1.1\r\nHost: x\r\n\r\n");
    await_true(&fixture, has_two_requests);
    ck_assert_int_eq(shutdown(waiting->socket, SHUT_WR), 0);
    (void)complete_suspended(&fixture);
    await_closed(&fixture, waiting);
    ck_assert_uint_eq(raw_count(waiting, "GET /waited 0"), 1);
    raw_close(second);
}
END_TEST

TEST_SUITE(http_linger)
{
    tcase_add_checked_fixture(tcase, session_init, session_end);
    tcase_add_loop_test(tcase, client_that_sends_all_before_it_reads_hears_why_it_is_refused, 0,
                        COUNT(refused));
    tcase_add_test(tcase, silent_client_is_not_waited_for_long);
    tcase_add_test(tcase, client_that_goes_on_sending_is_not_read_for_ever);
    tcase_add_loop_test(tcase, request_that_pauses_for_too_long_is_told_so, 0, COUNT(late));
    tcase_add_loop_test(tcase, client_that_closes_its_side_is_answered_and_gone, 0, COUNT(modes));
    tcase_add_test(tcase, client_that_closes_its_side_while_it_waits_is_answered_and_gone);
    tcase_add_loop_test(tcase, half_closed_client_is_answered_beside_another_connection, 0, 2);
}
