#include "node/request/writes.h"

#include "base/min.h"
#include "node/common/command_frame.h"
#include "node/common/completions.h"
#include "node/consensus/consensus.h"
#include "node/log/log.h"
#include "node/log/tail.h"
#include "node/peer/transport.h"
#include "node/propose/outcomes.h"
#include "node/propose/pending.h"

void writes_open(struct node_writes *writes, struct proposals *proposals, struct node_reads *reads,
                 struct check_expiry *expiry)
{
    const struct consensus *consensus = proposals->consensus;

    writes->context = proposals->context;
    writes->proposals = proposals;
    writes->large = (struct large_writes){.context = writes->context,
                                          .tail = &consensus->log->tail,
                                          .peers = consensus->transport->peers};
    write_router_open(&writes->router, proposals, reads, expiry);
    writes->forwards = (struct forwards){.proposals = proposals,
                                         .router = &writes->router,
                                         .small = &writes->waiting,
                                         .large = &writes->large};
}

/* -- queueing -- */

void writes_wait(struct node_writes *writes, struct client_request *request)
{
    client_list_push(write_is_large(request) ? &writes->large.own : &writes->waiting, request);
}

static void hold_ttl_update(struct node_writes *writes, struct client_request *request)
{
    const uint64_t now_ms = writes->context->now_ms;

    if (writes->ttl_updates.count == 0) {
        writes->ttl_first_ms = now_ms;
        writes->is_ttl_urgent = false;
    }
    writes->is_ttl_urgent |= request->wait.until_ms < now_ms + WRITES_LONG_POLL_MS;
    client_list_push(&writes->ttl_updates, request);
}

void writes_take(struct node_writes *writes, struct client_request *request)
{
    const uint32_t count = writes->waiting.count + writes->large.own.count;

    /* A backlog of other writes must not make healthy checks or sessions expire. */
    if (command_frame_renews_ttl(&request->frame)) {
        hold_ttl_update(writes, request);
    } else if ((count >= writes->context->options->max_pending_writes &&
                !command_frame_is_renewal(&request->frame)) ||
               (write_is_large(request) && large_is_full(&writes->large, request->sender))) {
        completions_add(writes->context->completions, request, RK_BUSY);
    } else {
        writes_wait(writes, request);
    }
}

static void requeue(struct node_writes *writes, struct client_list *list)
{
    while (list->first != NULL) {
        writes_wait(writes, client_list_pop(list));
    }
}

static uint64_t ttl_wait_ms(const struct node_writes *writes, uint64_t limit_ms)
{
    return rk_min_u64(4 * (uint64_t)writes->ttl_updates.count - 2, limit_ms);
}

/* Heartbeats that become long polls are held for as long as more keep arriving. A small fleet is hardly delayed. */
static uint64_t ttl_release_ms(const struct node_writes *writes)
{
    if (writes->ttl_updates.count == 0) {
        return UINT64_MAX;
    }
    return writes->is_ttl_urgent
               ? writes->ttl_batch_until_ms
               : writes->ttl_first_ms + ttl_wait_ms(writes, WRITES_HEARTBEAT_WAIT_MS_MAX);
}

/* Releases TTL updates in batches, because a message and a heartbeat round cost as much as dozens of them.
 * A larger batch delays the next one longer; a single client can still send 500 per second. */
static void release_ttl_updates(struct node_writes *writes)
{
    const uint64_t now_ms = writes->context->now_ms;

    if (now_ms >= ttl_release_ms(writes)) {
        writes->ttl_batch_until_ms = now_ms + ttl_wait_ms(writes, WRITES_TTL_WAIT_MS_MAX);
        requeue(writes, &writes->ttl_updates);
    }
}

/* -- on the leader -- */

static void submit(struct node_writes *writes, struct client_request *request)
{
    write_router_submit(&writes->router, &request->frame,
                        (struct origin){.type = ORIGIN_CLIENT, .client = request});
}

/* Each batch costs every member an fsync. A batch that is small compared with the uncommitted entries
 * would mostly wait for the disk anyway, so it waits here and grows. The wait is short because commits can
 * be slow for other reasons, and is skipped while large writes are queued, which would overtake it. */
static bool should_delay_batch(struct node_writes *writes)
{
    const struct node_context *context = writes->context;
    const uint64_t uncommitted = context->view.last.index - context->view.commit_index;

    if (writes->batch_until_ms == 0) {
        writes->batch_until_ms = context->now_ms + WRITES_BATCH_WAIT_MS;
    }
    return context->now_ms < writes->batch_until_ms && uncommitted >= WRITES_BATCH_BACKLOG_MIN &&
           writes->large.own.count + writes->large.held_count == 0 &&
           (uint64_t)writes->waiting.count * 3 < uncommitted * 2;
}

static void propose_small(struct node_writes *writes)
{
    const struct node_context *context = writes->context;
    const bool may_propose =
        writes->waiting.count > 0 && context->view.is_term_committed && context_may_retry(context);

    if (may_propose && should_delay_batch(writes)) {
        return;
    }
    writes->batch_until_ms = 0;
    while (may_propose && writes->waiting.count > 0 && context_is_leader(context)) {
        submit(writes, client_list_pop(&writes->waiting));
    }
    proposals_flush(writes->proposals);
}

bool writes_are_due(const struct node_writes *writes)
{
    return context_may_retry(writes->context) && large_is_due(&writes->large);
}

/* The bytes copied and hashed in one iteration are bounded, so that heartbeats are not delayed. */
static void propose_large(struct node_writes *writes)
{
    const raft_index before = writes->context->view.last.index;

    while (writes_are_due(writes) &&
           tail_bytes_after(writes->large.tail, before) < LARGE_TURN_BYTES) {
        const struct large_next next = large_take(&writes->large);
        if (next.exchange != NULL) {
            forwards_resume(&writes->forwards, next.exchange, RK_OK);
        } else {
            submit(writes, next.request);
        }
        proposals_flush(writes->proposals);
    }
}

/* -- failing -- */

/* Fails the forwarded batches whose deadline is at or before `until_ms`. */
static void fail_held(struct node_writes *writes, uint64_t until_ms, enum rk_status status)
{
    for (struct http_exchange *exchange = large_release(&writes->large, until_ms); exchange != NULL;
         exchange = large_release(&writes->large, until_ms)) {
        forwards_resume(&writes->forwards, exchange, status);
    }
}

static void fail_queued(struct node_writes *writes, struct client_list *list, uint64_t until_ms,
                        enum rk_status status)
{
    while (list->first != NULL && list->first->give_up_ms <= until_ms) {
        completions_add(writes->context->completions, client_list_pop(list), status);
    }
}

/* Fails the writes that have timed out. With a leader, a large write gets RK_BUSY: others were ahead of
 * it. */
static void expire(struct node_writes *writes)
{
    const struct node_context *context = writes->context;
    const bool is_led = context_has_leader(context) || context_is_leader(context);

    outcomes_expire(&writes->proposals->outcomes);
    fail_queued(writes, &writes->waiting, context->now_ms, RK_NO_LEADER);
    fail_queued(writes, &writes->large.own, context->now_ms, is_led ? RK_BUSY : RK_NO_LEADER);
    fail_held(writes, context->now_ms, RK_BUSY);
}

/* -- the event loop -- */

void writes_turn(struct node_writes *writes)
{
    release_ttl_updates(writes);
    proposals_flush(writes->proposals); /* forwarded writes */
    requeue(writes, &writes->proposals->returned);
    expire(writes);
    if (context_is_leader(writes->context)) {
        propose_small(writes);
        propose_large(writes);
        requeue(writes, &writes->proposals->returned);
        return;
    }
    writes->batch_until_ms = 0;
    fail_held(writes, UINT64_MAX, RK_NOT_LEADER); /* their senders retry them */
    if (context_has_leader(writes->context)) {
        forwards_turn(&writes->forwards);
    }
}

uint64_t writes_deadline_ms(const struct node_writes *writes)
{
    const struct client_request *small = writes->waiting.first;
    const struct client_request *large = writes->large.own.first;
    uint64_t deadline_ms = writes->proposals->outcomes.expire_ms;

    if (writes->proposals->returned.count > 0 || write_router_is_due(&writes->router)) {
        return writes->context->now_ms;
    }
    if (small != NULL) {
        deadline_ms = rk_min_u64(deadline_ms, small->give_up_ms);
    }
    if (large != NULL) {
        deadline_ms = rk_min_u64(deadline_ms, large->give_up_ms);
    }
    if (small != NULL || large != NULL) {
        deadline_ms = rk_min_u64(deadline_ms, context_retry_deadline_ms(writes->context));
    }
    if (writes->batch_until_ms != 0) {
        deadline_ms = rk_min_u64(deadline_ms, writes->batch_until_ms);
    }
    deadline_ms = rk_min_u64(deadline_ms, ttl_release_ms(writes));
    if (writes->large.held_count > 0) {
        deadline_ms = rk_min_u64(deadline_ms, writes->large.held[0].give_up_ms);
    }
    return deadline_ms;
}

bool writes_are_idle(const struct node_writes *writes)
{
    return writes->waiting.count == 0 && writes->ttl_updates.count == 0 &&
           writes->large.own.count == 0 && writes->large.held_count == 0 &&
           writes->proposals->returned.count == 0 && write_router_is_idle(&writes->router) &&
           forwards_are_idle(&writes->forwards) &&
           pending_count(&writes->proposals->outcomes.pending) == 0;
}

void writes_stop(struct node_writes *writes)
{
    write_router_stop(&writes->router);
    proposals_flush(writes->proposals);
    outcomes_fail(&writes->proposals->outcomes);
    fail_queued(writes, &writes->proposals->returned, UINT64_MAX, RK_NO_LEADER);
    fail_queued(writes, &writes->ttl_updates, UINT64_MAX, RK_NO_LEADER);
    fail_queued(writes, &writes->waiting, UINT64_MAX, RK_NO_LEADER);
    fail_queued(writes, &writes->large.own, UINT64_MAX, RK_NO_LEADER);
    fail_held(writes, UINT64_MAX, RK_NOT_LEADER);
}
