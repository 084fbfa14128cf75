/* --timeout when nodes accept a connection and then hang. */
#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "support/run.h"
#include "unit/cli/cli_process.h"

/* Without the timeout, each of the commands below waits for at least 10 s. */
enum { LATE_MS = 8000 };

#define HALF_A_BODY "HTTP/1.1 200 OK\r\nContent-Length: 100\r\nX-Consul-Index: 1\r\n\r\n[{"
#define ONLY_A_HEAD "HTTP/1.1 200 OK\r\n\r\n"

/* Appends the addresses of `count` nodes that never respond to `list`. */
static void silent_nodes_add(char *list, size_t size, int count)
{
    for (int i = 0; i < count; i++) {
        struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
        socklen_t address_size = sizeof(address);
        const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

        ck_assert_int_eq(bind(fd, (const struct sockaddr *)&address, address_size), 0);
        ck_assert_int_eq(listen(fd, 8), 0);
        ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &address_size), 0);
        (void)snprintf(list + strlen(list), size - strlen(list), "127.0.0.1:%u,",
                       ntohs(address.sin_port));
    }
}

static const struct {
    const char *words[9];
    const char *partial_answer;
} reads[] = {
    {{"raftkv", "env", "app", "--timeout=1s", "--", "true"}, HALF_A_BODY},
    {{"raftkv", "kv", "watch", "app", "--timeout=1s", "--", "true"}, ""},
    {{"raftkv", "kv", "watch", "app", "--timeout=1s"}, ONLY_A_HEAD},
    {{"raftkv", "service", "watch", "web", "--timeout=1s"}, ""},
};

START_TEST(first_read_ends_when_its_node_hangs)
{
    const uint64_t start_ms = rk_monotonic_ms();

    process_start(reads[_i].words);
    (void)node_expect("GET /v1/");
    node_send(reads[_i].partial_answer);
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_uint_lt(rk_monotonic_ms() - start_ms, LATE_MS);
    ck_assert_contains(err_text, "timed out");
}
END_TEST

START_TEST(timeout_covers_all_nodes_together)
{
    const uint64_t start_ms = rk_monotonic_ms();

    addr[0] = '\0';
    silent_nodes_add(addr, sizeof(addr), 5);
    ck_assert_int_eq(RUN("env", "app", "--timeout=1s", "--", "true"), CLI_REFUSED);
    ck_assert_uint_lt(rk_monotonic_ms() - start_ms, LATE_MS);
}
END_TEST

/* The silent node would otherwise take 5 s, so the second node would never be tried. */
START_TEST(nodes_that_hang_leave_time_for_the_others)
{
    struct http_stub *node = node_start("HTTP/1.1 400 X\r\n\r\nreached");

    addr[0] = '\0';
    silent_nodes_add(addr, sizeof(addr), 1);
    (void)snprintf(addr + strlen(addr), sizeof(addr) - strlen(addr), "127.0.0.1:%u",
                   http_stub_port(node));
    ck_assert_int_eq(RUN("env", "app", "--timeout=4s", "--", "true"), CLI_REFUSED);
    ck_assert_contains(err_text, "400 reached");
    http_stub_stop(node);
}
END_TEST

struct adding_node {
    bool has_added;
    bool was_polled;
};

static const char *add_and_then_drop(void *context, const char *request)
{
    static const char poll_line[] = "GET /v1/cluster/members?consistent HTTP/1.1\r\n";
    struct adding_node *state = context;

    if (state->has_added) {
        state->was_polled |= strncmp(request, poll_line, strlen(poll_line)) == 0;
        return "";
    }
    state->has_added = true;
    return ANSWER("200") "{\"members\":[{\"id\":4,\"name\":\"n4\"}]}";
}

/* The first node adds the member and then drops every request, so the command turns to the silent nodes. */
START_TEST(member_add_stops_waiting_when_the_other_nodes_hang)
{
    struct adding_node state = {.has_added = false};
    struct http_stub *node = http_stub_start_with(add_and_then_drop, &state);
    const uint64_t start_ms = rk_monotonic_ms();

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,", http_stub_port(node));
    silent_nodes_add(addr, sizeof(addr), 5);
    ck_assert_int_eq(RUN("member", "add", "n4", "n4:8300", "--timeout=1s"), CLI_REFUSED);
    ck_assert_uint_lt(rk_monotonic_ms() - start_ms, LATE_MS);
    ck_assert_contains(err_text, "n4 is not yet a voter");
    http_stub_stop(node);
    ck_assert(state.was_polled);
}
END_TEST

static size_t zeros_read(void *context, uint8_t *to, size_t size)
{
    (void)context;
    memset(to, 0, size);
    return size;
}

START_TEST(upload_ends_when_its_node_hangs)
{
    static struct nodes nodes;
    struct client_response response;

    addr[0] = '\0';
    silent_nodes_add(addr, sizeof(addr), 2);
    ck_assert_int_eq(nodes_parse(addr, false, &nodes), RK_OK);
    client_choose(&nodes, &no_credentials);
    client_response_init(&response);
    client_send(
        &(struct client_upload){
            .url = "/v1/snapshot", .size = 4096, .timeout_ms = 1000, .read = zeros_read},
        &response);
    ck_assert_contains(response.error, "timed out");
    client_response_done(&response);
}
END_TEST

START_TEST(stream_is_retried_until_it_begins_and_then_outlives_the_timeout)
{
    START("kv", "watch", "app", "--timeout=3s");
    node_serve("GET /v1/watch/app ", ANSWER("500") "No cluster leader");
    (void)node_expect("GET /v1/watch/app ");
    node_send(ONLY_A_HEAD "id: 1\nevent: start\ndata: {}\n\n");
    process_prints("1\tstart\n");
    node_expect_silence(3000);
    node_answer("id: 2\nevent: put\ndata: {}\n\n");
    process_prints("2\tput\n");
    node_serve("GET /v1/watch/app ", ANSWER("400"));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
}
END_TEST

TEST_SUITE(cli_timeout)
{
    tcase_add_loop_test(tcase, first_read_ends_when_its_node_hangs, 0, 4);
    tcase_add_test(tcase, timeout_covers_all_nodes_together);
    tcase_add_test(tcase, nodes_that_hang_leave_time_for_the_others);
    tcase_add_test(tcase, member_add_stops_waiting_when_the_other_nodes_hang);
    tcase_add_test(tcase, upload_ends_when_its_node_hangs);
    tcase_add_test(tcase, stream_is_retried_until_it_begins_and_then_outlives_the_timeout);
}
