#include "http/self_test.h"

#include <microhttpd.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "http/server.h"

enum { RESPONSE_SIZE_MAX = 1024, RUNS_MAX = 200, WAIT_MS = 10 };

static const char request_text[] = "PUT /self%2Dtest?a=b HTTP/1.1\r\nHost: localhost\r\n"
                                   "Content-Length: 4\r\n\r\nping";

const char *http_library_version(void)
{
    return MHD_get_version();
}

/* Defers the response, as the handlers of reads and writes do. */
static void on_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    (void)context;
    (void)request;
    http_exchange_hold(exchange);
    http_server_complete(http_exchange_server(exchange), exchange, NULL);
}

static void on_complete(void *context, struct http_exchange *exchange, void *completion)
{
    const struct http_request *request = http_exchange_request(exchange);
    const bool is_intact = strcmp(request->target, "/self%2Dtest?a=b") == 0 &&
                           request->body.size == strlen("ping") &&
                           memcmp(request->body.data, "ping", request->body.size) == 0;
    struct http_response response;

    (void)context;
    (void)completion;
    http_response_init(&response, RESPONSE_SIZE_MAX);
    http_response_text(&response, is_intact ? 200 : 400, "pong");
    http_exchange_respond(exchange, &response);
}

/* Reads the response. The wait is bounded by iterations, with the server's clock frozen, so that the test
 * does not time out on an overloaded machine. */
static void receive(struct http_server *server, int client, char response[RESPONSE_SIZE_MAX])
{
    const uint64_t now_ms = rk_monotonic_ms();
    size_t size = 0;

    for (int i = 0; i < RUNS_MAX && strstr(response, "pong") == NULL; i++) {
        http_server_run(server, now_ms);
        const ssize_t got = recv(client, response + size, RESPONSE_SIZE_MAX - 1 - size, 0);
        if (got == 0) {
            break;
        }
        if (got > 0) {
            size += (size_t)got;
            response[size] = '\0';
        } else if (http_server_deadline_ms(server, now_ms) > now_ms) {
            struct pollfd ready = {.fd = http_server_fd(server), .events = POLLIN};
            (void)poll(&ready, 1, WAIT_MS);
        }
    }
}

/* Returns the cause of the failure, or NULL. */
static const char *round_trip(struct http_server *server)
{
    char response[RESPONSE_SIZE_MAX] = "";
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) {
        return "cannot create a socket pair; check the open file limit and that AF_UNIX is allowed";
    }
    if (http_server_add(server, ends[1]) == RK_OK &&
        send(ends[0], request_text, strlen(request_text), MSG_NOSIGNAL) > 0) {
        receive(server, ends[0], response);
    }
    (void)close(ends[0]);
    http_server_abandon(server);
    if (response[0] == '\0') {
        return "a test request got no response; installing.md lists the tested versions";
    }
    if (strstr(response, "HTTP/1.1 200 ") != response || strstr(response, "\r\n\r\npong") == NULL ||
        strstr(response, "Connection: close") != NULL) {
        return "a test request got a wrong response; installing.md lists the tested versions";
    }
    return NULL;
}

enum rk_status http_self_test(bool needs_tls, char *message, size_t message_size)
{
    const struct http_server_options options = {
        .on_request = on_request,
        .on_complete = on_complete,
        .connections_max = 1,
        .body_size_max = sizeof request_text,
        .body_size_swallowed = sizeof request_text,
        .header_timeout_ms = UINT32_MAX,
    };
    struct http_server *server = http_server_new(&options);
    const char *cause = server != NULL ? round_trip(server) : "cannot start an HTTP server";

    http_server_free(server);
    if (cause == NULL && needs_tls && MHD_is_feature_supported(MHD_FEATURE_TLS) != MHD_YES) {
        cause = "TLS is configured, but the library was built without it";
    }
    if (cause == NULL) {
        return RK_OK;
    }
    (void)snprintf(message, message_size, "HTTP self-test failed with libmicrohttpd %s: %s",
                   http_library_version(), cause);
    return RK_INVALID;
}
