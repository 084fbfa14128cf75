/* raftkv status --check: for health checks, which have two seconds and want one reason. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "unit/cli/cli_run.h"

START_TEST(check_is_done_where_the_node_would_serve)
{
    struct http_stub *node = node_start("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nready");

    ck_assert_int_eq(RUN("status", "--check"), CLI_DONE);

    ck_assert_str_eq(out_text, "ready\n");
    ck_assert_begins(http_stub_request(node), "GET /readyz HTTP/1.1\r\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(check_says_in_one_line_why_not)
{
    struct http_stub *node = node_start("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 23"
                                        "\r\n\r\nno leader is known\ntls:");

    ck_assert_int_eq(RUN("status", "--check"), CLI_REFUSED);

    ck_assert_str_eq(out_text, "");
    ck_assert_contains(err_text, ": 503 no leader is known\n");
    ck_assert_ptr_eq(strchr(err_text, '\n') + 1, err_text + strlen(err_text));
    http_stub_stop(node);
}
END_TEST

/* It takes the connection, as the kernel does for a process that stands still, and says nothing. Other calls
 * wait for 30 s. */
START_TEST(check_does_not_wait_for_a_node_that_hangs)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(listen(fd, 8), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    snprintf(addr, sizeof(addr), "127.0.0.1:%u", ntohs(address.sin_port));
    const uint64_t began_ms = rk_monotonic_ms();

    ck_assert_int_eq(RUN("status", "--check"), CLI_REFUSED);

    ck_assert_uint_lt(rk_monotonic_ms() - began_ms, 10 * 1000);
    ck_assert_contains(err_text, "timed out");
    ck_assert_int_eq(close(fd), 0);
}
END_TEST

void status_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, check_is_done_where_the_node_would_serve);
    tcase_add_test(tcase, check_says_in_one_line_why_not);
    tcase_add_test(tcase, check_does_not_wait_for_a_node_that_hangs);
}
