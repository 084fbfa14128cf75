/* Timeouts of requests to a peer that reads slowly. The test is that peer, and controls the clock. */
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "support/run.h"
#include "unit/network/link_fixture.h"

enum { STALL_MS = 1000, STEP_MS = 250, STEPS = 12, PIECE_SIZE = 32 << 10, BODY_SIZE = 1 << 20 };
enum { EARLIER = 1, LARGE, LATER };

static int listener;
static int connections[LATER + 1];
static char address[32];

static void set_up(void)
{
    static const int buffer_size = 4096;
    struct sockaddr_in bound = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof bound;

    open_all();
    hold_time();
    listener = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &buffer_size, sizeof buffer_size),
                     0);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&bound, size), 0);
    ck_assert_int_eq(listen(listener, LATER), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&bound, &size), 0);
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", ntohs(bound.sin_port));
}

static void await_input(int fd)
{
    do {
        link_run(link_, rk_monotonic_ms());
    } while (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 1) == 0);
}

static void post(enum link_class class, uint64_t cookie)
{
    static const uint8_t bytes[BODY_SIZE];
    struct rk_buf body;

    rk_buf_init(&body, BODY_SIZE);
    rk_buf_append(&body, bytes, cookie == LARGE ? BODY_SIZE : 1);
    ck_assert_int_eq(link_post(link_, class, address, "/", &body, STALL_MS, cookie), RK_OK);
    await_input(listener);
    connections[cookie] = accept(listener, NULL, NULL);
    await_input(connections[cookie]);
}

/* A piece is larger than the receive buffer, so the sender has seen acknowledgments by its end. */
static void read_slowly(int steps)
{
    static char piece[PIECE_SIZE];

    for (int step = 0; step < steps; step++) {
        for (size_t left = PIECE_SIZE; left > 0;) {
            await_input(connections[LARGE]);
            const ssize_t size = read(connections[LARGE], piece, left);
            ck_assert_int_gt(size, 0);
            left -= (size_t)size;
        }
        advance_time(STEP_MS);
        link_run(link_, rk_monotonic_ms());
    }
}

/* An earlier request may be on a dead connection, which later traffic must not hide. */
START_TEST(progress_keeps_a_request_and_its_successors_until_it_stalls)
{
    for (uint64_t cookie = EARLIER; cookie <= LATER; cookie++) {
        post(LINK_BULK, cookie);
    }
    read_slowly(STEPS);
    ck_assert_uint_eq(results_count, 1);
    ck_assert_uint_eq(results[0].is.cookie, EARLIER);

    for (int step = 0; step < 2 * STEPS; step++) {
        advance_time(STEP_MS);
        link_run(link_, rk_monotonic_ms());
    }
    ck_assert_uint_eq(results_count, 3);
    ck_assert(results[1].is.is_timed_out && results[2].is.is_timed_out);
}
END_TEST

START_TEST(progress_does_not_keep_a_request_of_another_class)
{
    post(LINK_SNAPSHOT, LARGE);
    post(LINK_BULK, LATER);
    read_slowly(STEPS);
    ck_assert_uint_eq(results_count, 1);
    ck_assert_uint_eq(results[0].is.cookie, LATER);
}
END_TEST

START_TEST(progress_does_not_move_an_explicit_limit)
{
    post(LINK_BULK, LARGE);
    link_expire(link_, LARGE, rk_monotonic_ms() + (uint64_t)STEPS * STEP_MS);
    read_slowly(STEPS - 1);
    ck_assert_uint_eq(results_count, 0);
    read_slowly(1);
    ck_assert_uint_eq(results_count, 1);
    ck_assert_int_eq(results[0].is.status, RK_UNKNOWN);
}
END_TEST

TEST_SUITE(link_progress)
{
    tcase_set_tags(tcase, "native"); /* progress comes from TCP_INFO */
    tcase_add_checked_fixture(tcase, set_up, close_all);
    tcase_add_test(tcase, progress_keeps_a_request_and_its_successors_until_it_stalls);
    tcase_add_test(tcase, progress_does_not_keep_a_request_of_another_class);
    tcase_add_test(tcase, progress_does_not_move_an_explicit_limit);
}
