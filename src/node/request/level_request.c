#include "node/request/level_request.h"

#include <stdio.h>
#include <string.h>

#include "base/feature_levels.h"
#include "base/heap.h"
#include "base/log.h"
#include "node/common/command_frame.h"
#include "node/peer/peers.h"
#include "statemachine/result.h"

enum {
    PAUSE_MS = 250,
    UNUSED_TICKET = 2, /* real tickets are odd */
};

static bool post(struct transport *transport)
{
    const struct sm_command leave = {.type = SM_COMMAND_QUEUE_LEAVE,
                                     .queue = {.key = rk_bytes_of("-"), .ticket = UNUSED_TICKET}};
    struct outgoing sent = {.type = OUTGOING_LEVEL, .peer = transport->context->view.leader};
    struct wire_forward *batch = rk_heap_zalloc(1, sizeof(*batch));
    struct rk_buf frame = command_frame(&leave);
    struct rk_buf body;

    batch->envelope = transport_envelope(transport, sent.peer);
    batch->payloads[batch->count++] = command_frame_payload(&frame);
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward(batch, &body);
    rk_buf_done(&frame);
    rk_heap_free(batch);
    return transport_post(transport, &sent, LINK_BULK, "/raft/forward", &body,
                          NODE_FORWARD_TIMEOUT_MS) == RK_OK;
}

static bool may_have_old_leader(const struct transport *transport)
{
    const struct peer *leader = peers_find(transport->peers, transport->context->view.leader);

    return leader != NULL && leader->feature_level == RK_FEATURE_LEVEL_MIN;
}

void level_request_turn(struct level_request *request)
{
    const struct node_context *context = request->transport->context;

    /* A later leader raises the level by itself. Until this node has caught up, it cannot tell whether that has happened. */
    if (!context_is_below_serving_level(context) || !may_have_old_leader(request->transport) ||
        !context_has_applied_earlier_terms(context) ||
        context->last_applied < context->view.commit_index || request->is_in_flight ||
        context->now_ms < request->due_ms) {
        return;
    }
    request->due_ms = context->now_ms + PAUSE_MS;
    request->is_in_flight = post(request->transport);
}

static void obstacle_store(struct node_context *context, struct rk_bytes encoded_result)
{
    char text[sizeof(context->level_obstacle)] = "";
    struct sm_result result;

    sm_result_init(&result);
    if (sm_result_decode(encoded_result, &result) == RK_OK && result.body.size > 0) {
        (void)snprintf(text, sizeof(text), "%.*s", (int)result.body.size,
                       (const char *)result.body.data);
    }
    sm_result_done(&result);
    if (strcmp(text, context->level_obstacle) != 0) {
        memcpy(context->level_obstacle, text, sizeof(text));
        context->is_status_stale = true;
        rk_log(RK_LOG_WARN, "feature", "level_not_raised", RK_TEXT("reason", text), RK_END);
    }
}

void level_request_answered(struct level_request *request, const struct link_result *result)
{
    struct wire_forward_answer *response = rk_heap_alloc(sizeof(*response));
    const char *reason = NULL;

    request->is_in_flight = false;
    if (result->status == RK_OK && result->http_status == 200 &&
        wire_decode_forward_answer(result->body, response, &reason) == RK_OK &&
        response->count == 1 && response->items[0].status == RK_BEHIND) {
        obstacle_store(request->transport->context, response->items[0].result);
    }
    rk_heap_free(response);
}
