#include "node/request/read_index.h"

#include "base/heap.h"
#include "http/server.h"
#include "network/wire.h"
#include "node/peer/peers.h"
#include "node/peer/standby.h"

enum { BODY_SIZE_MAX = 4096 };

enum rk_status read_index_request(struct transport *transport, struct client_list *reads)
{
    const struct node_context *context = transport->context;
    const raft_node_id leader = context->view.leader;
    const struct wire_read_index request = {
        .envelope = transport_envelope(transport, leader),
        .term = context->view.hard_state.term,
        .is_probe = reads->count == 0,
    };
    struct outgoing sent = {.type = OUTGOING_READ_INDEX, .peer = leader};
    struct rk_buf body;

    client_list_move(&sent.items, reads);
    rk_buf_init(&body, BODY_SIZE_MAX);
    wire_encode_read_index(&request, &body);
    const enum rk_status status = transport_post(transport, &sent, LINK_CONTROL, "/raft/read-index",
                                                 &body, 2 * context->options->election_timeout_ms);
    if (status != RK_OK) {
        client_list_move(reads, &sent.items);
    }
    return status;
}

bool read_index_decode_response(struct transport *transport, const struct link_result *result,
                                raft_index *ret)
{
    struct wire_read_index response;
    const char *reason = NULL;

    if (result->status != RK_OK || result->http_status != 200 ||
        wire_decode_read_index(result->body, &response, &reason) != RK_OK ||
        transport_refusal(transport, &response.envelope) != NULL || response.status != RK_OK) {
        return false;
    }
    *ret = response.read_index;
    return true;
}

struct remote_read *read_index_accept(struct transport *transport, struct http_exchange *exchange)
{
    struct wire_read_index request;
    const char *reason = NULL;

    if (wire_decode_read_index(http_exchange_request(exchange)->body, &request, &reason) != RK_OK) {
        transport_refuse(transport, exchange, 400, reason);
        return NULL;
    }
    reason = transport_refusal(transport, &request.envelope);
    if (reason != NULL) {
        transport_refuse(transport, exchange, 403, reason);
        return NULL;
    }
    struct peer *peer = peers_find(transport->peers, request.envelope.from);
    if (peer != NULL && !request.is_probe) {
        standby_on_read(&peer->standby, transport->context->now_ms);
    }
    struct remote_read *remote = rk_heap_zalloc(1, sizeof(*remote));
    remote->exchange = exchange;
    remote->from = request.envelope.from;
    return remote;
}

void read_index_respond(struct transport *transport, struct remote_read *remote,
                        enum rk_status status, raft_index read_index)
{
    const struct wire_read_index response = {
        .envelope = transport_envelope(transport, remote->from),
        .term = transport->context->view.hard_state.term,
        .status = status,
        .read_index = read_index,
    };
    struct rk_buf body;

    rk_buf_init(&body, BODY_SIZE_MAX);
    wire_encode_read_index(&response, &body);
    transport_respond(transport, remote->exchange, &body);
    rk_heap_free(remote);
}
