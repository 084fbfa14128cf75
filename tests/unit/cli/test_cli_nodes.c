/* Node selection in raftkv: address syntax and failover. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/nodes.h"
#include "support/http_stub.h"
#include "unit/cli/cli_process.h"

#define TURNED_AWAY(why)                                                         \
    "HTTP/1.1 500 Failed\r\nConnection: close\r\nX-Raftkv-Outcome: not-done\r\n" \
    "\r\n" why
#define LEADERLESS TURNED_AWAY("No cluster leader")

enum { HANG_MS = 20 * 1000 }; /* shorter than the request timeout */

static const struct {
    const char *text;
    const char *urls[3]; /* NULL-terminated; empty if the text is invalid */
} written[] = {
    {"127.0.0.1", {"http://127.0.0.1:8500"}},
    {"127.0.0.1:1", {"http://127.0.0.1:1"}},
    {"http://a", {"http://a:80"}},
    {"http://a:80//", {"http://a:80"}},
    {"https://a", {"https://a:443"}},
    {"[::1]", {"http://[::1]:8500"}},
    {"[::1]:8501", {"http://[::1]:8501"}},
    {"::1", {"http://[::1]:8500"}},
    {"a, http://b:7 ,\tc", {"http://a:8500", "http://b:7", "http://c:8500"}},
    {" a,, b, ", {"http://a:8500", "http://b:8500"}},
    {"", {NULL}},
    {" , ", {NULL}},
    {"a b", {NULL}},
    {"a:", {NULL}},
    {":8500", {NULL}},
    {"8501", {NULL}},
    {"8501:8500", {NULL}},
    {"a:0", {NULL}},
    {"a:65536", {NULL}},
    {"a:http", {NULL}},
    {"a,ftp://b", {NULL}},
    {"https://a/raftkv/, b:1/x:y/z, ::1/v10",
     {"https://a:443/raftkv", "http://b:1/x:y/z", "http://[::1]:8500/v10"}},
    {"a/v1", {NULL}},
    {"http://a:8500/ui/apps", {NULL}},
    {"a/b?c", {NULL}},
    {"a/b c", {NULL}},
    {"/raftkv", {NULL}},
    {"user@a", {NULL}},
};

START_TEST(addresses_are_read_as_people_write_them)
{
    struct nodes nodes;
    const char *const *urls = written[_i].urls;

    ck_assert_int_eq(nodes_parse(written[_i].text, false, &nodes),
                     urls[0] != NULL ? RK_OK : RK_INVALID);
    for (uint32_t i = 0; i < 3 && urls[0] != NULL; i++) {
        ck_assert_int_eq(i < nodes.count, urls[i] != NULL);
        if (urls[i] != NULL) {
            ck_assert_str_eq(nodes.urls[i], urls[i]);
        }
    }
}
END_TEST

START_TEST(more_addresses_than_there_is_room_for_are_refused)
{
    struct nodes nodes;

    ck_assert_int_eq(nodes_parse("a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a", false, &nodes), RK_OK);
    ck_assert_int_eq(nodes_parse("a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a", false, &nodes), RK_TOO_LARGE);
}
END_TEST

START_TEST(who_asks_a_node_by_tls_is_told_that_it_speaks_http)
{
    struct http_stub *node = node_start(OK_TRUE);

    (void)snprintf(addr, sizeof(addr), "https://127.0.0.1:%u", http_stub_port(node));
    ck_assert_int_eq(RUN("kv", "get", "a"), CLI_REFUSED);
    ck_assert_contains(err_text, "node speaks plain HTTP");
    http_stub_stop(node);
}
END_TEST

/* Starts two stub nodes. The first responds with `answer`. */
static struct http_stub *first_start(const char *answer, struct http_stub **ret_second)
{
    static struct http_stub_answer answers[1];
    struct http_stub *second = node_start(OK_TRUE);

    answers[0] = (struct http_stub_answer){.answer = answer};
    struct http_stub *first = http_stub_start(answers, 1);
    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u, 127.0.0.1:%u", http_stub_port(first),
                   http_stub_port(second));
    *ret_second = second;
    return first;
}

START_TEST(next_node_is_asked_when_one_is_gone)
{
    struct http_stub *node = node_start(OK_TRUE);
    const uint16_t port = http_stub_port(node);

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", http_stub_port_unused(), port);
    ck_assert_int_eq(RUN("kv", "put", "a", "v"), CLI_DONE);
    /* A streamed request fails over too. The export then fails because `true` is not a valid listing. */
    ck_assert_int_eq(RUN("kv", "export"), CLI_REFUSED);
    ck_assert_begins(http_stub_request(node), "GET /v1/kv/?recurse");
    http_stub_stop(node);
}
END_TEST

static const char *const turned_away[] = {
    LEADERLESS,
    TURNED_AWAY("this node is stopping; ask another one"),
    TURNED_AWAY("this node lags behind the leader"),
};

START_TEST(next_node_is_asked_when_one_cannot_serve)
{
    struct http_stub *second = NULL;
    struct http_stub *first = first_start(turned_away[_i], &second);

    ck_assert_int_eq(RUN("kv", "put", "a", "v"), CLI_DONE);
    http_stub_stop(first);
    http_stub_stop(second);
}
END_TEST

/* The first node receives the request but does not respond, so the outcome is unknown. */
START_TEST(only_what_may_be_repeated_goes_on_after_silence)
{
    struct http_stub *second = NULL;
    struct http_stub *first = first_start("", &second);

    ck_assert_int_eq(RUN("kv", "put", "a", "v"), CLI_REFUSED);
    ck_assert_contains(err_text, "outcome unknown");
    ck_assert_str_eq(http_stub_request(second), "");
    ck_assert_int_eq(RUN("kv", "get", "a"), CLI_DONE);
    ck_assert_begins(http_stub_request(second), "GET /v1/kv/a?raw");
    http_stub_stop(first);
    http_stub_stop(second);
}
END_TEST

/* The first node may have created the session, even though the second reports "not done". */
START_TEST(write_that_one_node_may_have_done_is_not_called_undone)
{
    struct http_stub_answer answers[] = {{.answer = LEADERLESS}};
    struct http_stub *first = node_start("");
    struct http_stub *second = http_stub_start(answers, 1);
    struct nodes nodes = {.count = 2};
    struct client_response response;

    (void)snprintf(nodes.urls[0], NODES_URL_SIZE, "http://127.0.0.1:%u", http_stub_port(first));
    (void)snprintf(nodes.urls[1], NODES_URL_SIZE, "http://127.0.0.1:%u", http_stub_port(second));
    client_choose(&nodes, &no_credentials);
    client_response_init(&response);
    client_call(
        &(struct client_request){
            .method = "PUT", .url = "/v1/session/create", .timeout_ms = HANG_MS, .token = "once"},
        &response);
    ck_assert_contains(http_stub_request(second), "Idempotency-Key: once");
    ck_assert_int_eq(response.outcome, CLIENT_OUTCOME_UNKNOWN);
    client_response_done(&response);
    http_stub_stop(first);
    http_stub_stop(second);
}
END_TEST

/* Blocks until the second node has received a request. */
static const char *hang(void *context, const char *request)
{
    const struct http_stub *second = context;
    const uint64_t until_ms = rk_monotonic_ms() + HANG_MS;

    (void)request;
    while (!http_stub_was_asked(second)) {
        ck_assert_uint_lt(rk_monotonic_ms(), until_ms);
        (void)poll(NULL, 0, 10);
    }
    return "";
}

START_TEST(next_node_is_asked_when_one_hangs)
{
    struct http_stub *second = node_start(OK_TRUE);
    struct http_stub *first = http_stub_start_with(hang, second);

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", http_stub_port(first),
                   http_stub_port(second));
    ck_assert_int_eq(RUN("kv", "get", "a"), CLI_DONE);
    http_stub_stop(first);
    http_stub_stop(second);
}
END_TEST

START_TEST(nobody_is_there_is_said_of_all)
{
    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", http_stub_port_unused(),
                   http_stub_port_unused());

    ck_assert_int_eq(RUN("kv", "put", "a", "v"), CLI_REFUSED);
    ck_assert_contains(err_text, "none of 2 nodes answered");
    ck_assert_contains(err_text, "(nothing was written)");
}
END_TEST

START_TEST(node_that_cannot_serve_is_heard_though_the_next_is_gone)
{
    struct http_stub *node = node_start(LEADERLESS);
    const uint16_t port = http_stub_port(node);

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", port, http_stub_port_unused());
    ck_assert_int_eq(RUN("kv", "put", "a", "v"), CLI_REFUSED);
    ck_assert_contains(err_text, "500 No cluster leader (nothing was written)");
    http_stub_stop(node);
}
END_TEST

/* A node that opens its port when the other is asked for the second time. */
struct starting {
    uint16_t port;
    uint32_t asked;
    struct http_stub *node;
};

static const char *start_at_second(void *context, const char *request)
{
    static const struct http_stub_answer answers[] = {{.answer = OK_TRUE}};
    struct starting *starting = context;

    (void)request;
    if (++starting->asked == 2) {
        starting->node = http_stub_start_at(starting->port, answers, 1);
    }
    return LEADERLESS;
}

START_TEST(node_that_is_being_started_is_waited_for)
{
    struct starting starting = {.port = http_stub_port_unused()};
    struct http_stub *other = http_stub_start_with(start_at_second, &starting);

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", http_stub_port(other),
                   starting.port);
    ck_assert_int_eq(RUN("kv", "put", "a", "v"), CLI_DONE);
    http_stub_stop(other);
    http_stub_stop(starting.node);
}
END_TEST

#define TIME_REQUEST "GET /v1/status/node "
#define TIME  "HTTP/1.1 200 OK\r\nConnection: close\r\nX-Raftkv-Cluster-Time: 5000000\r\n\r\n"
#define WRITE "PUT /v1/kv/a "

/* Returns the key of the next write, without its first two words. */
static const char *key_expect(const char *words, char ret[static 80])
{
    const char *key = strstr(node_expect(WRITE), words);

    ck_assert_ptr_nonnull(key);
    key += strlen(words);
    (void)snprintf(ret, 80, "%.*s", (int)strcspn(key, "\r"), key);
    return ret;
}

static void keyed_put_begin(char key[static 80])
{
    expects_time_requests = true;
    START("kv", "put", "a", "1");
    node_serve(TIME_REQUEST, TIME);
    ck_assert_uint_ge(
        strtoull(strchr(key_expect("Idempotency-Key: proxy first ", key), ' '), NULL, 10), 5010000);
}

START_TEST(write_without_a_response_is_repeated_with_its_key)
{
    char first[80];
    char again[80];

    keyed_put_begin(first);
    node_answer("");
    ck_assert_str_eq(key_expect("Idempotency-Key: proxy again ", again), first);
    node_answer(ANSWER("400")); /* says nothing about the first copy */
    ck_assert_str_eq(key_expect("Idempotency-Key: proxy again ", again), first);
    node_answer(OK_TRUE);
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

START_TEST(write_whose_key_is_refused_is_sent_without_one)
{
    char key[80];

    keyed_put_begin(key);
    node_answer(ANSWER("400"));
    ck_assert_ptr_null(strstr(node_expect(WRITE), "Idempotency-Key"));
    node_answer(OK_TRUE);
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

START_TEST(write_is_not_sent_to_a_node_that_ignores_the_request_for_the_time)
{
    expects_time_requests = true;
    START("kv", "put", "a", "1");
    node_serve(TIME_REQUEST, "");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "nothing was written");
}
END_TEST

void nodes_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, write_without_a_response_is_repeated_with_its_key);
    tcase_add_test(tcase, write_whose_key_is_refused_is_sent_without_one);
    tcase_add_test(tcase, write_is_not_sent_to_a_node_that_ignores_the_request_for_the_time);
    tcase_add_loop_test(tcase, addresses_are_read_as_people_write_them, 0,
                        sizeof(written) / sizeof(written[0]));
    tcase_add_test(tcase, who_asks_a_node_by_tls_is_told_that_it_speaks_http);
    tcase_add_test(tcase, more_addresses_than_there_is_room_for_are_refused);
    tcase_add_test(tcase, next_node_is_asked_when_one_is_gone);
    tcase_add_loop_test(tcase, next_node_is_asked_when_one_cannot_serve, 0,
                        sizeof(turned_away) / sizeof(turned_away[0]));
    tcase_add_test(tcase, only_what_may_be_repeated_goes_on_after_silence);
    tcase_add_test(tcase, write_that_one_node_may_have_done_is_not_called_undone);
    tcase_add_test(tcase, next_node_is_asked_when_one_hangs);
    tcase_add_test(tcase, nobody_is_there_is_said_of_all);
    tcase_add_test(tcase, node_that_cannot_serve_is_heard_though_the_next_is_gone);
    tcase_add_test(tcase, node_that_is_being_started_is_waited_for);
}
