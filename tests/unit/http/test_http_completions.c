/* The order in which an HTTP server processes completions, when one change wakes many clients. */
#include <poll.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "support/run.h"
#include "unit/http/http_session.h"

enum { CROWD = 400 }; /* several slices, in more than one shard */

#define REQUEST  "GET /waited HTTP/1.1\r\nHost: h\r\n\r\n"
#define RESPONSE "GET /waited 0"

static struct raw_client *crowd[CROWD];
static struct http_completion completions[CROWD];
static uint32_t awaited_count;

static bool has_awaited_requests(struct fixture *f)
{
    return f->requests_count == awaited_count;
}

static bool has_reported_a_hangup(struct fixture *f)
{
    return f->hangups_count > 0;
}

static uint32_t waiting_count(void)
{
    return http_server_counts(fixture.server).suspended;
}

static struct http_completion await_request(bool is_long)
{
    fixture.mode = is_long ? FIXTURE_SUSPEND : FIXTURE_HOLD;
    awaited_count++;
    await_true(&fixture, has_awaited_requests);
    if (is_long) {
        http_exchange_watch_hangup(fixture.suspended);
    }
    return (struct http_completion){.exchange = fixture.suspended};
}

static void setup(void)
{
    session_init();
    awaited_count = 0;
    fixture.options.connections_max = CROWD + 1;
    fixture.options.header_timeout_ms = 600000;
    open_all();
}

static void crowd_open(bool is_long)
{
    for (uint32_t i = 0; i < CROWD; i++) {
        crowd[i] = raw_open(&fixture);
        raw_text(crowd[i], REQUEST);
        completions[i] = await_request(is_long);
    }
}

static void crowd_wake(void)
{
    http_server_complete_many(fixture.server, completions, CROWD);
    fixture_turn(&fixture);
}

static void crowd_close_when_served(void)
{
    for (uint32_t i = 0; i < CROWD; i++) {
        await_text(&fixture, crowd[i], RESPONSE);
        raw_close(crowd[i]);
    }
}

START_TEST(one_turn_ends_all_short_waits)
{
    crowd_open(false);
    crowd_wake();
    ck_assert_uint_eq(waiting_count(), 0);
    crowd_close_when_served();
}
END_TEST

/* _i: whether the other request is a long wait too. */
START_TEST(later_completion_overtakes_the_backlog)
{
    crowd_open(true);
    raw_text(client, REQUEST);
    const struct http_completion other = await_request(_i != 0);
    crowd_wake();
    http_server_complete_many(fixture.server, &other, 1);
    fixture_turn(&fixture);
    struct pollfd response = {.fd = client->socket, .events = POLLIN};
    ck_assert_int_eq(poll(&response, 1, FIXTURE_DEADLINE_MS), 1);
    ck_assert_uint_gt(waiting_count(), 0);
    crowd_close_when_served();
}
END_TEST

START_TEST(urgent_completion_bypasses_the_backlog)
{
    crowd_open(true);
    completions[CROWD - 1].is_urgent = true;
    crowd_wake();
    struct pollfd response = {.fd = crowd[CROWD - 1]->socket, .events = POLLIN};
    ck_assert_int_eq(poll(&response, 1, FIXTURE_DEADLINE_MS), 1);
    crowd_close_when_served();
}
END_TEST

START_TEST(slice_grows_with_the_other_requests)
{
    for (uint32_t i = 0; i < CROWD; i++) {
        crowd[i] = raw_open(&fixture);
        raw_text(crowd[i], REQUEST);
        completions[i] = await_request(i >= CROWD / 2);
    }
    crowd_wake();
    ck_assert_uint_eq(waiting_count(), 0);
    crowd_close_when_served();
}
END_TEST

START_TEST(backlog_keeps_the_loop_running_even_if_nothing_is_sent)
{
    crowd_open(true);
    fixture.always_suspends_again = true;
    crowd_wake();
    const uint64_t now_ms = rk_monotonic_ms();
    ck_assert_uint_le(http_server_deadline_ms(fixture.server, now_ms), now_ms);
    http_server_abandon(fixture.server);
    for (uint32_t i = 0; i < CROWD; i++) {
        raw_close(crowd[i]);
    }
}
END_TEST

START_TEST(abandoning_processes_the_backlog)
{
    crowd_open(true);
    crowd_wake();
    http_server_abandon(fixture.server);
    ck_assert_uint_eq(waiting_count(), 0);
    crowd_close_when_served();
}
END_TEST

static bool has_two_requests_of_each(struct fixture *f)
{
    return f->requests_count == 2 * CROWD;
}

START_TEST(next_requests_of_a_served_crowd_are_read)
{
    crowd_open(true);
    fixture.mode = FIXTURE_ECHO;
    for (uint32_t i = 0; i < CROWD; i++) {
        raw_text(crowd[i], REQUEST);
    }
    crowd_wake();
    await_true(&fixture, has_two_requests_of_each);
    crowd_close_when_served();
}
END_TEST

/* _i: whether the hangup happens between the two waits. */
START_TEST(hangup_is_reported_in_a_second_wait)
{
    raw_text(client, REQUEST);
    (void)await_request(true);
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, RESPONSE);
    raw_text(client, REQUEST);
    if (_i != 0) {
        ck_assert_int_eq(shutdown(client->socket, SHUT_WR), 0);
    }
    (void)await_request(true);
    ck_assert_uint_eq(fixture.hangups_count, 0);
    hang_up();
    await_true(&fixture, has_reported_a_hangup);
    (void)complete_suspended(&fixture);
    await_true(&fixture, has_no_connection);
    ck_assert_uint_eq(fixture.hangups_count, 1);
}
END_TEST

START_TEST(connection_that_has_waited_lingers_after_a_rejection)
{
    raw_text(client, REQUEST);
    (void)await_request(true);
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, RESPONSE);
    send_put_of(1 << 30);
    await_closed(&fixture, client);
    ck_assert(raw_has(client, " 413 "));
    hang_up();
    await_true(&fixture, has_no_connection);
    ck_assert_uint_eq(http_server_counts(fixture.server).reaped, 0);
}
END_TEST

TEST_SUITE(http_completions)
{
    tcase_add_checked_fixture(tcase, setup, session_end);
    tcase_add_test(tcase, one_turn_ends_all_short_waits);
    tcase_add_loop_test(tcase, later_completion_overtakes_the_backlog, 0, 2);
    tcase_add_test(tcase, urgent_completion_bypasses_the_backlog);
    tcase_add_test(tcase, slice_grows_with_the_other_requests);
    tcase_add_test(tcase, backlog_keeps_the_loop_running_even_if_nothing_is_sent);
    tcase_add_test(tcase, abandoning_processes_the_backlog);
    tcase_add_test(tcase, next_requests_of_a_served_crowd_are_read);
    tcase_add_loop_test(tcase, hangup_is_reported_in_a_second_wait, 0, 2);
    tcase_add_test(tcase, connection_that_has_waited_lingers_after_a_rejection);
}
