/* forward.c -- see forward.h. */
#include "node/request/forward.h"

#include "base/frame.h"
#include "base/heap.h"
#include "network/wire.h"
#include "node/peer/peers.h"
#include "node/propose/levels.h"
#include "node/request/writes.h"
#include "node/requests.h"

void forwards_open(struct forwards *forwards, struct client_list *small, struct client_list *large)
{
    *forwards = (struct forwards){
        .small = {.waiting = small, .under_way_max = FORWARDS_MAX},
        .large = {.waiting = large, .is_large = true, .under_way_max = FORWARDS_LARGE_MAX},
    };
}

bool forwards_are_idle(const struct forwards *forwards)
{
    return forwards->small.under_way == 0 && forwards->large.under_way == 0;
}

/* In their old place, before those that came later. */
static void wait_again(struct client_list *waiting, struct client_list *writes)
{
    client_list_move(writes, waiting);
    client_list_move(waiting, writes);
}

/* -- to the leader -- */

/* Takes writes that wait into *forward while they fit. What the leader cannot read is refused. */
static void gather(struct client_list *waiting, struct wire_forward *forward,
                   struct client_list *taken, struct node *node)
{
    size_t bytes = 0;

    while (waiting->first != NULL && forward->count < RK_FORWARD_ITEMS_MAX &&
           bytes < FORWARD_BYTES_MAX) {
        struct client_request *request = client_list_pop(waiting);
        node_feature_fall_back(node, &request->frame);
        const struct rk_bytes frame = rk_buf_bytes(&request->frame);
        if (!node_feature_may_forward(node, rk_frame_body(frame))) {
            node_refuse_behind(node, request);
            continue;
        }
        forward->payloads[forward->count] = (struct rk_bytes){
            .data = frame.data + RK_FRAME_HEADER_SIZE,
            .size = frame.size - RK_FRAME_HEADER_SIZE,
        };
        forward->count++;
        bytes += frame.size;
        client_list_push(taken, request);
    }
}

/* The writes travel with it. Errors: those of node_post(); they are the caller's again. */
static enum rk_status send_batch(const struct wire_forward *forward, struct client_list *writes,
                                 bool is_large, const struct node_context *context,
                                 struct node *node)
{
    const uint32_t patience_ms = is_large ? (uint32_t)context_patience_ms(context) : 0;
    struct outgoing *outgoing = node_outgoing_new(node, OUTGOING_FORWARD, context->view.leader);
    struct rk_buf body;

    outgoing->is_large = is_large;
    client_list_move(&outgoing->items, writes);
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward(forward, &body);
    const enum rk_status status = node_post(node, LINK_BULK, "/raft/forward", &body,
                                            FORWARD_ANSWER_MS + patience_ms, outgoing);
    if (status != RK_OK) {
        client_list_move(writes, &outgoing->items);
        node_outgoing_free(node, outgoing);
    }
    return status;
}

/* False: it could not be sent, and waits again. */
static bool forward_batch(struct forward_line *line, const struct node_context *context,
                          struct node *node)
{
    struct wire_forward *forward = rk_heap_zalloc(1, sizeof(*forward));
    struct client_list writes = {0};
    bool is_sent = true; /* nothing is left where the leader is too old for all of them */

    forward->envelope = node_envelope(node, context->view.leader);
    gather(line->waiting, forward, &writes, node);
    if (writes.count > 0) {
        is_sent = send_batch(forward, &writes, line->is_large, context, node) == RK_OK;
        line->under_way += is_sent;
        wait_again(line->waiting, &writes);
    }
    rk_heap_free(forward);
    return is_sent;
}

static bool forward_all(struct forward_line *line, const struct node_context *context,
                        struct node *node)
{
    while (line->waiting->count > 0 && line->under_way < line->under_way_max) {
        if (!forward_batch(line, context, node)) {
            return false;
        }
    }
    return true;
}

void forwards_turn(struct forwards *forwards, const struct node_context *context, struct node *node)
{
    if (node_may_retry(node) && forward_all(&forwards->small, context, node)) {
        (void)forward_all(&forwards->large, context, node);
    }
}

/* -- and back -- */

/* Nothing of these was appended. A leader that cannot take them yet is left alone for a moment, so that it
 * is not asked in a circle. */
static void forward_again(struct forward_line *line, struct client_list *writes, struct node *node)
{
    if (writes->count > 0) {
        node_retry_later(node);
        wait_again(line->waiting, writes);
    }
}

static void write_answered(struct client_request *request, const struct wire_forward_item *item,
                           struct client_list *again, struct node *node)
{
    if (item->status == RK_NOT_LEADER) {
        client_list_push(again, request);
        return;
    }
    if ((item->status == RK_OK || item->status == RK_BEHIND) &&
        sm_result_decode(item->result, &request->result) != RK_OK) {
        node_complete(node, request, RK_UNKNOWN);
        return;
    }
    node_complete(node, request, item->status);
}

static void answer_writes(struct forward_line *line, struct client_list *writes,
                          const struct wire_forward_answer *answer, struct node *node)
{
    struct client_list again = {0};

    for (uint32_t i = 0; writes->first != NULL; i++) {
        write_answered(client_list_pop(writes), &answer->items[i], &again, node);
    }
    forward_again(line, &again, node);
}

static void fail_writes(struct client_list *writes, enum rk_status status, struct node *node)
{
    while (writes->first != NULL) {
        node_complete(node, client_list_pop(writes), status);
    }
}

/* It never got there, or was refused whole, before it was looked into. */
static bool is_undone(const struct link_result *result)
{
    return result->status == RK_NOT_FOUND ||
           (result->status == RK_OK && result->http_status != 200);
}

void forwards_answered(struct forwards *forwards, struct outgoing *outgoing,
                       const struct link_result *result, struct node *node)
{
    struct forward_line *line = outgoing->is_large ? &forwards->large : &forwards->small;
    struct wire_forward_answer *answer = rk_heap_alloc(sizeof(*answer));
    const char *reason = NULL;

    line->under_way--;
    if (is_undone(result)) {
        forward_again(line, &outgoing->items, node);
    } else if (result->status == RK_OK &&
               wire_decode_forward_answer(result->body, answer, &reason) == RK_OK &&
               answer->count == outgoing->items.count) {
        answer_writes(line, &outgoing->items, answer, node);
    } else {
        fail_writes(&outgoing->items, RK_UNKNOWN, node);
    }
    rk_heap_free(answer);
}
