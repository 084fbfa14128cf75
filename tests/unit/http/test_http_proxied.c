/* The PROXY protocol: the caller's address, and connections without a valid header. */
#include <poll.h>

#include "http/overflow.h"
#include "support/run.h"
#include "unit/http/http_session.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))
#define BYTES(text)  {(const uint8_t *)(text), sizeof(text) - 1}
#define V1           "PROXY TCP4 192.0.2.7 192.0.2.1 40000 8500\r\n"
#define V2           "\r\n\r\n\0\r\nQUIT\n"
#define V2_TCP4      "\xc0\0\2\7\xc0\0\2\1pppp"
#define V6           "\x20\x01\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0"
#define PUT          "PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi"
#define FIFTY        "12345678901234567890123456789012345678901234567890"

static const struct {
    struct rk_bytes sent;
    const char *caller;
} taken[] = {
    {BYTES(V1 PUT), "192.0.2.7"},
    {BYTES("PROXY TCP6 2001:db8::7 2001:db8::1 0 65535\r\n" PUT), "2001:db8::7"},
    {BYTES("PROXY UNKNOWN\r\n" PUT), "127.0.0.1"},
    {BYTES(V2 "\x21\x11\0\x0c" V2_TCP4 PUT), "192.0.2.7"},
    {BYTES(V2 "\x21\x11\0\x10" V2_TCP4 "\4\0\1x" PUT), "192.0.2.7"},
    {BYTES(V2 "\x21\x21\0\x24" V6 "\7" V6 "\1pppp" PUT), "2001:db8::7"},
    {BYTES(V2 "\x20\x11\0\x0c" V2_TCP4 PUT), "127.0.0.1"},
    {BYTES(V2 "\x21\0\0\0" PUT), "127.0.0.1"},
    {BYTES(PUT), "127.0.0.1"},
};

static const struct rk_bytes malformed[] = {
    BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 1\r\n"),
    BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 1 2 3\r\n"),
    BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 1 65536\r\n"),
    BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 1 22\n"),
    BYTES("PROXY TCP4 192.0.2.7 192.0.2.1 1 2\0\r\n"),
    BYTES("PROXY TCP6 192.0.2.7 192.0.2.1 1 2\r\n"),
    BYTES("PROXY UNKNOWN " FIFTY FIFTY),
    BYTES(V2 "\x31\x11\0\x0c" V2_TCP4),
    BYTES(V2 "\x21\x41\0\x0c" V2_TCP4),
    BYTES(V2 "\x21\x21\0\x0c" V2_TCP4),
    BYTES(V2 "\x21\x11\x0f\xf1"),
};

static void open_trusting(const char *proxies)
{
    ck_assert(rk_networks_parse(proxies, &fixture.options.trusted_proxies));
    open_all();
}

static void expect_caller(const char *echo, const char *caller)
{
    char text[RK_IP_TEXT_SIZE];

    await_text(&fixture, client, echo);
    rk_ip_write(fixture.peer, text);
    ck_assert_str_eq(text, caller);
}

START_TEST(header_names_the_caller_of_every_request)
{
    open_trusting("127.0.0.1");
    raw_send(client, taken[_i].sent.data, taken[_i].sent.size);
    expect_caller("PUT /a 2 hi", taken[_i].caller);
    raw_text(client, "GET /b HTTP/1.1\r\nHost: x\r\n\r\n");
    expect_caller("GET /b", taken[_i].caller);
}
END_TEST

START_TEST(header_may_come_byte_by_byte)
{
    open_trusting("127.0.0.1");
    for (uint32_t i = 0; i < taken[_i].sent.size; i++) {
        raw_send(client, taken[_i].sent.data + i, 1);
        fixture_turn(&fixture);
    }
    expect_caller("PUT /a 2 hi", taken[_i].caller);
}
END_TEST

START_TEST(malformed_header_is_refused)
{
    open_trusting("127.0.0.1");
    raw_send(client, malformed[_i].data, malformed[_i].size);
    raw_text(client, PUT);
    await_text(&fixture, client, "PROXY protocol header is malformed");
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

START_TEST(only_the_first_header_of_a_trusted_proxy_is_believed)
{
    static const char *const proxies[] = {NULL, "127.0.0.2", "0.0.0.0/0"};

    open_trusting(proxies[_i]);
    raw_text(client, _i < 2 ? V1 PUT : V1 V1 PUT);
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

START_TEST(half_a_header_is_not_waited_for_long)
{
    fixture.options.header_timeout_ms = 50;
    open_trusting("127.0.0.1");
    raw_text(client, "PROXY TCP4 ");
    await_true(&fixture, has_reaped_one);
    ck_assert(has_no_connection(&fixture));
}
END_TEST

static bool is_quiet(struct fixture *f)
{
    return poll(&(struct pollfd){.fd = http_server_fd(f->server), .events = POLLIN}, 1, 0) == 0;
}

START_TEST(half_a_header_does_not_keep_the_loop_busy)
{
    open_trusting("127.0.0.1");
    raw_text(client, "PROXY TCP4 ");
    await_true(&fixture, has_a_connection);
    await_true(&fixture, is_quiet);
    ck_assert(has_a_connection(&fixture));
}
END_TEST

START_TEST(silent_connection_ends_with_its_peer_or_a_stop)
{
    open_trusting("127.0.0.1");
    await_true(&fixture, has_a_connection);
    if (_i == 0) {
        hang_up();
    } else {
        http_server_close_idle(fixture.server, true);
    }
    await_true(&fixture, has_no_connection);
    ck_assert(!has_reaped_one(&fixture));
}
END_TEST

static void answer_health(void *context, const struct http_request *request,
                          struct http_response *response)
{
    (void)context;
    http_response_init(response, 100);
    http_response_text(response, 200, request->target);
}

START_TEST(full_node_tells_a_proxy_its_health)
{
    int socket = -1;

    open_trusting("127.0.0.1");
    struct http_overflow *overflow =
        http_overflow_new(answer_health, NULL, &fixture.options.trusted_proxies);
    raw_text(client, V1 "GET /healthz HTTP/1.1\r\n\r\n");
    (void)poll(&(struct pollfd){.fd = http_listener_fd(fixture.listener), .events = POLLIN}, 1, -1);
    ck_assert_int_eq(http_listener_accept(fixture.listener, &socket), RK_OK);
    http_overflow_enter(overflow, socket, 0);
    (void)poll(&(struct pollfd){.fd = http_overflow_fd(overflow), .events = POLLIN}, 1, -1);
    http_overflow_run(overflow, 0);
    await_text(&fixture, client, "HTTP/1.1 200 ");
    http_overflow_free(overflow);
}
END_TEST

TEST_SUITE(http_proxied)
{
    tcase_add_checked_fixture(tcase, session_init, session_end);
    tcase_add_loop_test(tcase, header_names_the_caller_of_every_request, 0, COUNT(taken));
    tcase_add_loop_test(tcase, header_may_come_byte_by_byte, 0, COUNT(taken));
    tcase_add_loop_test(tcase, malformed_header_is_refused, 0, COUNT(malformed));
    tcase_add_loop_test(tcase, only_the_first_header_of_a_trusted_proxy_is_believed, 0, 3);
    tcase_add_test(tcase, half_a_header_is_not_waited_for_long);
    tcase_add_test(tcase, half_a_header_does_not_keep_the_loop_busy);
    tcase_add_loop_test(tcase, silent_connection_ends_with_its_peer_or_a_stop, 0, 2);
    tcase_add_test(tcase, full_node_tells_a_proxy_its_health);
}
