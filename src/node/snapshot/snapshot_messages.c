/* snapshot_messages.c -- see snapshot_messages.h. */
#include "node/snapshot/snapshot_messages.h"

#include "base/assert.h"
#include "http/server.h"
#include "node/inbound.h"
#include "node/peer/peers.h"

enum {
    BODY_SIZE_MAX = SNAP_PIECE_SIZE + WIRE_SNAPSHOT_CONFIG_SIZE_MAX + 8192,
};

_Static_assert((int)BODY_SIZE_MAX <= (int)RK_PEER_BODY_SIZE_MAX,
               "a piece fits the receiver's limit");

void snapshot_question_make(const struct node_sending *sending, const struct snap_info *info,
                            raft_node_id to, struct rk_bytes piece, struct rk_buf *ret,
                            struct node *node)
{
    struct rk_buf config;

    rk_buf_init(&config, WIRE_SNAPSHOT_CONFIG_SIZE_MAX);
    membership_encode(&info->membership, &config);
    const struct wire_snapshot question = {
        .envelope = node_envelope(node, to),
        .term = sending->term,
        .last = sending->ref.id,
        .config_index = info->config_index,
        .sequence = sending->sequence,
        .size = sending->ref.size,
        .digest = sending->ref.digest,
        .offset = sending->offset,
        .config = rk_buf_bytes(&config),
        .piece = piece,
    };
    rk_buf_init(ret, BODY_SIZE_MAX);
    wire_encode_snapshot(&question, ret);
    RK_ASSERT(rk_buf_status(ret) == RK_OK && rk_buf_status(&config) == RK_OK);
    rk_buf_done(&config);
}

static const char *refusal(struct rk_bytes body, struct wire_snapshot *question,
                           struct membership *membership, uint32_t *ret_status, struct node *node)
{
    const char *reason = NULL;

    *ret_status = 400;
    if (wire_decode_snapshot(body, question, &reason) != RK_OK) {
        return reason;
    }
    if (membership_decode(question->config, membership) != RK_OK) {
        return "the configuration cannot be read";
    }
    *ret_status = 403;
    if (question->term > NODE_TERM_MAX) {
        return "the term is beyond any that elections come to";
    }
    return node_leader_refusal(node, &question->envelope, question->term);
}

bool snapshot_question_read(struct http_exchange *exchange, struct wire_snapshot *ret,
                            struct membership *ret_membership, struct node *node)
{
    uint32_t http_status = 0;
    const char *reason =
        refusal(http_exchange_request(exchange)->body, ret, ret_membership, &http_status, node);

    if (reason != NULL) {
        node_refuse(node, exchange, http_status, reason);
    }
    return reason == NULL;
}

bool snapshot_answer_read(const struct link_result *result, raft_node_id from,
                          struct wire_snapshot_answer *ret, struct node *node)
{
    const char *reason = NULL;

    return result->status == RK_OK && result->http_status == 200 &&
           wire_decode_snapshot_answer(result->body, ret, &reason) == RK_OK &&
           ret->term <= NODE_TERM_MAX && node_envelope_refusal(node, &ret->envelope) == NULL &&
           ret->envelope.from == from;
}
