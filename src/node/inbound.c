/* inbound.c -- dispatches each request and response from a peer to the module that handles it. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "node/bootstrap/copy_check.h"
#include "node/bootstrap/handshake.h"
#include "node/internal.h"
#include "node/snapshot/sending.h"

/* The two ports are easily confused, so the response names the right one. */
static void refuse_client(struct node *node, struct http_exchange *exchange, uint32_t http_status)
{
    char reason[OPTIONS_ADDRESS_SIZE + 100];

    (void)snprintf(reason, sizeof(reason),
                   "this is the peer port, which only nodes use; the client port is %s",
                   node->context.options->client_advertise);
    transport_refuse(&node->transport, exchange, http_status, reason);
}

static void route(struct node *node, struct http_exchange *exchange,
                  const struct http_request *request)
{
    const char *path = request->target;

    bootstrap_note_request(&node->bootstrap, request->body);
    if (strcmp(path, "/raft/vote") == 0 || strcmp(path, "/raft/append") == 0 ||
        strcmp(path, "/raft/timeout-now") == 0) {
        receiver_request(&node->receiver, exchange);
    } else if (strcmp(path, "/raft/monitor") == 0) {
        monitor_request(&node->monitor, exchange);
    } else if (strcmp(path, "/raft/read-index") == 0) {
        reads_received(&node->reads, exchange);
    } else if (strcmp(path, "/raft/forward") == 0) {
        forwards_received(&node->writes.forwards, exchange);
    } else if (strcmp(path, "/raft/snapshot") == 0) {
        receiving_request(&node->snaps.receiving, exchange);
    } else if (strcmp(path, "/raft/admin") == 0) {
        members_received(&node->members, exchange);
    } else if (strcmp(path, "/raft/identity") == 0) {
        handshake_request(&node->bootstrap, exchange, request->body);
    } else {
        transport_refuse(&node->transport, exchange, 404, "no such peer endpoint");
    }
}

static void dispatch(struct node *node, struct http_exchange *exchange,
                     const struct http_request *request)
{
    if (strncmp(request->target, "/raft/", strlen("/raft/")) != 0) {
        refuse_client(node, exchange, request->method == HTTP_POST ? 404 : 405);
    } else if (request->method != HTTP_POST) {
        transport_refuse(&node->transport, exchange, 405, "the peer port accepts only POST");
    } else if (http_request_is_from_browser(request)) {
        transport_refuse(&node->transport, exchange, 403,
                         "the peer port does not accept requests from browsers");
    } else {
        route(node, exchange, request);
    }
}

void node_peer_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    struct node *node = context;

    node->transport.current = exchange;
    if (atomic_load(&node->is_closed)) {
        transport_refuse(&node->transport, exchange, 503, "this node is stopping");
        return;
    }
    node->context.is_turn_due = true;
    dispatch(node, exchange, request);
    node_deliver_results(node);
    if (node->transport.current != NULL) {
        node->transport.current = NULL;
        http_exchange_hold(exchange);
    }
}

void node_peer_end(void *context, struct http_exchange *exchange)
{
    (void)context;
    (void)exchange; /* nothing hangs on it */
}

void node_link_progress(void *context, uint64_t cookie)
{
    struct node *node = context;
    const struct outgoing *outgoing = (const struct outgoing *)(uintptr_t)cookie;
    struct peer *peer = peers_find(&node->peers, outgoing->peer);

    give_way_note_progress(&node->give_way, outgoing);
    if (outgoing->type == OUTGOING_MESSAGE && peer != NULL) {
        appends_note_progress(&peer->appends, node->context.now_ms);
        const struct raft_event event = {.type = RAFT_EVENT_APPEND_PROGRESS,
                                         .peer = outgoing->peer};
        const enum rk_status status = consensus_step(&node->consensus, &event);
        RK_ASSERT(status == RK_OK);
        node_deliver_results(node);
    }
}

void node_link_result(void *context, const struct link_result *result)
{
    struct node *node = context;
    struct outgoing *outgoing = (struct outgoing *)(uintptr_t)result->cookie;

    node->context.now_ms = rk_monotonic_ms();
    node->context.is_turn_due = true;
    switch (outgoing->type) {
    case OUTGOING_MESSAGE:
        receiver_response(&node->receiver, outgoing, result);
        break;
    case OUTGOING_IDENTITY:
        handshake_response(&node->bootstrap, outgoing, result);
        break;
    case OUTGOING_COPY_CHECK:
        copy_check_response(&node->bootstrap, outgoing, result);
        break;
    case OUTGOING_READ_INDEX:
        give_way_note_result(&node->give_way, outgoing, result);
        reads_answered(&node->reads, outgoing, result);
        break;
    case OUTGOING_ADMIN:
        admin_forward_response(&node->members.forward, &outgoing->items, result);
        break;
    case OUTGOING_FORWARD:
        give_way_note_result(&node->give_way, outgoing, result);
        forwards_answered(&node->writes.forwards, outgoing, result);
        break;
    case OUTGOING_MONITOR:
        monitor_response(&node->monitor, outgoing, result);
        break;
    case OUTGOING_SNAPSHOT:
        sending_response(&node->snaps.env, outgoing, result);
        break;
    }
    transport_finish(&node->transport, outgoing);
    node_deliver_results(node);
}
