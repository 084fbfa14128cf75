/* writes.c -- see writes.h. */
#include "node/request/writes.h"

#include "node/propose/levels.h"
#include "node/propose/quota.h"
#include "node/request/forwarded.h"
#include "node/request/propose.h"
#include "node/requests.h"

void writes_open(struct node_writes *writes, const struct tail *tail, struct node_peers *peers)
{
    large_open(&writes->large, tail, peers);
    forwards_open(&writes->forwards, &writes->waiting, &writes->large.own);
    proposals_open(&writes->proposals);
}

void writes_close(struct node_writes *writes)
{
    proposals_close(&writes->proposals);
}

/* -- they come in -- */

void writes_wait(struct node_writes *writes, struct client_request *request)
{
    client_list_push(large_is(request) ? &writes->large.own : &writes->waiting, request);
}

void writes_take(struct node_writes *writes, const struct node_context *context,
                 struct client_request *request, struct node *node)
{
    const uint32_t count = writes->waiting.count + writes->large.own.count;

    if (count >= context->options->max_pending_writes ||
        (large_is(request) && large_is_full(&writes->large))) {
        node_complete(node, request, RK_BUSY);
    } else {
        writes_wait(writes, request);
    }
}

/* -- this node leads -- */

void node_refuse_behind(struct node *node, struct client_request *request)
{
    rk_buf_append_text(&request->result.body, node_feature_reason(node));
    node_complete(node, request, RK_BEHIND);
}

static void propose(struct node_writes *writes, struct client_request *request, struct node *node)
{
    const struct origin origin = {.type = ORIGIN_CLIENT, .client = request};
    const enum rk_status status = node_propose(node, &request->frame, origin);

    if (status == RK_NOT_LEADER) { /* it goes when all members can read it */
        writes_wait(writes, request);
        node_retry_later(node);
    } else if (status == RK_BEHIND) {
        node_refuse_behind(node, request);
    } else if (status == RK_QUOTA) {
        rk_buf_append_text(&request->result.body, node_quota_reason(node));
        node_complete(node, request, status);
    } else if (status != RK_OK) {
        node_complete(node, request, status);
    }
}

/* Each batch costs every member a sync. One that is small beside what is under way would mostly wait for the disk
 * anyway, so it waits here and grows. Not for long: a commit may take a way around the world. And not
 * while large writes wait, which would pass it. */
static bool gathers(struct node_writes *writes, const struct node_context *context)
{
    const uint64_t under_way = context->view.last.index - context->view.commit_index;

    if (writes->gather_until_ms == 0) {
        writes->gather_until_ms = context->now_ms + WRITES_GATHER_MS;
    }
    return context->now_ms < writes->gather_until_ms && under_way >= WRITES_GATHER_BEHIND &&
           writes->large.own.count + writes->large.held_count == 0 &&
           (uint64_t)writes->waiting.count * 3 < under_way * 2;
}

static void propose_small(struct node_writes *writes, const struct node_context *context,
                          struct node *node)
{
    const bool may_propose =
        writes->waiting.count > 0 && context->view.is_term_committed && node_may_retry(node);

    if (may_propose && gathers(writes, context)) {
        return;
    }
    writes->gather_until_ms = 0;
    if (!may_propose) {
        return;
    }
    /* Bounded by what waits now: a refused batch puts its writes back at the end. */
    for (uint32_t count = writes->waiting.count; count > 0 && context_is_leader(context); count--) {
        propose(writes, client_list_pop(&writes->waiting), node);
    }
    proposals_flush(&writes->proposals, context, node);
}

bool writes_are_due(const struct node_writes *writes, const struct node_context *context,
                    struct node *node)
{
    return node_may_retry(node) && large_is_due(&writes->large, context, node);
}

/* A turn copies and hashes no more than that; heartbeats come in between. */
static void propose_large(struct node_writes *writes, const struct node_context *context,
                          struct node *node)
{
    const raft_index before = context->view.last.index;

    while (writes_are_due(writes, context, node) &&
           tail_bytes_after(writes->large.tail, before) < LARGE_TURN_BYTES) {
        const struct large_next next = large_take(&writes->large);
        if (next.exchange != NULL) {
            forwarded_take(context, next.exchange, RK_OK, node);
        } else {
            propose(writes, next.request, node);
        }
        proposals_flush(&writes->proposals, context, node);
    }
}

/* -- they end -- */

/* Forwarded batches that wait no longer than `until_ms`: none of it is done. */
static void refuse_held(struct node_writes *writes, const struct node_context *context,
                        uint64_t until_ms, enum rk_status status, struct node *node)
{
    for (struct http_exchange *exchange = large_release(&writes->large, until_ms); exchange != NULL;
         exchange = large_release(&writes->large, until_ms)) {
        forwarded_take(context, exchange, status, node);
    }
}

static void expire_list(struct client_list *list, uint64_t now_ms, enum rk_status status,
                        struct node *node)
{
    while (list->first != NULL && list->first->give_up_ms <= now_ms) {
        node_complete(node, client_list_pop(list), status);
    }
}

/* Where there is a leader, large ones have waited for those before them. */
static void expire(struct node_writes *writes, const struct node_context *context,
                   struct node *node)
{
    const bool is_led = context_has_leader(context) || context_is_leader(context);

    expire_list(&writes->waiting, context->now_ms, RK_NO_LEADER, node);
    expire_list(&writes->large.own, context->now_ms, is_led ? RK_BUSY : RK_NO_LEADER, node);
    refuse_held(writes, context, context->now_ms, RK_BUSY, node);
}

/* -- the turn -- */

void writes_turn(struct node_writes *writes, const struct node_context *context, struct node *node)
{
    proposals_flush(&writes->proposals, context, node); /* forwarded ones */
    proposals_expire(&writes->proposals, context, node);
    expire(writes, context, node);
    if (context_is_leader(context)) {
        propose_small(writes, context, node);
        propose_large(writes, context, node);
        return;
    }
    writes->gather_until_ms = 0;
    refuse_held(writes, context, UINT64_MAX, RK_NOT_LEADER, node); /* who sent them keeps them */
    if (context_has_leader(context)) {
        forwards_turn(&writes->forwards, context, node);
    }
}

uint64_t writes_deadline_ms(const struct node_writes *writes, const struct node *node)
{
    const struct client_request *small = writes->waiting.first;
    const struct client_request *large = writes->large.own.first;
    uint64_t deadline_ms = writes->proposals.expire_ms;

    if (small != NULL) {
        deadline_ms = sooner_ms(deadline_ms, small->give_up_ms);
    }
    if (writes->gather_until_ms != 0) {
        deadline_ms = sooner_ms(deadline_ms, writes->gather_until_ms);
    }
    if (large != NULL) {
        deadline_ms = sooner_ms(deadline_ms, large->give_up_ms);
    }
    if (writes->large.held_count > 0) {
        deadline_ms = sooner_ms(deadline_ms, writes->large.held[0].give_up_ms);
    }
    if (small != NULL || large != NULL) {
        deadline_ms = sooner_ms(deadline_ms, node_retry_deadline_ms(node));
    }
    return deadline_ms;
}

bool writes_are_idle(const struct node_writes *writes)
{
    return writes->waiting.count == 0 && writes->large.own.count == 0 &&
           writes->large.held_count == 0 && forwards_are_idle(&writes->forwards) &&
           pending_count(&writes->proposals.pending) == 0;
}

void writes_stop(struct node_writes *writes, const struct node_context *context, struct node *node)
{
    struct client_request *request = NULL;

    proposals_flush(&writes->proposals, context, node);
    proposals_fail(&writes->proposals, node);
    client_list_move(&writes->waiting, &writes->large.own);
    while ((request = client_list_pop(&writes->waiting)) != NULL) {
        node_complete(node, request, RK_NO_LEADER);
    }
    refuse_held(writes, context, UINT64_MAX, RK_NOT_LEADER, node);
}
