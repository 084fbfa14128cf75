/* admin_waiting.c -- see admin_waiting.h. */
#include "node/membership/admin_waiting.h"

#include <string.h>

#include "base/assert.h"
#include "network/wire.h"
#include "node/peer/peers.h"
#include "node/requests.h"

void admin_waiting_expire(struct admin_waiting *waiting, const struct node_context *context,
                          struct node *node)
{
    while (waiting->clients.first != NULL &&
           waiting->clients.first->give_up_ms <= context->now_ms) {
        node_complete(node, client_list_pop(&waiting->clients), RK_NO_LEADER);
    }
}

/* In its old place. */
static void wait_again(struct admin_waiting *waiting, struct client_request *request,
                       struct node *node)
{
    struct client_list later = waiting->clients;

    waiting->clients = (struct client_list){0};
    while (later.first != NULL && later.first->give_up_ms <= request->give_up_ms) {
        client_list_push(&waiting->clients, client_list_pop(&later));
    }
    client_list_push(&waiting->clients, request);
    client_list_move(&waiting->clients, &later);
    node_retry_later(node);
}

/* -- to the leader -- */

static void encode(const struct client_request *request, const struct wire_envelope *envelope,
                   struct rk_buf *body)
{
    const struct http_request *http = request->admin->call->request;
    struct wire_admin admin = {
        .envelope = *envelope,
        .target = {.data = (const uint8_t *)http->target, .size = (uint32_t)strlen(http->target)},
        .body = http->body,
    };

    RK_ASSERT(strlen(http->method_name) <= WIRE_METHOD_SIZE_MAX);
    memcpy(admin.method, http->method_name, strlen(http->method_name) + 1);
    rk_buf_init(body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_admin(&admin, body);
}

static void forward_one(struct admin_waiting *waiting, raft_node_id leader, struct node *node)
{
    const struct wire_envelope envelope = node_envelope(node, leader);
    struct outgoing *outgoing = node_outgoing_new(node, OUTGOING_ADMIN, leader);
    struct client_request *request = client_list_pop(&waiting->clients);
    struct rk_buf body;

    encode(request, &envelope, &body);
    client_list_push(&outgoing->items, request);
    waiting->in_flight++;
    if (node_post(node, LINK_BULK, "/raft/admin", &body, NODE_FORWARD_TIMEOUT_MS, outgoing) !=
        RK_OK) {
        waiting->in_flight--;
        wait_again(waiting, client_list_pop(&outgoing->items), node);
        node_outgoing_free(node, outgoing);
    }
}

void admin_waiting_forward(struct admin_waiting *waiting, const struct node_context *context,
                           struct node *node)
{
    for (uint32_t i = waiting->clients.count;
         i > 0 && context_has_leader(context) && node_may_retry(node) &&
         waiting->in_flight < ADMINS_IN_FLIGHT_MAX;
         i--) {
        forward_one(waiting, context->view.leader, node);
    }
}

/* -- and back -- */

static void relay(struct client_admin *admin, const struct wire_admin_answer *answer)
{
    admin->is_relayed = true;
    admin->http_status = answer->http_status;
    admin->is_json = answer->is_json;
    admin->is_unknown = answer->is_unknown;
    rk_buf_append(&admin->body, answer->body.data, answer->body.size);
}

/* What that node said, if it said so: RK_NOT_LEADER, nothing was done; RK_UNKNOWN, nobody knows. */
static enum rk_status status_of(const struct link_result *result, struct wire_admin_answer *answer)
{
    const char *reason = NULL;

    if (result->status == RK_OK && result->http_status == 200) {
        const bool is_answer = wire_decode_admin_answer(result->body, answer, &reason) == RK_OK;
        return is_answer ? answer->status : RK_UNKNOWN;
    }
    return result->status == RK_OK || result->status == RK_NOT_FOUND ? RK_NOT_LEADER : RK_UNKNOWN;
}

void admin_waiting_answered(struct admin_waiting *waiting, struct client_list *asked,
                            const struct link_result *result, struct node *node)
{
    struct client_request *request = client_list_pop(asked);
    struct wire_admin_answer answer = {.http_status = 0};

    if (request == NULL) {
        return;
    }
    const enum rk_status status = status_of(result, &answer);
    waiting->in_flight--;
    if (status == RK_OK) {
        relay(request->admin, &answer);
        node_complete(node, request, RK_OK);
    } else if (status == RK_NOT_LEADER || request->admin->call->admin->type == ADMIN_LOOK) {
        wait_again(waiting, request, node);
    } else {
        request->admin->outcome.status = RK_UNKNOWN;
        node_complete(node, request, RK_UNKNOWN);
    }
}

uint64_t admin_waiting_deadline_ms(const struct admin_waiting *waiting, const struct node *node)
{
    return waiting->clients.first == NULL
               ? UINT64_MAX
               : sooner_ms(waiting->clients.first->give_up_ms, node_retry_deadline_ms(node));
}
