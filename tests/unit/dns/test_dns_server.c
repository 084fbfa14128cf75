/* DNS queries over UDP and TCP. */
#include "dns/server.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dns/datagrams.h"
#include "dns/streams.h"
#include "http/listener.h"
#include "support/dns_show.h"
#include "support/dns_zone.h"
#include "support/run.h"

enum { DEADLINE_MS = 10000 };

static struct dns_server *server;
static struct dns_resolver resolver; /* for the parts that a test runs without the server */
static struct shown shown;
static uint8_t bytes[2 + DNS_MESSAGE_SIZE_MAX];

static void setup(void)
{
    const struct dns_server_options options = {.address = "127.0.0.1:0", .catalog = &zone};
    char error[HTTP_LISTENER_ERROR_SIZE];

    resolver.catalog = &zone;
    ck_assert_msg(dns_server_start(&options, &server, error) == RK_OK, "%s", error);
}

static void teardown(void)
{
    dns_server_stop(server);
}

static int connected(int type)
{
    const struct sockaddr_in name = {.sin_family = AF_INET,
                                     .sin_port = htons(dns_server_port(server)),
                                     .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, type, 0);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&name, sizeof(name)), 0);
    return fd;
}

static size_t received(int fd, uint8_t *ret, size_t size)
{
    struct pollfd wait = {.fd = fd, .events = POLLIN};

    ck_assert_int_eq(poll(&wait, 1, DEADLINE_MS), 1);
    const ssize_t got = recv(fd, ret, size, 0);
    ck_assert_int_ge(got, 0);
    return (size_t)got;
}

static void receive_whole(int fd, uint8_t *ret, size_t size)
{
    for (size_t at = 0; at < size;) {
        const size_t got = received(fd, ret + at, size - at);
        ck_assert_uint_gt(got, 0);
        at += got;
    }
}

START_TEST(question_over_udp_is_answered)
{
    const int fd = connected(SOCK_DGRAM);
    const uint32_t size = zone_ask(bytes, "v1.web.service.consul", DNS_A, 0);

    for (uint32_t i = 0; i < 100; i++) { /* more than one batch */
        ck_assert_int_eq(send(fd, bytes, size, 0), (ssize_t)size);
    }
    for (uint32_t i = 0; i < 100; i++) {
        uint8_t answer[512];
        show(answer, (uint32_t)received(fd, answer, sizeof(answer)), &shown);
        ck_assert_str_eq(shown.text, "answer v1.web.service.consul A 10.0.0.1\n");
    }
    (void)close(fd);
}
END_TEST

static uint32_t framed(const char *name, uint8_t *ret)
{
    const uint32_t size = zone_ask(ret + 2, name, DNS_SRV, 0);

    ret[0] = (uint8_t)(size >> 8);
    ret[1] = (uint8_t)size;
    return size + 2;
}

static void expect_srv(int fd, uint32_t count)
{
    receive_whole(fd, bytes, 2);
    const uint32_t size = shown_u16(bytes);
    receive_whole(fd, bytes, size);
    show(bytes, size, &shown);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], count);
    ck_assert(!shown.is_cut);
}

/* Sends pipelined queries, then one query byte by byte. */
START_TEST(questions_over_tcp_are_answered_one_after_the_other)
{
    const int fd = connected(SOCK_STREAM);
    uint8_t questions[256];
    uint32_t size = framed("many.service.consul", questions);

    size += framed("web.service.consul", questions + size);
    ck_assert_int_eq(send(fd, questions, size, 0), (ssize_t)size);
    expect_srv(fd, 3);
    expect_srv(fd, 2);
    size = framed("v1.web.service.consul", questions);
    for (uint32_t i = 0; i < size; i++) {
        ck_assert_int_eq(send(fd, questions + i, 1, 0), 1);
    }
    expect_srv(fd, 1);
    (void)close(fd);
}
END_TEST

START_TEST(question_that_is_too_long_ends_the_connection)
{
    const int fd = connected(SOCK_STREAM);
    const uint8_t length[] = {0xff, 0xff, 0};

    ck_assert_int_eq(send(fd, length, sizeof(length), 0), sizeof(length));
    ck_assert_uint_eq(received(fd, bytes, sizeof(bytes)), 0);
    (void)close(fd);
}
END_TEST

START_TEST(who_has_been_silent_longest_makes_room)
{
    int idle[DNS_STREAMS_MAX + 1];
    uint8_t question[256];
    const uint32_t size = framed("v1.web.service.consul", question);

    for (uint32_t i = 0; i <= DNS_STREAMS_MAX; i++) {
        idle[i] = connected(SOCK_STREAM);
        ck_assert_int_eq(send(idle[i], question, size, 0), (ssize_t)size);
        expect_srv(idle[i], 1);
    }
    ck_assert_uint_eq(received(idle[0], bytes, sizeof(bytes)), 0);
    for (uint32_t i = 0; i <= DNS_STREAMS_MAX; i++) {
        (void)close(idle[i]);
    }
}
END_TEST

START_TEST(port_that_is_taken_is_said)
{
    char address[32];
    char error[HTTP_LISTENER_ERROR_SIZE];
    const struct dns_server_options options = {.address = address, .catalog = &zone};
    struct dns_server *second = NULL;

    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", dns_server_port(server));
    ck_assert_int_eq(dns_server_start(&options, &second, error), RK_IO);
    ck_assert_ptr_nonnull(strstr(error, "Address already in use"));
}
END_TEST

START_TEST(pipelined_questions_take_several_turns)
{
    enum { QUESTIONS = 20 };
    static struct dns_streams streams;
    const uint32_t size = framed("web.service.consul", bytes);
    struct epoll_event event;
    uint32_t turns = 0;
    int ends[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    for (uint32_t i = 0; i < QUESTIONS; i++) {
        ck_assert_int_eq(send(ends[0], bytes, size, 0), (ssize_t)size);
    }
    dns_streams_init(&streams, epoll_create1(0), &resolver);
    dns_streams_add(&streams, ends[1], 5, 0);
    for (; epoll_wait(streams.epoll, &event, 1, 0) == 1; turns++) {
        dns_streams_run(&streams, event.data.u32 - 5, 0);
    }
    ck_assert_uint_gt(turns, 2);
    for (uint32_t i = 0; i < QUESTIONS; i++) {
        expect_srv(ends[0], 2);
    }
    dns_streams_close(&streams);
    (void)close(streams.epoll);
    (void)close(ends[0]);
}
END_TEST

/* Binds the wildcard address, on the loopback interface only. Falls back to IPv4 without IPv6. */
static int wildcard_open(bool wants_v6, in_port_t *ret_port)
{
    const int v6 = wants_v6 ? socket(AF_INET6, SOCK_DGRAM, 0) : -1;
    const int fd = v6 >= 0 ? v6 : socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in6 name = {.sin6_family = v6 >= 0 ? AF_INET6 : AF_INET};
    socklen_t size = sizeof(name);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", sizeof("lo")), 0);
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&name, size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&name, &size), 0);
    *ret_port = name.sin6_port;
    return fd;
}

/* A connected UDP socket drops datagrams from any other address. */
START_TEST(answer_leaves_from_the_address_that_was_asked)
{
    static struct dns_datagrams datagrams;
    struct sockaddr_in asked = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    const int udp = wildcard_open(_i == 1, &asked.sin_port);
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    const uint32_t size = zone_ask(bytes, "web.service.consul", DNS_A, 0);
    struct pollfd wait = {.fd = udp, .events = POLLIN};

    ck_assert_int_ge(fd, 0);
    ck_assert(dns_datagrams_init(&datagrams, udp, &resolver));
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&asked, sizeof(asked)), 0);
    ck_assert_int_eq(send(fd, bytes, size, 0), (ssize_t)size);
    ck_assert_int_eq(poll(&wait, 1, DEADLINE_MS), 1);
    ck_assert(!dns_datagrams_run(&datagrams));
    ck_assert_uint_gt(received(fd, bytes, sizeof(bytes)), size);
    (void)close(fd);
    (void)close(udp);
}
END_TEST

TEST_SUITE(dns_server)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, question_over_udp_is_answered);
    tcase_add_test(tcase, questions_over_tcp_are_answered_one_after_the_other);
    tcase_add_test(tcase, question_that_is_too_long_ends_the_connection);
    tcase_add_test(tcase, who_has_been_silent_longest_makes_room);
    tcase_add_test(tcase, port_that_is_taken_is_said);
    tcase_add_test(tcase, pipelined_questions_take_several_turns);
    tcase_add_loop_test(tcase, answer_leaves_from_the_address_that_was_asked, 0, 2);
}
