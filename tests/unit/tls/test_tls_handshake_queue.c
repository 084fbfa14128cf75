/* The handshake queue of an HTTP server, with a simulated clock and clients that send only a ClientHello. */
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/secure.h"
#include "http/server.h"
#include "support/run.h"
#include "unit/support/log_capture.h"
#include "unit/tls/tls_fixture.h"

enum { FULL = HTTP_HANDSHAKES_MAX, CLIENTS_MAX = (2 * FULL) + 1, TIMEOUT_MS = 5000 };

static struct tls_state *state;
static struct http_server *server;
static int clients[CLIENTS_MAX];
static int clients_count;
static char hello[4096];
static ssize_t hello_size;

static void hello_make(void)
{
    gnutls_session_t session;
    gnutls_certificate_credentials_t x509;
    int ends[2];

    ck_assert(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    ck_assert(gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NONBLOCK) == 0);
    ck_assert(gnutls_certificate_allocate_credentials(&x509) == 0);
    ck_assert(gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, x509) == 0);
    ck_assert(gnutls_set_default_priority(session) == 0);
    gnutls_transport_set_int(session, ends[0]);
    ck_assert_int_eq(gnutls_handshake(session), GNUTLS_E_AGAIN);
    hello_size = read(ends[1], hello, sizeof hello);
    gnutls_deinit(session);
    gnutls_certificate_free_credentials(x509);
    (void)close(ends[0]);
    (void)close(ends[1]);
}

static void on_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    (void)context;
    (void)exchange;
    ck_abort_msg("unexpected request for %s", request->target);
}

static void setup(void)
{
    struct rlimit files;

    ck_assert(getrlimit(RLIMIT_NOFILE, &files) == 0);
    files.rlim_cur = files.rlim_max;
    ck_assert(setrlimit(RLIMIT_NOFILE, &files) == 0);
    tls_fixture_open();
    hello_make();
    state = state_make();
    server = http_server_new(&(struct http_server_options){
        .on_request = on_request, .connections_max = CLIENTS_MAX, .tls = state});
}

static void teardown(void)
{
    http_server_free(server);
    while (clients_count > 0) {
        (void)close(clients[--clients_count]);
    }
    tls_state_free(state);
    tls_fixture_close();
}

static void hello_send(int client)
{
    ck_assert_int_eq(write(clients[client], hello, (size_t)hello_size), hello_size);
}

static void connect_many(int count, bool with_hello)
{
    for (int i = 0; i < count; i++) {
        int ends[2];
        ck_assert(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
        clients[clients_count++] = ends[0];
        if (with_hello) {
            hello_send(clients_count - 1);
        }
        ck_assert_int_eq(http_server_add(server, ends[1]), RK_OK);
    }
}

static void turn(void)
{
    http_server_run(server, tls.monotonic_ms);
    (void)log_capture_take();
}

/* libmicrohttpd 1.0 responds one iteration later than 0.9. */
static void run_until_response(int client)
{
    turn();
    if (poll(&(struct pollfd){.fd = clients[client], .events = POLLIN}, 1, 0) == 0) {
        turn();
    }
}

static void run_after(uint64_t elapsed_ms)
{
    struct pollfd events = {.fd = http_server_fd(server), .events = POLLIN};

    tls.monotonic_ms += elapsed_ms;
    do {
        turn();
    } while (poll(&events, 1, 0) > 0 ||
             http_server_deadline_ms(server, tls.monotonic_ms) <= tls.monotonic_ms);
}

/* The first `closed` clients are disconnected, the next `started` have a response, and the rest still wait. */
static void expect(int closed, int started)
{
    for (int i = 0; i < clients_count; i++) {
        struct pollfd client = {.fd = clients[i], .events = POLLIN | POLLRDHUP};
        const bool has_event = poll(&client, 1, 0) > 0;
        ck_assert_msg(has_event == (i < closed + started) &&
                          ((client.revents & POLLRDHUP) != 0) == (i < closed),
                      "client %d has the events %#x", i, (unsigned)client.revents);
    }
}

START_TEST(clients_beyond_the_limit_wait_in_order)
{
    connect_many(FULL + 2, true);
    run_after(0);
    run_after(3000);
    expect(0, FULL);
    (void)shutdown(clients[0], SHUT_RDWR);
    run_after(0);
    expect(1, FULL);
}
END_TEST

START_TEST(one_iteration_starts_only_a_few_handshakes)
{
    connect_many(HTTP_HANDSHAKES_PER_TURN_MAX + 1, true);
    run_until_response(0);
    expect(0, HTTP_HANDSHAKES_PER_TURN_MAX);
}
END_TEST

START_TEST(stalled_handshakes_give_way_sooner_when_there_are_many)
{
    connect_many(CLIENTS_MAX, true);
    run_after(0);
    run_after(4000);
    expect(FULL, FULL);
    run_after(1999);
    expect(FULL, FULL);
    run_after(1);
    expect(FULL + 1, FULL);
}
END_TEST

START_TEST(late_server_does_not_time_out_clients)
{
    connect_many(100, false);
    for (int i = 0; i < clients_count; i++) {
        hello_send(i);
    }
    run_after(10 * TIMEOUT_MS);
    expect(0, 100);
    ck_assert_int_eq(write(clients[99], "\x14", 1), 1);
    run_after(10 * TIMEOUT_MS);
    expect(99, 1);
}
END_TEST

START_TEST(slow_client_has_more_time_during_a_burst_but_not_forever)
{
    connect_many(1, false);
    connect_many(5 * HTTP_HANDSHAKES_PER_TURN_MAX, true);
    for (int timeouts = 1; timeouts <= 4; timeouts++) {
        tls.monotonic_ms += TIMEOUT_MS;
        turn();
        ck_assert_uint_eq(http_server_counts(server).reaped, timeouts == 4);
    }
}
END_TEST

START_TEST(client_that_gave_up_gets_no_handshake)
{
    char byte = 0;

    connect_many(1, true);
    (void)shutdown(clients[0], SHUT_WR);
    run_after(0);
    expect(1, 0);
    ck_assert_int_le(read(clients[0], &byte, 1), 0);
}
END_TEST

START_TEST(client_that_gave_up_frees_its_connection_while_the_queue_is_stuck)
{
    connect_many(FULL + 3, true);
    run_after(0);
    (void)shutdown(clients[FULL + 1], SHUT_WR);
    run_after(0);
    ck_assert_uint_eq(http_server_counts(server).connections, FULL + 2);
}
END_TEST

START_TEST(late_server_does_not_time_out_a_plaintext_client)
{
    connect_many(1, false);
    ck_assert_int_eq(write(clients[0], "GET ", 4), 4);
    run_after(10 * TIMEOUT_MS);
    expect(0, 0);
}
END_TEST

START_TEST(newest_clients_are_preferred_while_others_give_up)
{
    char byte = 0;

    connect_many(20, true);
    (void)shutdown(clients[0], SHUT_WR);
    run_until_response(1);
    for (int i = 0; i < 20; i++) {
        ck_assert_int_eq(read(clients[i], &byte, 1) == 1,
                         i == 1 || i > 20 - HTTP_HANDSHAKES_PER_TURN_MAX);
    }
}
END_TEST

START_TEST(server_reports_the_arrival_of_the_oldest_queued_client)
{
    const uint64_t arrived_ms = tls.monotonic_ms;

    connect_many(HTTP_HANDSHAKES_PER_TURN_MAX + 1, true);
    tls.monotonic_ms += 2000;
    connect_many(1, true);
    turn();
    ck_assert_uint_eq(http_server_queued_since_ms(server), arrived_ms);
    turn();
    ck_assert_uint_eq(http_server_queued_since_ms(server), UINT64_MAX);
}
END_TEST

TEST_SUITE(tls_handshake_queue)
{
    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, clients_beyond_the_limit_wait_in_order);
    tcase_add_test(tcase, one_iteration_starts_only_a_few_handshakes);
    tcase_add_test(tcase, stalled_handshakes_give_way_sooner_when_there_are_many);
    tcase_add_test(tcase, late_server_does_not_time_out_clients);
    tcase_add_test(tcase, slow_client_has_more_time_during_a_burst_but_not_forever);
    tcase_add_test(tcase, client_that_gave_up_gets_no_handshake);
    tcase_add_test(tcase, client_that_gave_up_frees_its_connection_while_the_queue_is_stuck);
    tcase_add_test(tcase, late_server_does_not_time_out_a_plaintext_client);
    tcase_add_test(tcase, newest_clients_are_preferred_while_others_give_up);
    tcase_add_test(tcase, server_reports_the_arrival_of_the_oldest_queued_client);
}
