/* read_index.c -- see read_index.h. */
#include "node/request/read_index.h"

#include "base/heap.h"
#include "http/server.h"
#include "network/wire.h"
#include "node/inbound.h"
#include "node/peer/peers.h"

enum { BODY_SIZE_MAX = 4096 };

enum rk_status read_index_ask(const struct node_context *context, struct client_list *reads,
                              struct node *node)
{
    const raft_node_id leader = context->view.leader;
    const struct wire_read_index question = {
        .envelope = node_envelope(node, leader),
        .term = context->view.hard_state.term,
    };
    struct outgoing *outgoing = node_outgoing_new(node, OUTGOING_READ_INDEX, leader);
    struct rk_buf body;

    client_list_move(&outgoing->items, reads);
    rk_buf_init(&body, BODY_SIZE_MAX);
    wire_encode_read_index(&question, &body);
    const enum rk_status status = node_post(node, LINK_CONTROL, "/raft/read-index", &body,
                                            2 * context->options->election_timeout_ms, outgoing);
    if (status != RK_OK) {
        client_list_move(reads, &outgoing->items);
        node_outgoing_free(node, outgoing);
    }
    return status;
}

bool read_index_answered(const struct link_result *result, raft_index *ret, struct node *node)
{
    struct wire_read_index answer;
    const char *reason = NULL;

    if (result->status != RK_OK || result->http_status != 200 ||
        wire_decode_read_index(result->body, &answer, &reason) != RK_OK ||
        node_envelope_refusal(node, &answer.envelope) != NULL || answer.status != RK_OK) {
        return false;
    }
    *ret = answer.read_index;
    return true;
}

struct remote_read *read_index_received(struct http_exchange *exchange, struct node *node)
{
    struct wire_read_index question;
    const char *reason = NULL;

    if (wire_decode_read_index(http_exchange_request(exchange)->body, &question, &reason) !=
        RK_OK) {
        node_refuse(node, exchange, 400, reason);
        return NULL;
    }
    reason = node_envelope_refusal(node, &question.envelope);
    if (reason != NULL) {
        node_refuse(node, exchange, 403, reason);
        return NULL;
    }
    node_peer_serves(node, question.envelope.from);
    struct remote_read *remote = rk_heap_zalloc(1, sizeof(*remote));
    remote->exchange = exchange;
    remote->from = question.envelope.from;
    return remote;
}

void read_index_answer(const struct node_context *context, struct remote_read *remote,
                       enum rk_status status, raft_index read_index, struct node *node)
{
    const struct wire_read_index answer = {
        .envelope = node_envelope(node, remote->from),
        .term = context->view.hard_state.term,
        .status = status,
        .read_index = read_index,
    };
    struct rk_buf body;

    rk_buf_init(&body, BODY_SIZE_MAX);
    wire_encode_read_index(&answer, &body);
    node_answer_buf(node, remote->exchange, &body);
    rk_heap_free(remote);
}
