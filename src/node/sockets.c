/* sockets.c -- kept in a file of its own so that tests can run the event loop without sockets. */
#include "node/sockets.h"

#include <string.h>

#include "base/array.h"
#include "base/min.h"
#include "http/listener.h"
#include "node/internal.h"

enum {
    PEER_CONNECTIONS_MAX = 1024,
    PEER_IDLE_MS = 300 * 1000,
    PEER_HEADER_MS_MIN = 5 * 1000, /* includes the TLS handshake */
    PEER_CONNECT_MS_MIN = 200,
    LINK_REQUESTS_MAX = 4096,
    CONNECTIONS_TURN_MAX = 64,
};

static const char *peer_address(void *context, uint32_t index)
{
    const struct node *node = context;

    return index < node->peers.count ? node->peers.items[index].address : NULL;
}

/* Other requests are small, or are rejected whatever their body is. The server has already checked the certificate. */
static size_t body_limit(void *context, const struct http_request *request)
{
    static const char *const paths[] = {"/raft/append", "/raft/forward", "/raft/snapshot",
                                        "/raft/admin", "/raft/identity"};

    (void)context;
    if (request->method != HTTP_POST || http_request_is_from_browser(request)) {
        return 0;
    }
    for (size_t i = 0; i < RK_COUNT_OF(paths); i++) {
        if (strcmp(request->target, paths[i]) == 0) {
            return RK_PEER_BODY_SIZE_MAX;
        }
    }
    return 0;
}

void node_sockets_open(struct node *node, uint32_t connections_max)
{
    const uint32_t connections = connections_max > 0 ? connections_max : PEER_CONNECTIONS_MAX;
    const struct http_server_options server = {
        .on_request = node_peer_request,
        .body_limit = body_limit,
        .on_complete = transport_complete,
        .on_end = node_peer_end,
        .context = node,
        .connections_max = connections,
        .body_size_max = RK_PEER_BODY_SIZE_MAX,
        .body_size_swallowed = RK_PEER_BODY_SIZE_MAX,
        .origin_form_only = true,
        .header_timeout_ms = transport_timeout_ms(&node->context, 0, PEER_HEADER_MS_MIN),
        .body_timeout_ms = transport_body_timeout_ms(&node->context),
        .idle_timeout_ms = PEER_IDLE_MS,
        .tls = node->context.options->tls,
        .tls_port = TLS_PEER_PORT,
    };
    const struct link_options link = {
        .on_result = node_link_result,
        .on_progress = node_link_progress,
        .peer_address = peer_address,
        .tls = node->context.options->tls,
        .context = node,
        .connect_timeout_ms = node->context.options->election_timeout_ms / 2 > PEER_CONNECT_MS_MIN
                                  ? node->context.options->election_timeout_ms / 2
                                  : PEER_CONNECT_MS_MIN,
        .requests_max = LINK_REQUESTS_MAX,
        .connections_max = connections,
        .answer_size_max = RK_PEER_BODY_SIZE_MAX,
    };

    node->transport.server = http_server_new(&server);
    node->transport.link = link_new(&link);
}

void node_sockets_close(struct node *node)
{
    http_listener_close(node->sockets.listener);
    if (node->transport.server != NULL) {
        http_server_abandon(node->transport.server);
        http_server_free(node->transport.server);
    }
}

void node_sockets_accept(struct node *node)
{
    for (uint32_t i = 0; i < CONNECTIONS_TURN_MAX && node->sockets.is_listener_ready; i++) {
        int socket = -1;
        node->sockets.is_listener_ready =
            http_listener_accept(node->sockets.listener, &socket) == RK_OK &&
            http_server_add(node->transport.server, socket) == RK_OK;
    }
}

/* Running the server or the link costs a system call even when it is idle. Each therefore runs only
 * when its descriptor is ready, its deadline has passed, or it has something new to send. */
void node_sockets_run(struct node *node)
{
    if (node->sockets.is_server_ready || node->transport.has_responses ||
        http_server_deadline_ms(node->transport.server, node->context.now_ms) <=
            node->context.now_ms) {
        node->sockets.is_server_ready = false;
        node->transport.has_responses = false;
        http_server_run(node->transport.server, node->context.now_ms);
    }
    if (node->sockets.is_link_ready ||
        link_deadline_ms(node->transport.link) <= node->context.now_ms) {
        node->sockets.is_link_ready = false;
        link_run(node->transport.link, node->context.now_ms);
    }
}

uint64_t node_sockets_deadline_ms(const struct node *node, uint64_t now_ms)
{
    return rk_min_u64(link_deadline_ms(node->transport.link),
                      http_server_deadline_ms(node->transport.server, now_ms));
}
