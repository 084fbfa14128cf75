/* sockets.c -- see sockets.h. Apart from the rest of the node, which tests turn without sockets. */
#include "http/listener.h"
#include "node/internal.h"

enum {
    PEER_CONNECTIONS_MAX = 1024,
    PEER_IDLE_MS = 300 * 1000,
    PEER_CONNECT_MS_MIN = 200,
    LINK_REQUESTS_MAX = 4096,
    CONNECTIONS_TURN_MAX = 64,
};

static const char *peer_address(void *context, uint32_t index)
{
    const struct node *node = context;

    return index < node->peers.count ? node->peers.items[index].address : NULL;
}

void node_sockets_open(struct node *node, uint32_t connections_max)
{
    const uint32_t connections = connections_max > 0 ? connections_max : PEER_CONNECTIONS_MAX;
    const struct http_server_options server = {
        .on_request = node_peer_request,
        .on_complete = node_peer_complete,
        .on_end = node_peer_end,
        .context = node,
        .connections_max = connections,
        .body_size_max = RK_PEER_BODY_SIZE_MAX,
        .body_size_swallowed = RK_PEER_BODY_SIZE_MAX,
        .origin_form_only = true,
        .idle_timeout_ms = PEER_IDLE_MS,
        .tls = node->context.options->tls,
        .tls_port = TLS_PEER_PORT,
    };
    const struct link_options link = {
        .on_result = node_link_result,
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

    node->sockets.server = http_server_new(&server);
    node->sockets.link = link_new(&link);
}

void node_sockets_close(struct node *node)
{
    http_listener_close(node->sockets.listener);
    if (node->sockets.server != NULL) {
        http_server_abandon(node->sockets.server);
        http_server_free(node->sockets.server);
    }
}

void node_sockets_accept(struct node *node)
{
    for (uint32_t i = 0; i < CONNECTIONS_TURN_MAX && node->sockets.is_listener_ready; i++) {
        int socket = -1;
        node->sockets.is_listener_ready =
            http_listener_accept(node->sockets.listener, &socket) == RK_OK &&
            http_server_add(node->sockets.server, socket) == RK_OK;
    }
}

/* The peer side costs a system call even when nothing waits there: it is turned when its
 * descriptor says so, at its deadline, and when something was just handed to it. */
void node_sockets_run(struct node *node)
{
    if (node->sockets.is_server_ready || node->sockets.has_answered ||
        http_server_deadline_ms(node->sockets.server, node->context.now_ms) <=
            node->context.now_ms) {
        node->sockets.is_server_ready = false;
        node->sockets.has_answered = false;
        http_server_run(node->sockets.server, node->context.now_ms);
    }
    if (node->sockets.is_link_ready ||
        link_deadline_ms(node->sockets.link) <= node->context.now_ms) {
        node->sockets.is_link_ready = false;
        link_run(node->sockets.link, node->context.now_ms);
    }
}

uint64_t node_sockets_deadline_ms(const struct node *node, uint64_t now_ms)
{
    return sooner_ms(link_deadline_ms(node->sockets.link),
                     http_server_deadline_ms(node->sockets.server, now_ms));
}
