#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/listener.h"
#include "support/run.h"

static struct http_listener *listener;
static char error[HTTP_LISTENER_ERROR_SIZE];

static void setup(void)
{
    const enum rk_status status = http_listener_open("127.0.0.1:0", &listener, error);

    ck_assert_msg(status == RK_OK, "%s", error);
}

static void teardown(void)
{
    http_listener_close(listener);
    listener = NULL;
}

/* A client that is connected to `listener`. */
static int connected(void)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(http_listener_port(listener)),
                                        .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static void assert_refused(const char *address, enum rk_status expected, const char *text)
{
    struct http_listener *other = NULL;

    const enum rk_status status = http_listener_open(address, &other, error);
    ck_assert_int_eq(status, expected);
    ck_assert_ptr_null(other);
    ck_assert_str_eq(error, text);
}

START_TEST(port_0_is_replaced_by_the_bound_one)
{
    ck_assert_uint_ne(http_listener_port(listener), 0);
    const int client = connected();
    ck_assert_int_eq(close(client), 0);
}
END_TEST

/* Design 1: a port in use is one clear line; two processes never share one. */
START_TEST(second_listener_on_a_port_is_refused)
{
    char address[32];
    char text[96];

    (void)snprintf(address, sizeof address, "127.0.0.1:%u", http_listener_port(listener));
    (void)snprintf(text, sizeof text, "cannot listen on %s: Address already in use", address);
    assert_refused(address, RK_IO, text);
}
END_TEST

/* Not even when the second one is willing to share. */
START_TEST(port_cannot_be_shared_by_reuseport)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(http_listener_port(listener)),
                                        .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    const int yes = 1;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &yes, sizeof yes), 0);
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&address, sizeof address), -1);
    ck_assert_int_eq(close(fd), 0);
}
END_TEST

/* A restart must not wait for the connections of the last run to leave TIME_WAIT. */
START_TEST(port_can_be_opened_again_at_once)
{
    char address[32];
    int accepted = -1;
    const int client = connected();

    (void)snprintf(address, sizeof address, "127.0.0.1:%u", http_listener_port(listener));
    ck_assert_int_eq(http_listener_accept(listener, &accepted), RK_OK);
    ck_assert_int_eq(close(accepted), 0); /* first, so that TIME_WAIT is on the server's side */
    ck_assert_int_eq(close(client), 0);
    http_listener_close(listener);
    listener = NULL;
    ck_assert_msg(http_listener_open(address, &listener, error) == RK_OK, "%s", error);
}
END_TEST

static const char *const odd_addresses[] = {
    "",         "8500",          "127.0.0.1",    "127.0.0.1:",      "127.0.0.1:65536",
    "::1:8500", "127.0.0.1:85x", "[::1]",        "[::1]8500",       "[::1:8500",
    "host:-1",  "127.0.0.1: 85", "127.0.0.1:+5", "127.0.0.1:000001"};

START_TEST(address_that_is_not_host_and_port_is_refused)
{
    char text[128];

    (void)snprintf(text, sizeof text,
                   "cannot listen on %s: not of the form host:port ([host]:port for IPv6)",
                   odd_addresses[_i]);
    assert_refused(odd_addresses[_i], RK_INVALID, text);
}
END_TEST

START_TEST(address_that_is_too_long_is_refused)
{
    struct http_listener *other = NULL;
    char address[400];

    memset(address, 'a', sizeof address);
    memcpy(address + sizeof address - 4, ":85", 4);
    ck_assert_int_eq(http_listener_open(address, &other, error), RK_INVALID);
    ck_assert_ptr_null(other);
}
END_TEST

START_TEST(address_of_another_machine_is_refused)
{
    assert_refused("192.0.2.1:8500", RK_IO,
                   "cannot listen on 192.0.2.1:8500: Cannot assign requested address");
}
END_TEST

START_TEST(ipv6_address_stands_in_brackets)
{
    struct http_listener *other = NULL;
    const int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const struct sockaddr_in6 loopback = {.sin6_family = AF_INET6,
                                          .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    const bool has_ipv6 =
        fd >= 0 && bind(fd, (const struct sockaddr *)&loopback, sizeof loopback) == 0;

    if (has_ipv6) {
        ck_assert_msg(http_listener_open("[::1]:0", &other, error) == RK_OK, "%s", error);
        ck_assert_uint_ne(http_listener_port(other), 0);
        http_listener_close(other);
    }
    ck_assert(fd < 0 || close(fd) == 0);
}
END_TEST

START_TEST(localhost_stands_for_both_loopback_addresses)
{
    struct http_listener *both = NULL;
    const bool has_ipv6 = http_listener_open("[::1]:0", &both, error) == RK_OK;
    int accepted = -1;

    http_listener_close(both);
    http_listener_close(listener);
    ck_assert_msg(http_listener_open("localhost:0", &listener, error) == RK_OK, "%s", error);
    const struct sockaddr_in6 address = {.sin6_family = AF_INET6,
                                         .sin6_port = htons(http_listener_port(listener)),
                                         .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    for (int i = 0; i < (has_ipv6 ? 4 : 2); i++) {
        const int client = i < 2 ? connected() : socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
        struct pollfd wait = {.fd = http_listener_fd(listener), .events = POLLIN};
        ck_assert(i < 2 || connect(client, (const struct sockaddr *)&address, sizeof address) == 0);
        ck_assert_int_eq(poll(&wait, 1, -1), 1);
        ck_assert_int_eq(http_listener_accept(listener, &accepted), RK_OK);
        ck_assert(close(accepted) == 0 && close(client) == 0);
    }
    ck_assert_int_eq(http_listener_accept(listener, &accepted), RK_NOT_FOUND);
}
END_TEST

START_TEST(empty_host_stands_for_all_addresses)
{
    struct http_listener *other = NULL;

    ck_assert_msg(http_listener_open(":0", &other, error) == RK_OK, "%s", error);
    ck_assert_uint_ne(http_listener_port(other), 0);
    http_listener_close(other);
}
END_TEST

START_TEST(accept_does_not_wait)
{
    int accepted = -1;

    ck_assert_int_eq(http_listener_accept(listener, &accepted), RK_NOT_FOUND);
    ck_assert_int_eq(accepted, -1);
}
END_TEST

START_TEST(accepted_socket_is_ready_for_a_loop)
{
    int accepted = -1;
    int nodelay = 0;
    socklen_t size = sizeof nodelay;
    const int client = connected();

    ck_assert_int_eq(http_listener_accept(listener, &accepted), RK_OK);
    ck_assert_int_ne(fcntl(accepted, F_GETFL) & O_NONBLOCK, 0);
    ck_assert_int_ne(fcntl(accepted, F_GETFD) & FD_CLOEXEC, 0);
    ck_assert_int_eq(getsockopt(accepted, IPPROTO_TCP, TCP_NODELAY, &nodelay, &size), 0);
    ck_assert_int_ne(nodelay, 0);
    ck_assert_int_eq(close(accepted), 0);
    ck_assert_int_eq(close(client), 0);
}
END_TEST

/* Without a descriptor to spare a level-triggered loop would spin on the one that waits, and on the next. */
START_TEST(each_is_turned_away_when_descriptors_run_out)
{
    struct rlimit limit;
    struct pollfd wait = {.fd = http_listener_fd(listener), .events = POLLIN};
    const int clients[] = {connected(), connected()};
    const int highest = dup(clients[1]);
    int accepted = -1;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = (rlim_t)highest; /* every number below is taken */
    ck_assert_int_eq(close(highest), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);

    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(poll(&wait, 1, 0), 1);
        ck_assert_int_eq(http_listener_accept(listener, &accepted), RK_BUSY);
        ck_assert_int_eq(accepted, -1);
    }
    ck_assert_int_eq(poll(&wait, 1, 0), 0);
    ck_assert_int_eq(close(clients[0]), 0);
    ck_assert_int_eq(close(clients[1]), 0);
}
END_TEST

/* TCP_DEFER_ACCEPT keeps the handshake open until the first byte. */
START_TEST(handshake_under_way_when_others_are_refused_gives_a_connection_that_hears)
{
    const int seconds = 30;
    struct pollfd wait = {.fd = http_listener_fd(listener), .events = POLLIN};
    char both[2];

    ck_assert_int_eq(setsockopt(wait.fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds, sizeof seconds),
                     0);
    const int client = connected();
    http_listener_pause(listener, true);
    ck_assert_int_eq(send(client, "a", 1, 0), 1);
    ck_assert_int_eq(poll(&wait, 1, 3000), 1);
    ck_assert_int_eq(http_listener_accept(listener, &wait.fd), RK_OK);
    ck_assert_int_eq(fcntl(wait.fd, F_SETFL, 0), 0);
    ck_assert_int_eq(send(client, "b", 1, 0), 1);
    ck_assert_int_eq(recv(wait.fd, both, 2, MSG_WAITALL), 2);
    ck_assert_int_eq(close(wait.fd), 0);
    ck_assert_int_eq(close(client), 0);
}
END_TEST

static uint32_t listens_count;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the names */
__typeof__(listen) __real_listen, __wrap_listen;

int __wrap_listen(int fd, int backlog)
{
    listens_count++;
    return __real_listen(fd, backlog);
}

START_TEST(trying_a_port_finds_its_owner_and_never_listens)
{
    char reason[HTTP_LISTENER_ERROR_SIZE];
    struct http_listener *owner = NULL;
    char tried[32];

    ck_assert_int_eq(http_listener_open("127.0.0.1:0", &owner, reason), RK_OK);
    (void)snprintf(tried, sizeof(tried), "127.0.0.1:%u", http_listener_port(owner));
    listens_count = 0;
    ck_assert_int_eq(http_listener_try(tried, reason), RK_IO);
    http_listener_close(owner);
    ck_assert_int_eq(http_listener_try("127.0.0.1:0", reason), RK_OK);
    ck_assert_uint_eq(listens_count, 0);
}
END_TEST

TEST_SUITE(http_listener)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, port_0_is_replaced_by_the_bound_one);
    tcase_add_test(tcase, second_listener_on_a_port_is_refused);
    tcase_add_test(tcase, port_cannot_be_shared_by_reuseport);
    tcase_add_test(tcase, port_can_be_opened_again_at_once);
    tcase_add_loop_test(tcase, address_that_is_not_host_and_port_is_refused, 0,
                        (int)(sizeof odd_addresses / sizeof odd_addresses[0]));
    tcase_add_test(tcase, address_that_is_too_long_is_refused);
    tcase_add_test(tcase, address_of_another_machine_is_refused);
    tcase_add_test(tcase, ipv6_address_stands_in_brackets);
    tcase_add_test(tcase, localhost_stands_for_both_loopback_addresses);
    tcase_add_test(tcase, empty_host_stands_for_all_addresses);
    tcase_add_test(tcase, accept_does_not_wait);
    tcase_add_test(tcase, accepted_socket_is_ready_for_a_loop);
    tcase_add_test(tcase, each_is_turned_away_when_descriptors_run_out);
    tcase_add_test(tcase,
                   handshake_under_way_when_others_are_refused_gives_a_connection_that_hears);
    tcase_add_test(tcase, trying_a_port_finds_its_owner_and_never_listens);
}
