/* clients.c -- the node's interface to the threads that serve clients: the mailbox for their requests,
 * and the status that they may read directly. */
#include "node/internal.h"

enum { MAILBOX_TURN_MAX = 1024 };

/* -- the mailbox -- */

enum rk_status node_submit(struct node *node, struct client_request *const *requests,
                           uint32_t count)
{
    if (atomic_load(&node->is_closed)) {
        return RK_NO_LEADER;
    }
    return rk_queue_push(node->mailbox, requests, count);
}

static void dispatch(struct node *node, struct client_request *request)
{
    if (request->kind == CLIENT_GIVE_UP) {
        blocking_queries_give_up(&node->blocking_queries, request);
    } else if (context_is_excluded(&node->context)) {
        completions_add(&node->completions, request, RK_NO_LEADER);
    } else if (node->check.differs > 0 && request->kind != CLIENT_ADMIN) {
        completions_add(&node->completions, request, RK_DIFFERS);
    } else if (request->kind == CLIENT_RESTORE) {
        restore_begin(&node->snaps.restore, request);
    } else if (request->kind == CLIENT_ADMIN) {
        members_ask(&node->members, request);
    } else if (request->kind == CLIENT_WRITE) {
        writes_take(&node->writes, request);
    } else if (request->wait.is_stale || request->wait.is_confirmed) {
        blocking_queries_add(&node->blocking_queries, request);
    } else {
        reads_ask(&node->reads, request);
    }
}

void node_requests_turn(struct node *node, uint64_t now_us)
{
    struct client_request *requests[MAILBOX_TURN_MAX];
    const uint32_t count = rk_queue_pop(node->mailbox, requests, MAILBOX_TURN_MAX);
    const uint64_t give_up_ms = node->context.now_ms + context_leader_wait_ms(&node->context);

    node->delay.mailbox_since_ms = count > 0 ? requests[0]->passed_us / 1000 : 0;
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
        request->give_up_ms = give_up_ms;
        dispatch(node, request);
    }
}

/* The HTTP loops are still running, and wait for a completion of every request. */
void node_refuse_mailbox(struct node *node)
{
    struct client_request *request = NULL;

    while (rk_queue_pop(node->mailbox, &request, 1) == 1) {
        completions_add(&node->completions, request, RK_NO_LEADER);
    }
    completions_flush(&node->completions);
}

/* -- called on any thread -- */

void node_take_snapshot(struct node *node)
{
    snapshot_create_request(&node->snaps.create);
}

void node_view_refresh(struct node *node, struct node_view *view, uint64_t *version)
{
    view_refresh(&node->status, view, version);
}

void node_view_copy(struct node *node, struct node_view *view)
{
    view_copy(&node->status, view);
}

const struct api_options *node_api_options(const struct node *node)
{
    return &node->status.api_options;
}

struct rk_meters *node_meters(struct node *node)
{
    return node->status.meters;
}

bool node_lease_holds(const struct node *node, raft_index last_applied)
{
    return lease_holds(&node->consensus.lease, last_applied);
}

uint64_t node_state_bytes(const struct node *node)
{
    return atomic_load(&node->status.numbers.state_bytes);
}

bool node_has_applied_committed(const struct node *node)
{
    return atomic_load(&node->status.numbers.has_applied_committed);
}

bool node_started_with_tokens(const struct node *node)
{
    return node->status.started_with_tokens;
}

bool node_has_caught_up(const struct node *node)
{
    return atomic_load(&node->status.numbers.has_caught_up);
}
