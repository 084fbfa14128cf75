#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/queue.h"
#include "http/loops.h"
#include "http/overflow.h"
#include "support/run.h"

enum { DEADLINE_MS = 10000, LOOPS_COUNT = 3, ANSWER_SIZE = 4096 };

/* A loop's own context: counted by its thread alone, read after the threads have ended. */
struct loop_context {
    uint32_t requests_count;
    uint32_t ends_count;
};

static struct http_loops *loops;
static struct http_loops_options options;
static struct loop_context contexts[LOOPS_COUNT];
static void *context_pointers[LOOPS_COUNT];
static struct rk_queue *held;     /* of struct http_exchange *: suspended */
static _Atomic bool is_kept_busy; /* the loop that was asked for /busy */
static _Atomic bool was_stuck;

static void answer(struct http_exchange *exchange)
{
    struct http_response response;

    http_response_init(&response, 64);
    rk_buf_append_text(&response.body, http_exchange_request(exchange)->target);
    http_exchange_respond(exchange, &response);
}

static void on_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    ((struct loop_context *)context)->requests_count++;
    while (strcmp(request->target, "/busy") == 0 && atomic_load(&is_kept_busy)) {
        atomic_store(&was_stuck, true);
        (void)poll(NULL, 0, 1);
    }
    if (strncmp(request->target, "/later", 6) == 0) {
        http_exchange_suspend(exchange);
        ck_assert_int_eq(rk_queue_push(held, &exchange, 1), RK_OK);
    } else {
        answer(exchange);
    }
}

static void on_complete(void *context, struct http_exchange *exchange, void *completion)
{
    (void)context;
    (void)completion;
    answer(exchange);
}

static void on_end(void *context, struct http_exchange *exchange)
{
    (void)exchange;
    ((struct loop_context *)context)->ends_count++;
}

static void create_loops(void)
{
    char error[HTTP_LISTENER_ERROR_SIZE] = "";
    struct http_listener *listener = NULL;

    const enum rk_status opened = http_listener_open("127.0.0.1:0", &listener, error);
    ck_assert_msg(opened == RK_OK, "%s", error);
    loops = http_loops_new(&options, &listener);
    ck_assert_ptr_nonnull(loops);
    ck_assert_ptr_null(listener);
}

static void open_loops(void)
{
    create_loops();
    ck_assert_int_eq(http_loops_start(loops), RK_OK);
}

static void setup(void)
{
    for (int i = 0; i < LOOPS_COUNT; i++) {
        contexts[i] = (struct loop_context){.requests_count = 0};
        context_pointers[i] = &contexts[i];
    }
    options = (struct http_loops_options){.server = {.on_request = on_request,
                                                     .on_complete = on_complete,
                                                     .on_end = on_end,
                                                     .connections_max = 300,
                                                     .body_size_max = 1000,
                                                     .body_size_swallowed = 1000},
                                          .contexts = context_pointers,
                                          .loops_count = LOOPS_COUNT};
    was_stuck = false;
    held = rk_queue_new(512, sizeof(struct http_exchange *));
}

static void teardown(void)
{
    http_loops_free(loops);
    loops = NULL;
    rk_queue_free(held);
    for (int i = 0; i < LOOPS_COUNT; i++) {
        ck_assert_uint_eq(contexts[i].ends_count, contexts[i].requests_count);
    }
}

/* Whether the port took the connection; *ret is then its socket. */
static bool dialled(int *ret)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(http_loops_port(loops)),
                                        .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    const struct timeval patience = {.tv_sec = DEADLINE_MS / 1000};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_ge(fd, 0);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        ck_assert_int_eq(close(fd), 0);
        return false;
    }
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    *ret = fd;
    return true;
}

static int dial(void)
{
    int fd = -1;

    ck_assert(dialled(&fd));
    return fd;
}

static void ask(int fd, const char *target)
{
    char request[128];

    const int size =
        snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", target);
    ck_assert_int_eq(send(fd, request, (size_t)size, MSG_NOSIGNAL), size);
}

/* Waits for an answer that ends with `text`. */
static void expect(int fd, const char *text)
{
    char in[ANSWER_SIZE] = "";
    size_t size = 0;

    while (strstr(in, text) == NULL) {
        const ssize_t got = recv(fd, in + size, sizeof in - 1 - size, 0);
        ck_assert_msg(got > 0, "no \"%s\" in: %s", text, in);
        size += (size_t)got;
        in[size] = '\0';
    }
}

/* Waits until the server has closed. */
static void expect_closed(int fd)
{
    char in[ANSWER_SIZE];
    ssize_t got = 1;

    while (got > 0) {
        got = recv(fd, in, sizeof in, 0);
    }
    ck_assert_int_eq(got, 0);
    ck_assert_int_eq(close(fd), 0);
}

static struct http_exchange *take_held(void)
{
    struct http_exchange *exchange = NULL;

    ck_assert_uint_eq(rk_queue_pop_wait(held, &exchange, 1, DEADLINE_MS), 1);
    return exchange;
}

static void complete(struct http_exchange *exchange)
{
    http_server_complete(http_exchange_server(exchange), exchange, NULL);
}

static uint32_t requests_of_all(void)
{
    uint32_t sum = 0;

    for (int i = 0; i < LOOPS_COUNT; i++) {
        sum += contexts[i].requests_count;
    }
    return sum;
}

static void stop(void)
{
    ck_assert_int_eq(http_loops_stop(loops, DEADLINE_MS), RK_OK);
}

START_TEST(request_is_served)
{
    open_loops();
    const int fd = dial();
    ask(fd, "/hello");
    expect(fd, "/hello");
    stop();
    expect_closed(fd);
    ck_assert_uint_eq(requests_of_all(), 1);
}
END_TEST

enum { CLIENTS_COUNT = 150 };

START_TEST(connections_are_spread_evenly)
{
    int fds[CLIENTS_COUNT];

    open_loops();
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        fds[i] = dial();
        ask(fds[i], "/spread");
    }
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        expect(fds[i], "/spread");
    }
    stop();
    for (int i = 0; i < CLIENTS_COUNT; i++) {
        ck_assert_int_eq(close(fds[i]), 0);
    }
    for (int i = 0; i < LOOPS_COUNT; i++) {
        ck_assert_uint_eq(contexts[i].requests_count, CLIENTS_COUNT / LOOPS_COUNT);
    }
}
END_TEST

START_TEST(suspended_requests_are_completed_by_another_thread)
{
    enum { HELD_COUNT = 30 };
    int fds[HELD_COUNT];

    open_loops();
    for (int i = 0; i < HELD_COUNT; i++) {
        fds[i] = dial();
        ask(fds[i], "/later/x");
    }
    for (int i = 0; i < HELD_COUNT; i++) {
        complete(take_held());
    }
    for (int i = 0; i < HELD_COUNT; i++) {
        expect(fds[i], "/later/x");
        ck_assert_int_eq(close(fds[i]), 0);
    }
    stop();
}
END_TEST

/* The other threads' part: many completions at once while requests come in. */
static void *complete_all(void *context)
{
    uint32_t left = *(const uint32_t *)context;

    while (left > 0) {
        struct http_exchange *batch[16];
        const uint32_t count = rk_queue_pop_wait(held, batch, 16, DEADLINE_MS);
        ck_assert_uint_gt(count, 0);
        for (uint32_t i = 0; i < count; i++) {
            complete(batch[i]);
        }
        left -= count;
    }
    return NULL;
}

START_TEST(requests_and_completions_run_at_the_same_time)
{
    enum { FDS_COUNT = 20, ROUNDS_COUNT = 50 };
    uint32_t total = FDS_COUNT * ROUNDS_COUNT;
    int fds[FDS_COUNT];
    pthread_t thread;

    open_loops();
    ck_assert_int_eq(pthread_create(&thread, NULL, complete_all, &total), 0);
    for (int i = 0; i < FDS_COUNT; i++) {
        fds[i] = dial();
    }
    for (int round = 0; round < ROUNDS_COUNT; round++) {
        for (int i = 0; i < FDS_COUNT; i++) {
            ask(fds[i], "/later/y");
        }
        for (int i = 0; i < FDS_COUNT; i++) {
            expect(fds[i], "/later/y");
        }
    }
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    stop();
    for (int i = 0; i < FDS_COUNT; i++) {
        ck_assert_int_eq(close(fds[i]), 0);
    }
    ck_assert_uint_eq(requests_of_all(), total);
}
END_TEST

/* max-connections holds for all loops together. */
START_TEST(connection_past_the_limit_is_told_so_and_closed)
{
    int fds[4];

    options.server.connections_max = 4;
    open_loops();
    for (int i = 0; i < 4; i++) {
        fds[i] = dial();
        ask(fds[i], "/in");
        expect(fds[i], "/in");
    }
    const int one_more = dial();
    expect(one_more, "429 Too Many Requests");
    expect_closed(one_more);
    const struct http_server_counts counts = http_loops_counts(loops);
    ck_assert_uint_eq(counts.refused, 1);
    stop();
    for (int i = 0; i < 4; i++) {
        expect_closed(fds[i]);
    }
}
END_TEST

static void answer_health(void *context, const struct http_request *request,
                          struct http_response *response)
{
    ck_assert_ptr_eq(context, &contexts[0]);
    http_response_init(response, 64);
    http_response_text(response, 200, request->target);
}

/* Opens one more connection for one question. */
static void expect_of_one_more(const char *target, const char *text)
{
    const int fd = dial();

    ask(fd, target);
    expect(fd, text);
    expect_closed(fd);
}

/* Like HAProxy, sends HTTP/1.0 without Host. The whole response must end with `end`. */
static void expect_of_probe(const char *request, const char *end)
{
    char text[1024] = "";
    const int fd = dial();

    ck_assert_int_gt(dprintf(fd, "%s HTTP/1.0\r\n\r\n", request), 0);
    const ssize_t size = recv(fd, text, sizeof(text) - 1, MSG_WAITALL);
    ck_assert_int_gt(size, (ssize_t)strlen(end));
    ck_assert_str_eq(text + size - strlen(end), end);
    (void)close(fd);
}

/* Clients hold every connection and more than the overflow pool has room for, silent or in the middle of a head:
 * a probe that comes anew each time is answered, everybody else hears why not. */
START_TEST(health_is_answered_past_the_limit)
{
    enum { EXTRA_COUNT = 2 * HTTP_OVERFLOW_SIZE };
    int fds[EXTRA_COUNT];

    options.server.connections_max = 1;
    options.on_health = answer_health;
    open_loops();
    const int held_fd = dial();
    ask(held_fd, "/later/held");
    struct http_exchange *exchange = take_held();
    for (int i = 0; i < EXTRA_COUNT; i++) {
        fds[i] = dial();
        if (i % 2 == 0) {
            ck_assert_int_eq(send(fds[i], "GET /healthz HTTP", 17, MSG_NOSIGNAL), 17);
        }
        expect_of_one_more("/healthz", "/healthz");
        expect_of_one_more("/readyz?x", "/readyz?x");
    }
    expect_of_probe("OPTIONS /readyz", "Content-Length: 7\r\n\r\n/readyz");
    expect_of_probe("HEAD /healthz", "Content-Length: 8\r\n\r\n");
    expect_of_probe("HEAD /v1/kv/x", "Content-Length: 51\r\n\r\n");
    expect_of_one_more("/v1/kv/x", "too many connections are open");
    for (int i = 0; i < EXTRA_COUNT; i++) {
        expect(fds[i], "429 Too Many Requests");
        expect_closed(fds[i]);
    }
    complete(exchange);
    expect(held_fd, "/later/held");
    stop();
    expect_closed(held_fd);
}
END_TEST

/* A client that reads only after it has sent all of a large body hears the reason too, not a reset. */
START_TEST(refused_upload_hears_why)
{
    static char body[200000];
    char head[128];

    options.server.connections_max = 1;
    open_loops();
    const int held_fd = dial();
    ask(held_fd, "/in");
    expect(held_fd, "/in");
    const int fd = dial();
    const int size =
        snprintf(head, sizeof head, "PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: %zu\r\n\r\n",
                 sizeof body);
    ck_assert_int_eq(send(fd, head, (size_t)size, MSG_NOSIGNAL), size);
    ck_assert_int_eq(send(fd, body, sizeof body, MSG_NOSIGNAL), sizeof body);
    expect(fd, "429 Too Many Requests");
    expect_closed(fd);
    stop();
    expect_closed(held_fd);
}
END_TEST

/* What is in flight is answered, and so is who comes meanwhile. */
START_TEST(draining_answers_what_is_in_flight_and_who_still_comes)
{
    int refused = -1;
    open_loops();
    const int fd = dial();
    ask(fd, "/later/z");
    struct http_exchange *exchange = take_held();

    http_loops_drain(loops);
    const int still_fd = dial();
    ask(still_fd, "/still");
    expect(still_fd, "/still");
    complete(exchange);
    expect(fd, "Connection: close");
    expect_closed(fd);
    stop();
    expect_closed(still_fd);
    ck_assert(!dialled(&refused));
}
END_TEST

/* One client that asks on and on, until the port refuses it; counts what it got no answer to. What it asked so
 * late does not count: a stop closes connections on which nothing has come for half a second, and on a busy
 * machine a thread may stand still for so long. */
static void *ask_until_refused(void *context)
{
    enum { LATE_MS = 400 };
    static const char request[] = "GET /on HTTP/1.1\r\nHost: x\r\n\r\n";
    uint32_t *unanswered_count = context;
    int fd = -1;
    uint64_t asked_ms = rk_monotonic_ms();

    while (fd >= 0 || dialled(&fd)) {
        const uint64_t before_ms = asked_ms;
        char in[ANSWER_SIZE] = "";
        size_t size = 0;
        ssize_t got = 1;
        (void)send(fd, request, strlen(request), MSG_NOSIGNAL);
        asked_ms = rk_monotonic_ms();
        while (got > 0 && strstr(in, "/on") == NULL) {
            got = recv(fd, in + size, sizeof in - 1 - size, 0);
            size += got > 0 ? (size_t)got : 0;
            in[size] = '\0';
        }
        *unanswered_count += got <= 0 && asked_ms - before_ms < LATE_MS;
        if (got <= 0 || strstr(in, "Connection: close") != NULL) {
            (void)close(fd);
            fd = -1;
        }
    }
    return NULL;
}

START_TEST(stop_resets_nobody_who_was_let_in)
{
    enum { ASKING_COUNT = 32 };
    pthread_t threads[ASKING_COUNT];
    uint32_t unanswered_counts[ASKING_COUNT] = {0};

    open_loops();
    for (int i = 0; i < ASKING_COUNT; i++) {
        ck_assert_int_eq(
            pthread_create(&threads[i], NULL, ask_until_refused, &unanswered_counts[i]), 0);
    }
    while (http_loops_counts(loops).requests < 1000) {
        (void)poll(NULL, 0, 1);
    }
    http_loops_drain(loops);
    ck_assert_int_eq(http_loops_stop(loops, 1500), RK_OK);
    for (int i = 0; i < ASKING_COUNT; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
        ck_assert_uint_eq(unanswered_counts[i], 0);
    }
}
END_TEST

static void *stop_in_thread(void *context)
{
    stop();
    return context;
}

static void wait_for_ms(uint64_t until_ms)
{
    while (rk_monotonic_ms() < until_ms) {
        (void)poll(NULL, 0, 1);
    }
}

/* The loop gets no processor for as long as the silence after which it closes: what was sent meanwhile, on
 * a kept connection and on a new one, waits in the sockets, and the stop finds it there. */
START_TEST(stop_answers_what_was_sent_while_the_loop_stood_still)
{
    enum { SILENCE_MS = 1000 };

    options.loops_count = 1;
    open_loops();
    const int kept_fd = dial();
    ask(kept_fd, "/first");
    expect(kept_fd, "/first");
    const int new_fd = dial();
    const int busy_fd = dial();
    atomic_store(&is_kept_busy, true);
    ask(busy_fd, "/busy");
    pthread_t thread;
    ck_assert_int_eq(pthread_create(&thread, NULL, stop_in_thread, NULL), 0);
    wait_for_ms(rk_monotonic_ms() + SILENCE_MS + 100);
    ask(kept_fd, "/second");
    ask(new_fd, "/new");
    atomic_store(&is_kept_busy, false);
    expect(busy_fd, "/busy");
    expect(kept_fd, "/second");
    expect(new_fd, "/new");
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    expect_closed(kept_fd);
    expect_closed(new_fd);
    expect_closed(busy_fd);
}
END_TEST

static void wait_until_stuck(void)
{
    for (const uint64_t end_ms = rk_monotonic_ms() + DEADLINE_MS; !was_stuck;
         (void)poll(NULL, 0, 1)) {
        ck_assert_uint_lt(rk_monotonic_ms(), end_ms);
    }
}

START_TEST(stuck_loop_shows_since_when_clients_have_waited_to_be_accepted)
{
    /* A loop that is behind admits 32 clients in an iteration. The request must be read while more are waiting, even if the library
     * reads it an iteration or two after the accept. */
    enum { COUNT = 290, ASKER = 100, WAIT_MS = 200 };
    int fds[COUNT];

    options.loops_count = 1;
    options.server.connections_max = 2 * COUNT; /* near the limit, nobody is held back */
    options.meters = rk_meters_new(1, 0);
    const struct rk_meter *meter = rk_meter_of(options.meters, RK_METER_HTTP, 0);
    create_loops();
    for (int i = 0; i < COUNT; i++) {
        fds[i] = dial();
    }
    atomic_store(&is_kept_busy, true);
    for (int i = 0; i < COUNT; i++) {
        ask(fds[i], i == ASKER ? "/busy" : "/other");
    }
    const uint64_t dialled_ms = rk_monotonic_ms();
    wait_for_ms(dialled_ms + WAIT_MS);
    ck_assert_int_eq(http_loops_start(loops), RK_OK);
    wait_until_stuck();
    ck_assert_uint_gt(meter->waiting_since_ms, 0);
    ck_assert_uint_lt(meter->waiting_since_ms, dialled_ms + WAIT_MS);
    atomic_store(&is_kept_busy, false);
    expect(fds[ASKER], "/busy");
    for (int i = 0; i < COUNT; i++) {
        ck_assert_int_eq(close(fds[i]), 0);
    }
    ck_assert_int_eq(http_loops_stop(loops, DEADLINE_MS), RK_OK);
    ck_assert_uint_eq(meter->waiting_since_ms, 0);
    rk_meters_free(options.meters);
}
END_TEST

START_TEST(newcomer_waits_while_unseen_connections_fill_the_port)
{
    options.loops_count = 2;
    options.server.connections_max = 4;
    open_loops();
    atomic_store(&is_kept_busy, true);
    const int leaving_fd = dial();
    const int busy_fd = dial();
    ask(busy_fd, "/busy");
    wait_until_stuck();
    const int kept_fd = dial();
    const int unseen_fd = dial(); /* the second loop gets it */
    const int new_fd = dial();
    ask(new_fd, "/new");
    ask(kept_fd, "/kept");
    expect(kept_fd, "/kept"); /* so the first loop has had its chance to refuse */
    ck_assert_int_eq(close(leaving_fd), 0);
    expect(new_fd, "/new");
    const int late_fd = dial(); /* it is not kept waiting for a loop that stays stuck */
    ask(late_fd, "/late");
    expect(late_fd, "429 Too Many Requests");
    atomic_store(&is_kept_busy, false);
    expect(busy_fd, "/busy");
    ck_assert_int_eq(
        close(busy_fd) | close(kept_fd) | close(unseen_fd) | close(new_fd) | close(late_fd), 0);
    stop();
}
END_TEST

START_TEST(stop_cuts_off_what_nobody_completes)
{
    open_loops();
    const int fd = dial();
    ask(fd, "/later/never");
    (void)take_held();
    ck_assert_int_eq(http_loops_stop(loops, 20), RK_BUSY);
    http_loops_free(loops);
    loops = NULL;
    expect_closed(fd);
}
END_TEST

START_TEST(stop_closes_idle_connections_at_once)
{
    open_loops();
    const int fd = dial();
    ask(fd, "/idle");
    expect(fd, "/idle");
    const uint64_t before_ms = rk_monotonic_ms();
    stop();
    ck_assert_uint_lt(rk_monotonic_ms() - before_ms, DEADLINE_MS / 2);
    expect_closed(fd);
}
END_TEST

/* Health sees a stuck loop by its last turn, so one that is idle must turn all the same. */
START_TEST(idle_loop_turns_all_the_same)
{
    open_loops();
    const uint64_t started_ms = rk_monotonic_ms();
    for (uint32_t i = 0; i < http_loops_count(loops); i++) {
        while (http_loops_turned_at_ms(loops, i) <= started_ms) {
            ck_assert_uint_lt(rk_monotonic_ms(), started_ms + DEADLINE_MS);
            (void)poll(NULL, 0, 10);
        }
    }
    stop();
}
END_TEST

START_TEST(loops_that_never_started_can_be_freed)
{
    char error[HTTP_LISTENER_ERROR_SIZE];
    struct http_listener *listener = NULL;

    ck_assert_int_eq(http_listener_open("127.0.0.1:0", &listener, error), RK_OK);
    loops = http_loops_new(&options, &listener);
    ck_assert_ptr_nonnull(http_loops_server(loops, LOOPS_COUNT - 1));
}
END_TEST

TEST_SUITE(http_loops)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, request_is_served);
    tcase_add_test(tcase, connections_are_spread_evenly);
    tcase_add_test(tcase, suspended_requests_are_completed_by_another_thread);
    tcase_add_test(tcase, requests_and_completions_run_at_the_same_time);
    tcase_add_test(tcase, connection_past_the_limit_is_told_so_and_closed);
    tcase_add_test(tcase, health_is_answered_past_the_limit);
    tcase_add_test(tcase, refused_upload_hears_why);
    tcase_add_test(tcase, draining_answers_what_is_in_flight_and_who_still_comes);
    tcase_add_test(tcase, stop_resets_nobody_who_was_let_in);
    tcase_add_test(tcase, stop_answers_what_was_sent_while_the_loop_stood_still);
    tcase_add_test(tcase, newcomer_waits_while_unseen_connections_fill_the_port);
    tcase_add_test(tcase, stop_cuts_off_what_nobody_completes);
    tcase_add_test(tcase, stop_closes_idle_connections_at_once);
    tcase_add_test(tcase, idle_loop_turns_all_the_same);
    tcase_add_test(tcase, loops_that_never_started_can_be_freed);
}

/* qemu-user truncates TCP_INFO. */
TEST_SUITE(http_loops_tcp_info)
{
    tcase_set_tags(tcase, "native");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, stuck_loop_shows_since_when_clients_have_waited_to_be_accepted);
}
