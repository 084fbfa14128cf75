/* The HTTP server keeps running when the kernel refuses to watch another socket. */
#include <errno.h>
#include <sys/epoll.h>

#include "support/run.h"
#include "unit/http/http_session.h"

static _Thread_local uint32_t failures_left;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the names */
__typeof__(epoll_ctl) __real_epoll_ctl, __wrap_epoll_ctl;

int __wrap_epoll_ctl(int epoll, int operation, int fd, struct epoll_event *event)
{
    if (operation == EPOLL_CTL_ADD && failures_left > 0) {
        failures_left--;
        errno = ENOSPC;
        return -1;
    }
    return __real_epoll_ctl(epoll, operation, fd, event);
}

START_TEST(new_connection_is_closed_and_the_next_one_is_served)
{
    fixture_open(&fixture);
    failures_left = 1;
    client = raw_open(&fixture);
    await_closed(&fixture, client);
    ck_assert(has_no_connection(&fixture));
    ck_assert_uint_eq(http_server_counts(fixture.server).refused, 1);
    hang_up();

    client = raw_open(&fixture);
    raw_text(client, "GET /next HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /next");
}
END_TEST

START_TEST(rejected_request_is_closed_without_lingering)
{
    open_all();
    await_true(&fixture, has_a_connection);
    failures_left = 1;
    send_put_of(1 << 30);
    await_text(&fixture, client, "HTTP/1.1 413 ");
    await_true(&fixture, has_no_connection);
    ck_assert_uint_eq(failures_left, 0);
}
END_TEST

START_TEST(blocking_request_still_gets_its_response)
{
    suspend_one();
    failures_left = 1;
    http_exchange_watch_hangup(fixture.suspended);
    ck_assert_uint_eq(failures_left, 0);
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, "PUT /later 2 hi.\n");
}
END_TEST

TEST_SUITE(http_epoll_limit)
{
    tcase_add_checked_fixture(tcase, session_init, session_end);
    tcase_add_test(tcase, new_connection_is_closed_and_the_next_one_is_served);
    tcase_add_test(tcase, rejected_request_is_closed_without_lingering);
    tcase_add_test(tcase, blocking_request_still_gets_its_response);
}
