/* raftkv status: --check, which has two seconds and gives one reason, and members behind a forwarded port. */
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

/* The socket accepts connections but never responds, like a stopped process. Other commands wait 30 s. */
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

#define JSON_HEAD "HTTP/1.1 200 OK\r\n\r\n"
#define MEMBER(id)                                                                              \
    "{\"id\":" #id ",\"name\":\"n" #id "\",\"role\":\"voter\",\"client_address\":\"127.0.0.1:%" \
    "u\"}"

/* Starts member `id` of four, none of which is at its advertised address. The leader n2 has lost contact with n4. */
static struct http_stub *forwarded_node_start(int id)
{
    static char members[512];
    static char status[256];
    static const struct http_stub_answer answers[] = {
        {"/v1/cluster/members", members},
        {"/v1/status/node", status},
        {"/v1/cluster/members?consistent",
         JSON_HEAD "[{\"id\":4,\"contact_age_ms\":9000},{\"id\":3,\"contact_age_ms\":5},"
                   "{\"id\":2},{\"id\":1,\"contact_age_ms\":5}]"},
        {"/v1/health/state/critical?stale", JSON_HEAD "[]"}};
    const unsigned port = http_stub_port_unused();

    (void)snprintf(members, sizeof(members),
                   JSON_HEAD "[" MEMBER(1) "," MEMBER(2) "," MEMBER(3) "," MEMBER(4) "]", port,
                   port, port, port);
    (void)snprintf(status, sizeof(status),
                   JSON_HEAD
                   "{\"id\":%d,\"node\":\"n%d\",\"role\":\"%s\",\"term\":7,\"leader\":\"n2\"}",
                   id, id, id == 2 ? "leader" : "follower");
    struct http_stub *node = http_stub_start(answers, 4);
    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", port, http_stub_port(node));
    return node;
}

START_TEST(status_shows_the_members_through_a_forwarded_port)
{
    struct http_stub *node = forwarded_node_start(_i);
    char row[64];

    ck_assert_int_eq(RUN("status"), CLI_DONE);
    for (int id = 1; id <= 3; id++) {
        (void)snprintf(row, sizeof(row), "\nn%d    %-11s  %s ", id, id == 2 ? "leader" : "follower",
                       id == _i ? "7" : "-");
        ck_assert_contains(out_text, row);
    }
    ck_assert_contains(out_text, "\nn4    unreachable  - ");
    http_stub_stop(node);
}
END_TEST

START_TEST(top_reaches_the_leader_through_a_forwarded_port)
{
    struct http_stub *node = forwarded_node_start(2);

    ck_assert_int_eq(RUN("top"), CLI_DONE);
    ck_assert_contains(out_text, "\nleader n2, term 7");
    ck_assert_contains(out_text, "FAIL  n4 does not answer the leader");
    http_stub_stop(node);
}
END_TEST

void status_tests_add(TCase *tcase)
{
    tcase_add_loop_test(tcase, status_shows_the_members_through_a_forwarded_port, 1, 4);
    tcase_add_test(tcase, top_reaches_the_leader_through_a_forwarded_port);
    tcase_add_test(tcase, check_is_done_where_the_node_would_serve);
    tcase_add_test(tcase, check_says_in_one_line_why_not);
    tcase_add_test(tcase, check_does_not_wait_for_a_node_that_hangs);
}
