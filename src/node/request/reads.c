/* reads.c -- linearizable reads by ReadIndex (dissertation 6.4). All reads that wait share one
 * round; a follower asks its leader for a read index, batched too, and answers from its own root
 * once it has applied that far. */
#include "node/request/reads.h"

#include "base/assert.h"
#include "base/min.h"
#include "node/common/completions.h"
#include "node/common/lease.h"
#include "node/request/blocking_queries.h"
#include "node/request/read_index.h"

void reads_open(struct node_reads *reads, struct consensus *consensus,
                struct blocking_queries *waits)
{
    reads->consensus = consensus;
    reads->waits = waits;
}

void reads_ask(struct node_reads *reads, struct client_request *request)
{
    client_list_push(&reads->waiting, request);
}

uint64_t reads_want_round(struct node_reads *reads)
{
    reads->wants_round = true;
    return reads->number + 1;
}

bool reads_round_is_over(const struct node_reads *reads, uint64_t number)
{
    return reads->number_over >= number;
}

/* -- other nodes' -- */

void reads_received(struct node_reads *reads, struct http_exchange *exchange)
{
    struct remote_read *remote = read_index_accept(reads->consensus->transport, exchange);

    if (remote != NULL) {
        remote->next = reads->remotes;
        reads->remotes = remote;
    }
}

static void answer_remotes(const struct node_reads *reads, struct remote_read **list,
                           enum rk_status status, raft_index read_index)
{
    while (*list != NULL) {
        struct remote_read *remote = *list;
        *list = remote->next;
        read_index_respond(reads->consensus->transport, remote, status, read_index);
    }
}

/* -- a read index is asked for -- */

static void measure_round(const struct node_reads *reads)
{
    if (reads->waiting.count > 0) {
        rk_meter_add(reads->consensus->context->meter, RK_MEASURE_ROUND_READS, reads->waiting.count,
                     1);
    }
}

/* Leader: all that waits becomes one read of the core's. If it does not take it, all wait again. */
static void ask_core(struct node_reads *reads)
{
    /* The pending reads_retry() would drop a batch that the core of the new term is going to confirm. */
    RK_ASSERT(!reads->consensus->results.has_lost_leadership);
    struct read_batch *batch = read_batches_add(&reads->batches);
    measure_round(reads);
    reads->number++;
    batch->number = reads->number;
    batch->asked_ms = reads->consensus->context->now_ms;
    client_list_move(&batch->clients, &reads->waiting);
    batch->remotes = reads->remotes;
    reads->remotes = NULL;
    const struct raft_event event = {
        .type = RAFT_EVENT_READ,
        .read_number = reads->number,
    };
    if (consensus_step(reads->consensus, &event) != RK_OK) {
        RK_ASSERT(reads->batches.last == batch);
        client_list_move(&reads->waiting, &batch->clients);
        reads->remotes = batch->remotes;
        batch->remotes = NULL;
        read_batches_drop_last(&reads->batches);
    } else {
        reads->wants_round = false;
    }
}

/* Follower: one question for all that waits. */
static void ask_leader(struct node_reads *reads)
{
    const struct node_context *context = reads->consensus->context;

    if (reads->in_flight >= NODE_READ_INDEX_MAX || !context_may_retry(context)) {
        return;
    }
    const uint32_t count = reads->waiting.count;
    measure_round(reads);
    if (read_index_request(reads->consensus->transport, &reads->waiting) == RK_OK) {
        reads->in_flight++;
        reads->clients_in_flight += count;
    }
}

void reads_answered(struct node_reads *reads, struct outgoing *sent,
                    const struct link_result *result)
{
    struct node_context *context = reads->consensus->context;
    struct client_list *clients = &sent->items;
    raft_index read_index = 0;

    reads->in_flight--;
    reads->clients_in_flight -= clients->count;
    if (read_index_decode_response(reads->consensus->transport, result, &read_index)) {
        struct read_batch *batch = read_batches_add(&reads->batches);
        batch->is_confirmed = true;
        batch->read_index = read_index;
        batch->asked_ms = sent->posted_ms;
        client_list_move(&batch->clients, clients);
        return;
    }
    /* No answer, or not by a leader: ask again soon, until the client's time is up. */
    context_retry_later(context);
    client_list_move(clients, &reads->waiting);
    client_list_move(&reads->waiting, clients);
}

/* -- a turn -- */

static void expire_waiting(struct node_reads *reads)
{
    const struct node_context *context = reads->consensus->context;

    while (reads->waiting.first != NULL && reads->waiting.first->give_up_ms <= context->now_ms) {
        completions_add(context->completions, client_list_pop(&reads->waiting), RK_NO_LEADER);
    }
}

/* A round that is not confirmed, or an index that is not reached, must not hold a client for ever.
 * The batch itself stays: the core may still name it. */
static void expire_batches(struct node_reads *reads)
{
    const struct node_context *context = reads->consensus->context;
    const bool is_led = context_has_leader(context) || context_is_leader(context);

    reads->give_up_ms = UINT64_MAX;
    for (struct read_batch *batch = reads->batches.first; batch != NULL; batch = batch->next) {
        while (batch->clients.first != NULL &&
               batch->clients.first->give_up_ms <= context->now_ms) {
            completions_add(context->completions, client_list_pop(&batch->clients),
                            batch->is_confirmed && is_led ? RK_LAGGING : RK_NO_LEADER);
        }
        if (batch->clients.first != NULL) {
            reads->give_up_ms = rk_min_u64(reads->give_up_ms, batch->clients.first->give_up_ms);
        }
    }
}

/* A loop that found the root behind what is committed sends its read here, where it has caught up in
 * the meantime: under a lease that is all it needs. */
static void serve_by_lease(struct node_reads *reads)
{
    const struct node_context *context = reads->consensus->context;
    struct client_list strict = {0};

    if (!context->options->lease_reads ||
        !lease_holds(&reads->consensus->lease, context->published_index)) {
        return;
    }
    for (struct client_request *request = client_list_pop(&reads->waiting); request != NULL;
         request = client_list_pop(&reads->waiting)) {
        if (request->is_strict) {
            client_list_push(&strict, request);
        } else {
            blocking_queries_add(reads->waits, request);
        }
    }
    reads->waiting = strict;
}

/* Heartbeats wake the event loop often enough, so probes need no deadline. */
static bool start_probe(struct node_reads *reads)
{
    const struct node_context *context = reads->consensus->context;

    if (context->now_ms < context->current_as_of_ms + context->options->election_timeout_ms ||
        context->now_ms < reads->probed_ms + context->options->heartbeat_interval_ms ||
        reads->in_flight > 0 || reads->batches.first != NULL ||
        context->standing != STANDING_MEMBER || context_is_excluded(context)) {
        return false;
    }
    reads->probed_ms = context->now_ms;
    return true;
}

void reads_turn(struct node_reads *reads)
{
    const struct node_context *context = reads->consensus->context;
    struct client_request *probe = blocking_queries_probe(reads->waits);

    if (probe != NULL) {
        reads_ask(reads, probe);
    }
    expire_waiting(reads);
    if (context->now_ms >= reads->expire_ms) {
        reads->expire_ms = context->now_ms + NODE_EXPIRE_MS;
        expire_batches(reads);
    }
    if (context_is_leader(context)) {
        serve_by_lease(reads);
        if (reads->waiting.count > 0 || reads->remotes != NULL || reads->wants_round ||
            start_probe(reads)) {
            ask_core(reads);
        }
    } else {
        answer_remotes(reads, &reads->remotes, RK_NOT_LEADER, 0);
        if (context_has_leader(context) && (reads->waiting.count > 0 || start_probe(reads))) {
            ask_leader(reads);
        }
    }
}

void reads_confirmed(struct node_reads *reads, const struct confirmed_read *confirmed)
{
    struct read_batch *batch = read_batches_find(&reads->batches, confirmed->number);

    RK_ASSERT(batch != NULL && !batch->is_confirmed);
    batch->is_confirmed = true;
    batch->read_index = confirmed->read_index;
    answer_remotes(reads, &batch->remotes, RK_OK, batch->read_index);
}

void reads_applied(struct node_reads *reads)
{
    struct node_context *context = reads->consensus->context;
    struct read_batches *batches = &reads->batches;

    for (struct read_batch *batch = read_batches_due(batches, context->last_applied); batch != NULL;
         batch = read_batches_due(batches, context->last_applied)) {
        for (struct client_request *request = client_list_pop(&batch->clients); request != NULL;
             request = client_list_pop(&batch->clients)) {
            blocking_queries_add(reads->waits, request);
        }
        if (batch->number > reads->number_over) {
            reads->number_over = batch->number;
        }
        context->current_as_of_ms = rk_max_u64(context->current_as_of_ms, batch->asked_ms);
        read_batches_drop_first(batches);
    }
}

/* -- when it ends -- */

void reads_retry(struct node_reads *reads)
{
    struct read_batches open = read_batches_take_unconfirmed(&reads->batches);
    struct client_list again = {0};

    while (open.first != NULL) {
        client_list_move(&again, &open.first->clients);
        answer_remotes(reads, &open.first->remotes, RK_NOT_LEADER, 0);
        read_batches_drop_first(&open);
    }
    client_list_move(&again, &reads->waiting);
    reads->waiting = again;
}

uint64_t reads_deadline_ms(const struct node_reads *reads)
{
    uint64_t deadline_ms = reads->batches.first != NULL ? reads->expire_ms : UINT64_MAX;

    if (reads->waiting.first != NULL) {
        deadline_ms = rk_min_u64(deadline_ms, reads->waiting.first->give_up_ms);
        deadline_ms = rk_min_u64(deadline_ms, context_retry_deadline_ms(reads->consensus->context));
    }
    return deadline_ms;
}

bool reads_are_idle(const struct node_reads *reads)
{
    for (const struct read_batch *batch = reads->batches.first; batch != NULL;
         batch = batch->next) {
        if (batch->clients.count > 0 || batch->remotes != NULL) {
            return false;
        }
    }
    return reads->waiting.count == 0 && reads->clients_in_flight == 0;
}

void reads_stop(struct node_reads *reads)
{
    struct client_request *request = NULL;

    reads_retry(reads);
    while (reads->batches.first != NULL) { /* confirmed, but what they wait for never came */
        client_list_move(&reads->waiting, &reads->batches.first->clients);
        read_batches_drop_first(&reads->batches);
    }
    answer_remotes(reads, &reads->remotes, RK_NOT_LEADER, 0);
    while ((request = client_list_pop(&reads->waiting)) != NULL) {
        completions_add(reads->consensus->context->completions, request, RK_NO_LEADER);
    }
}
