/* Reuse of a connection after a streamed response, such as that of /v1/watch. */
#include "base/clock.h"
#include "support/run.h"
#include "unit/http/http_session.h"

/* Opens a connection and completes a stream on it that pauses once. */
static void end_a_stream(void)
{
    fixture.mode = FIXTURE_PAUSE;
    open_all();
    raw_text(client, "GET /halves HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "one.");
    await_true(&fixture, is_suspended);
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, "two.");
    await_text(&fixture, client, "\r\n0\r\n\r\n");
    ck_assert_uint_eq(fixture.streams_closed_count, 1);
    fixture.mode = FIXTURE_ECHO;
}

START_TEST(requests_after_a_stream_are_answered)
{
    end_a_stream();
    for (char name[] = "GET /0 HTTP/1.1\r\nHost: x\r\n\r\n"; name[5] <= '9'; name[5]++) {
        const char answer[] = {'/', name[5], ' ', '0', ' ', '.', '\0'};
        raw_text(client, name);
        await_text(&fixture, client, answer);
    }
    ck_assert_uint_eq(raw_count(client, "HTTP/1.1 200 "), 11);
    ck_assert_uint_eq(http_server_counts(fixture.server).connections, 1);
}
END_TEST

/* The stream count decides whether a request may be held, and whether the loop sleeps meanwhile. */
START_TEST(request_after_a_stream_is_held_as_any_other)
{
    end_a_stream();
    fixture.mode = FIXTURE_HOLD;
    raw_text(client, "PUT /later HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi");
    await_true(&fixture, is_suspended);
    const uint64_t now_ms = rk_monotonic_ms();
    const uint64_t deadline_ms = http_server_deadline_ms(fixture.server, now_ms);
    ck_assert_uint_gt(deadline_ms, now_ms);
    ck_assert_uint_ne(deadline_ms, UINT64_MAX);
    fixture.mode = FIXTURE_ECHO;
    (void)complete_suspended(&fixture);
    fixture_turn(&fixture);
    ck_assert(raw_has(client, "PUT /later 2 hi.\n"));
}
END_TEST

START_TEST(connection_that_was_a_stream_is_reaped_when_idle)
{
    fixture.options.idle_timeout_ms = 50;
    end_a_stream();
    await_closed(&fixture, client);
    ck_assert(has_reaped_one(&fixture));
    await_true(&fixture, has_no_connection);
}
END_TEST

START_TEST(slow_body_after_a_stream_is_refused)
{
    fixture.options.body_timeout_ms = 300;
    end_a_stream();
    send_put_of(1000);
    await_text(&fixture, client, "HTTP/1.1 408 ");
    await_closed(&fixture, client);
}
END_TEST

START_TEST(answer_after_a_stream_that_nobody_takes_is_cut_off)
{
    fixture.options.write_timeout_ms = 100;
    end_a_stream();
    fixture.mode = FIXTURE_LARGE;
    raw_text(client, "GET /l HTTP/1.1\r\nHost: x\r\n\r\n");
    await_true(&fixture, has_reaped_one);
    await_true(&fixture, has_no_connection);
}
END_TEST

/* The stream used up the spare memory of the connection. */
START_TEST(long_head_after_a_stream_is_taken)
{
    end_a_stream();
    for (int i = 0; i < 3; i++) {
        raw_text(client, "PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nX-Long: ");
        send_repeated("0123456789abcdef", 1024);
        raw_text(client, "\r\n\r\nhi");
        await_text(&fixture, client, "PUT /a 2 hi.\n");
        client->in_size = 0;
    }
}
END_TEST

START_TEST(stream_after_a_stream_is_whole)
{
    end_a_stream();
    fixture.mode = FIXTURE_STREAM;
    raw_text(client, "GET /s HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "sss\r\n0\r\n\r\n");
    ck_assert_uint_eq(fixture.streams_closed_count, 2);
}
END_TEST

TEST_SUITE(http_again)
{
    tcase_add_checked_fixture(tcase, session_init, session_end);
    tcase_add_test(tcase, requests_after_a_stream_are_answered);
    tcase_add_test(tcase, request_after_a_stream_is_held_as_any_other);
    tcase_add_test(tcase, connection_that_was_a_stream_is_reaped_when_idle);
    tcase_add_test(tcase, slow_body_after_a_stream_is_refused);
    tcase_add_test(tcase, answer_after_a_stream_that_nobody_takes_is_cut_off);
    tcase_add_test(tcase, long_head_after_a_stream_is_taken);
    tcase_add_test(tcase, stream_after_a_stream_is_whole);
}
