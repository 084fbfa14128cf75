/* requests.c -- clients' requests: from the HTTP loops to the part that serves each, and back. */
#include "node/internal.h"

enum { MAILBOX_TURN_MAX = 1024 };

enum rk_status node_submit(struct node *node, struct client_request *const *requests,
                           uint32_t count)
{
    if (atomic_load(&node->is_closed)) {
        return RK_NO_LEADER;
    }
    return rk_queue_push(node->mailbox, requests, count);
}

static void measure_taken(struct node *node, struct client_request *const *requests, uint32_t count,
                          uint64_t now_us)
{
    if (count > 0) {
        rk_meter_add(node->context.meter, RK_MEASURE_TURN_REQUESTS, count, 1);
    }
    for (uint32_t i = 0; i < count; i++) {
        struct client_request *request = requests[i];
        if (request->passed_us != 0) {
            rk_meter_since(node->context.meter, RK_MEASURE_MAILBOX, request->passed_us, now_us, 1);
            request->passed_us = now_us;
            request->stage =
                request->kind == CLIENT_WRITE ? RK_MEASURE_FORWARD : RK_MEASURE_READ_WAIT;
        }
    }
}

void node_requests_turn(struct node *node, uint64_t now_us)
{
    struct client_request *requests[MAILBOX_TURN_MAX];
    const uint32_t count = rk_queue_pop(node->mailbox, requests, MAILBOX_TURN_MAX);
    const uint64_t give_up_ms = node->context.now_ms + context_patience_ms(&node->context);

    measure_taken(node, requests, count, now_us);

    for (uint32_t i = 0; i < count; i++) {
        struct client_request *request = requests[i];
        request->give_up_ms = give_up_ms;
        if (request->kind == CLIENT_GIVE_UP) {
            waits_give_up(&node->waits, request);
        } else if (node->context.standing == STANDING_REMOVED) {
            node_complete(node, request, RK_NO_LEADER);
        } else if (node_differs(node) > 0 && request->kind != CLIENT_ADMIN) {
            node_complete(node, request, RK_DIFFERS);
        } else if (request->kind == CLIENT_RESTORE) {
            node_restore_begin(node, request);
        } else if (request->kind == CLIENT_ADMIN) {
            members_ask(&node->members, request);
        } else if (request->kind == CLIENT_READ &&
                   (request->wait.is_stale || request->wait.is_confirmed)) {
            waits_add(&node->waits, request);
        } else if (request->kind == CLIENT_READ) {
            reads_ask(&node->reads, request);
        } else if (renewal_is(&request->frame)) {
            renewals_gather(&node->duties.renewals, request);
        } else {
            writes_take(&node->writes, &node->context, request, node);
        }
    }
}

void node_complete(struct node *node, struct client_request *request, enum rk_status status)
{
    if (request->is_restore_part) {
        node_restore_part_done(node, request, status);
    } else {
        completions_add(&node->completions, request, status);
    }
}

/* What came after the last turn: the loops are still there and wait for their completions. */
void node_refuse_mailbox(struct node *node)
{
    struct client_request *request = NULL;

    while (rk_queue_pop(node->mailbox, &request, 1) == 1) {
        node_complete(node, request, RK_NO_LEADER);
    }
    completions_flush(&node->completions);
}

void node_retry_later(struct node *node)
{
    node->retry_at_ms = node->context.now_ms + NODE_RETRY_MS;
}

bool node_may_retry(const struct node *node)
{
    return node->context.now_ms >= node->retry_at_ms;
}

uint64_t node_retry_deadline_ms(const struct node *node)
{
    return node_may_retry(node) ? UINT64_MAX : node->retry_at_ms;
}
