/* forwarded.c -- see forwarded.h. */
#include "node/request/forwarded.h"

#include "base/assert.h"
#include "base/frame.h"
#include "base/heap.h"
#include "http/server.h"
#include "network/wire.h"
#include "node/inbound.h"
#include "node/propose/levels.h"
#include "node/propose/quota.h"
#include "node/request/propose.h"
#include "statemachine/command.h"

struct forward_in {
    const struct node_context *context; /* borrowed */
    struct node *node;
    struct http_exchange *exchange;
    uint32_t open_count;
    struct wire_forward_answer *answer;
    struct rk_buf results; /* encoded; where each begins: */
    uint32_t result_begins[RK_FORWARD_ITEMS_MAX];
};

/* -- the answer -- */

static void finish(struct forward_in *forward)
{
    struct rk_buf body;

    for (uint32_t i = 0; i < forward->answer->count; i++) {
        struct wire_forward_item *item = &forward->answer->items[i];
        item->result.data =
            item->result.size > 0 ? forward->results.data + forward->result_begins[i] : NULL;
    }
    forward->answer->term = forward->context->view.hard_state.term;
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward_answer(forward->answer, &body);
    node_answer_buf(forward->node, forward->exchange, &body);
    rk_buf_done(&forward->results);
    rk_heap_free(forward->answer);
    rk_heap_free(forward);
}

static void close_one(struct forward_in *forward)
{
    RK_ASSERT(forward->open_count > 0);
    forward->open_count--;
    if (forward->open_count == 0) {
        finish(forward);
    }
}

/* Where the answer would be larger than a peer takes, what was done cannot be said. */
static void keep_result(struct forward_in *forward, uint32_t item, const struct sm_result *result)
{
    struct wire_forward_item *answer = &forward->answer->items[item];
    const size_t begin = forward->results.size;

    sm_result_encode(result, &forward->results);
    if (forward->results.overflowed) {
        forward->results.overflowed = false;
        forward->results.size = begin;
        answer->status = RK_UNKNOWN;
    }
    answer->result.size = (uint32_t)(forward->results.size - begin);
    forward->result_begins[item] = (uint32_t)begin;
}

void forwarded_done(struct forward_in *forward, uint32_t item, enum rk_status status,
                    const struct sm_result *result)
{
    forward->answer->items[item].status = status;
    if (result != NULL && (status == RK_OK || status == RK_BEHIND)) {
        keep_result(forward, item, result);
    }
    close_one(forward);
}

/* -- the writes -- */

static void refuse(struct forward_in *forward, uint32_t item, enum rk_status status)
{
    struct sm_result why;

    sm_result_init(&why);
    if (status == RK_BEHIND) {
        rk_buf_append_text(&why.body, node_feature_reason(forward->node));
    } else if (status == RK_QUOTA) {
        /* Older members reject a response with an unknown status, but relay the text of this one. */
        status = RK_BEHIND;
        rk_buf_append_text(&why.body, node_quota_reason(forward->node));
    }
    forwarded_done(forward, item, status, &why);
    sm_result_done(&why);
}

static void propose(struct forward_in *forward, uint32_t item, struct rk_bytes payload)
{
    const struct origin origin = {.type = ORIGIN_FORWARD, .forward = forward, .item = item};
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    (void)rk_buf_extend(&frame, RK_FRAME_HEADER_SIZE);
    rk_buf_append(&frame, payload.data, payload.size);
    const enum rk_status status = node_propose(forward->node, &frame, origin);
    if (status != RK_OK) {
        rk_buf_done(&frame);
        refuse(forward, item, status);
    }
}

/* What enters the log is applied by every node, at every start: a command that this version cannot
 * read must not get there (pitfall 141). */
static bool is_command(struct rk_bytes payload)
{
    struct rk_frame frame;
    struct sm_command command;

    return payload.size <= RK_COMMAND_SIZE_MAX && rk_frame_read_payload(payload, &frame) == RK_OK &&
           frame.type == RAFT_ENTRY_COMMAND && sm_command_decode(frame.body, &command) == RK_OK &&
           command.type != SM_COMMAND_FEATURE_LEVEL;
}

static struct forward_in *forward_new(const struct node_context *context,
                                      struct http_exchange *exchange,
                                      const struct wire_forward *received, struct node *node)
{
    struct forward_in *forward = rk_heap_zalloc(1, sizeof(*forward));

    forward->context = context;
    forward->node = node;
    forward->exchange = exchange;
    rk_buf_init(&forward->results, FORWARDED_RESULTS_MAX);
    forward->answer = rk_heap_zalloc(1, sizeof(*forward->answer));
    forward->answer->envelope = node_envelope(node, received->envelope.from);
    forward->answer->count = received->count;
    return forward;
}

/* `status`: RK_OK, or what all of it is answered with. */
static void open_batch(const struct node_context *context, struct http_exchange *exchange,
                       const struct wire_forward *received, enum rk_status status,
                       struct node *node)
{
    struct forward_in *forward = forward_new(context, exchange, received, node);
    const bool may_propose = context_is_leader(context) && context->view.is_term_committed;
    const enum rk_status refusal = may_propose ? status : RK_NOT_LEADER;

    /* One more than the writes, so that the last of them does not end it inside the loop. */
    forward->open_count = received->count + 1;
    for (uint32_t i = 0; i < received->count; i++) {
        if (refusal != RK_OK) {
            forwarded_done(forward, i, refusal, NULL);
        } else if (!is_command(received->payloads[i])) {
            forwarded_done(forward, i, RK_INVALID, NULL);
        } else {
            propose(forward, i, received->payloads[i]);
        }
    }
    close_one(forward);
}

/* -- the request -- */

static bool has_large(const struct wire_forward *received)
{
    for (uint32_t i = 0; i < received->count; i++) {
        if (received->payloads[i].size >= LARGE_SIZE) {
            return true;
        }
    }
    return false;
}

/* NULL: it was refused. Else on the heap, the caller's; its bytes are the exchange's. */
static struct wire_forward *read_batch(struct http_exchange *exchange, struct node *node)
{
    struct wire_forward *received = rk_heap_alloc(sizeof(*received));
    const char *reason = NULL;

    if (wire_decode_forward(http_exchange_request(exchange)->body, received, &reason) != RK_OK) {
        node_refuse(node, exchange, 400, reason);
    } else if ((reason = node_envelope_refusal(node, &received->envelope)) != NULL) {
        node_refuse(node, exchange, 403, reason);
    } else {
        return received;
    }
    rk_heap_free(received);
    return NULL;
}

void forwarded_take(const struct node_context *context, struct http_exchange *exchange,
                    enum rk_status status, struct node *node)
{
    struct wire_forward *received = read_batch(exchange, node);

    if (received != NULL) {
        open_batch(context, exchange, received, status, node);
        rk_heap_free(received);
    }
}

void forwarded_received(struct large_writes *large, const struct node_context *context,
                        struct http_exchange *exchange, struct node *node)
{
    struct wire_forward *received = read_batch(exchange, node);

    if (received == NULL) {
        return;
    }
    if (!has_large(received) || !large_must_wait(large, context, node)) {
        open_batch(context, exchange, received, RK_OK, node);
    } else if (!large_hold(large, context, exchange)) {
        open_batch(context, exchange, received, RK_BUSY, node);
    }
    rk_heap_free(received);
}
