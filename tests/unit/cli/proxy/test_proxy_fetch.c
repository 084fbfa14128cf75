/* The proxy's requests to a member, which this test plays on a socket of its own. */
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/net/socket_port.h"
#include "cli/proxy/fetch.h"
#include "support/run.h"

enum { BODY_SIZE = 60000, TURNS_MAX = 1000 }; /* the body fits into the socket's buffer */

struct member {
    int listener;
    int connection;
    struct rk_buf response;
    bool is_done;
    CURLcode code;
};

static void respond(const struct member *member, struct rk_bytes response)
{
    ck_assert_int_eq(write(member->connection, response.data, response.size), response.size);
}

/* Responds as soon as libcurl has sent the request, as a member does while the proxy waits for a processor. */
/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the signature */
static int on_trace(CURL *easy, curl_infotype type, char *data, size_t size, void *context)
{
    struct member *member = context;

    (void)easy;
    (void)data;
    (void)size;
    if (type == CURLINFO_HEADER_OUT) {
        respond(member, rk_buf_bytes(&member->response));
    }
    return 0;
}

static void on_done(void *context, CURLcode code)
{
    struct member *member = context;

    member->is_done = true;
    member->code = code;
}

static void turn(struct proxy_fetcher *fetcher)
{
    (void)poll(&(struct pollfd){.fd = fetcher->sockets.epoll_fd, .events = POLLIN}, 1, 5);
    proxy_fetcher_run(fetcher, true);
}

static void start(struct proxy_fetcher *fetcher, struct proxy_fetch *fetch, struct member *member)
{
    struct nodes_addresses position = {.count = 0};
    char url[64];

    *fetch = (struct proxy_fetch){.on_done = on_done, .context = member, .is_streamed = true};
    member->is_done = false;
    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%u", rk_socket_port(member->listener));
    ck_assert(proxy_fetch_start(fetcher, fetch, url, &position, "/", NULL));
}

/* The proxy keeps polling a connection on which it has had to wait for a response. */
static void connection_keep(struct proxy_fetcher *fetcher, struct member *member)
{
    struct proxy_fetch fetch;

    start(fetcher, &fetch, member);
    for (int i = 0; i < TURNS_MAX && !fetch.is_sent; i++) {
        turn(fetcher);
    }
    member->connection = accept(member->listener, NULL, NULL);
    respond(member, rk_bytes_of("HTTP/1.1 204 No Content\r\n\r\n"));
    for (int i = 0; i < TURNS_MAX && !member->is_done; i++) {
        turn(fetcher);
    }
    ck_assert(member->is_done);
    proxy_fetch_end(fetcher, &fetch);
}

/* The answer begins with the first part of the body, so that the first part from the member finds no room. */
static void expect_body(struct proxy_fetcher *fetcher, struct member *member, struct rk_bytes body)
{
    const struct rk_bytes first = {body.data, CURL_MAX_WRITE_SIZE};
    const uint32_t rest_size = body.size - first.size;
    struct proxy_fetch fetch;
    struct rk_buf received;

    rk_buf_init(&received, BODY_SIZE);
    rk_buf_init(&member->response, (size_t)2 * BODY_SIZE);
    rk_buf_printf(&member->response, "HTTP/1.1 200 OK\r\nContent-Length: %u\r\n\r\n", rest_size);
    rk_buf_append(&member->response, body.data + first.size, rest_size);
    start(fetcher, &fetch, member);
    ck_assert(proxy_answer_add_body(fetch.answer, first));
    curl_easy_setopt(fetch.easy, CURLOPT_DEBUGFUNCTION, on_trace);
    curl_easy_setopt(fetch.easy, CURLOPT_DEBUGDATA, member);
    curl_easy_setopt(fetch.easy, CURLOPT_VERBOSE, 1L);
    for (int i = 0; i < TURNS_MAX && !member->is_done; i++) {
        turn(fetcher);
        turn(fetcher);
        rk_buf_append(&received, fetch.answer->body.data, fetch.answer->body.size);
        proxy_answer_clear_body(fetch.answer);
        proxy_fetch_resume(&fetch);
    }
    ck_assert(member->is_done);
    ck_assert_int_eq(member->code, CURLE_OK);
    ck_assert_int_eq(rk_bytes_compare(rk_buf_bytes(&received), body), 0);
    proxy_fetch_end(fetcher, &fetch);
    rk_buf_done(&received);
    rk_buf_done(&member->response);
}

START_TEST(response_that_is_paused_at_once_on_a_kept_connection_stays_whole)
{
    static uint8_t body[BODY_SIZE];
    static const struct credentials credentials;
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct member member = {.listener = socket(AF_INET, SOCK_STREAM, 0), .connection = -1};
    struct proxy_fetcher fetcher;

    for (size_t i = 0; i < sizeof(body); i++) {
        body[i] = (uint8_t)(i % 251);
    }
    ck_assert_int_eq(bind(member.listener, (const struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(member.listener, 1), 0);
    proxy_fetcher_init(&fetcher, &credentials);
    connection_keep(&fetcher, &member);
    expect_body(&fetcher, &member, (struct rk_bytes){body, BODY_SIZE});
    proxy_fetcher_done(&fetcher);
    ck_assert_int_eq(close(member.connection) | close(member.listener), 0);
}
END_TEST

TEST_SUITE(proxy_fetch)
{
    tcase_add_test(tcase, response_that_is_paused_at_once_on_a_kept_connection_stays_whole);
}
