#include "node/membership/admin_forward.h"

#include <string.h>

#include "base/assert.h"
#include "base/min.h"
#include "node/common/completions.h"
#include "node/common/context.h"

void admin_forward_expire(struct admin_forward *forward)
{
    const struct node_context *context = forward->transport->context;

    while (forward->queue.first != NULL && forward->queue.first->give_up_ms <= context->now_ms) {
        completions_add(context->completions, client_list_pop(&forward->queue), RK_NO_LEADER);
    }
}

/* Inserts by deadline, because only the head of the queue is checked for a timeout. */
static void requeue(struct admin_forward *forward, struct client_request *request)
{
    struct client_list later = forward->queue;

    forward->queue = (struct client_list){0};
    while (later.first != NULL && later.first->give_up_ms <= request->give_up_ms) {
        client_list_push(&forward->queue, client_list_pop(&later));
    }
    client_list_push(&forward->queue, request);
    client_list_move(&forward->queue, &later);
    context_retry_later(forward->transport->context);
}

/* -- requests -- */

static void encode(const struct client_request *request, const struct wire_envelope *envelope,
                   struct rk_buf *body)
{
    const struct http_request *http = request->admin->call->request;
    struct wire_admin admin = {
        .envelope = *envelope,
        .target = {.data = (const uint8_t *)http->target, .size = (uint32_t)strlen(http->target)},
        .author = rk_buf_bytes(&request->admin->call->author),
        .body = http->body,
    };

    /* This node needs the body of the leader's response for its length. */
    const char *method = http->method == HTTP_HEAD ? "GET" : http->method_name;
    RK_ASSERT(strlen(method) <= WIRE_METHOD_SIZE_MAX);
    memcpy(admin.method, method, strlen(method) + 1);
    rk_buf_init(body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_admin(&admin, body);
}

static void send_first(struct admin_forward *forward, raft_node_id leader)
{
    const struct wire_envelope envelope = transport_envelope(forward->transport, leader);
    struct outgoing sent = {.type = OUTGOING_ADMIN, .peer = leader};
    struct client_request *request = client_list_pop(&forward->queue);
    struct rk_buf body;

    encode(request, &envelope, &body);
    client_list_push(&sent.items, request);
    const uint32_t timeout_ms =
        transport_timeout_ms(forward->transport->context, body.size, NODE_FORWARD_TIMEOUT_MS);
    if (transport_post(forward->transport, &sent, LINK_BULK, "/raft/admin", &body, timeout_ms) ==
        RK_OK) {
        forward->in_flight++;
    } else {
        requeue(forward, request);
    }
}

void admin_forward_send(struct admin_forward *forward)
{
    const struct node_context *context = forward->transport->context;

    /* A failed send ends the loop, because requeue() delays retries. */
    while (forward->queue.first != NULL && context_has_leader(context) &&
           context_may_retry(context) && forward->in_flight < ADMINS_IN_FLIGHT_MAX) {
        send_first(forward, context->view.leader);
    }
}

/* -- responses -- */

static void relay(struct client_admin *admin, const struct wire_admin_answer *answer)
{
    admin->is_relayed = true;
    admin->http_status = answer->http_status;
    admin->is_json = answer->is_json;
    admin->is_unknown = answer->is_unknown;
    rk_buf_append(&admin->body, answer->body.data, answer->body.size);
}

/* RK_NOT_LEADER means that the request had no effect. After any other error it may have had one. */
static enum rk_status status_of(const struct link_result *result, struct wire_admin_answer *answer)
{
    const char *reason = NULL;

    if (result->status == RK_OK && result->http_status == 200) {
        const bool is_valid = wire_decode_admin_answer(result->body, answer, &reason) == RK_OK;
        return is_valid ? answer->status : RK_UNKNOWN;
    }
    return result->status == RK_OK || result->status == RK_NOT_FOUND ? RK_NOT_LEADER : RK_UNKNOWN;
}

void admin_forward_response(struct admin_forward *forward, struct client_list *sent,
                            const struct link_result *result)
{
    struct completions *completions = forward->transport->context->completions;
    struct client_request *request = client_list_pop(sent);
    struct wire_admin_answer answer = {.http_status = 0};

    if (request == NULL) {
        return;
    }
    const enum rk_status status = status_of(result, &answer);
    RK_ASSERT(sent->count == 0 && forward->in_flight > 0);
    forward->in_flight--;
    if (status == RK_OK) {
        relay(request->admin, &answer);
        completions_add(completions, request, RK_OK);
    } else if (status == RK_NOT_LEADER || request->admin->call->admin->type == ADMIN_LOOK) {
        requeue(forward, request);
    } else {
        request->admin->outcome.status = RK_UNKNOWN;
        completions_add(completions, request, RK_UNKNOWN);
    }
}

uint64_t admin_forward_deadline_ms(const struct admin_forward *forward)
{
    return forward->queue.first == NULL
               ? UINT64_MAX
               : rk_min_u64(forward->queue.first->give_up_ms,
                            context_retry_deadline_ms(forward->transport->context));
}
