/* large.c -- see large.h. */
#include "node/request/large.h"

#include "base/assert.h"

/* The memory of an entry may be twice its size, and a turn goes past the bound by one entry. */
_Static_assert(2 * (LARGE_BYTES_MAX + RK_FRAME_SIZE_MAX) <= TAIL_BYTES_KEPT,
               "what a follower that is waited for lacks is in memory");

void large_open(struct large_writes *large, const struct tail *tail, struct node_peers *peers)
{
    large->tail = tail;
    large->peers = peers;
}

/* -- how much is on its way -- */

/* A follower that keeps up is waited for, so that it can go on answering reads. One that stands still is
 * not, nor one that has far to go: what it needs next has left memory. */
static bool is_waited_for(const struct tail *tail, struct peer *peer,
                          const struct node_context *context, struct node *node)
{
    struct raft_peer_view progress = {.match_index = 0};

    if (node_progress(node, peer->id, &progress) != RK_OK ||
        progress.match_index + 1 < tail->first ||
        tail_bytes_after(tail, progress.match_index) < LARGE_BYTES_MAX) {
        return false;
    }
    if (progress.match_index != peer->waited_match) {
        peer->waited_match = progress.match_index;
        peer->waited_since_ms = context->now_ms;
    }
    return context->now_ms < peer->waited_since_ms + context->options->election_timeout_ms;
}

static bool is_open(const struct large_writes *large, const struct node_context *context,
                    struct node *node)
{
    if (large->tail->bytes < LARGE_BYTES_MAX) {
        return true;
    }
    if (tail_bytes_after(large->tail, context->last_applied) >= LARGE_BYTES_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < large->peers->count; i++) {
        if (is_waited_for(large->tail, &large->peers->items[i], context, node)) {
            return false;
        }
    }
    return true;
}

/* -- clients' writes -- */

bool large_is(const struct client_request *request)
{
    return request->frame.size >= LARGE_SIZE && !request->is_restore_part;
}

bool large_is_full(const struct large_writes *large)
{
    uint64_t bytes = 0;

    for (const struct client_request *request = large->own.first; request != NULL;
         request = request->next) {
        bytes += request->frame.size;
    }
    return bytes >= LARGE_WAITING_MAX;
}

/* -- batches that other nodes send on -- */

bool large_must_wait(const struct large_writes *large, const struct node_context *context,
                     struct node *node)
{
    return context_is_leader(context) && (large->held_count > 0 || !is_open(large, context, node));
}

bool large_hold(struct large_writes *large, const struct node_context *context,
                struct http_exchange *exchange)
{
    if (large->held_count == LARGE_HELD_MAX) {
        return false;
    }
    large->held[large->held_count] = (struct large_held){
        .exchange = exchange,
        .give_up_ms = context->now_ms + context_patience_ms(context),
    };
    large->held_count++;
    return true;
}

struct http_exchange *large_release(struct large_writes *large, uint64_t until_ms)
{
    struct http_exchange *exchange = large->held[0].exchange;

    if (large->held_count == 0 || large->held[0].give_up_ms > until_ms) {
        return NULL;
    }
    large->held_count--;
    for (uint32_t i = 0; i < large->held_count; i++) {
        large->held[i] = large->held[i + 1];
    }
    return exchange;
}

/* -- whose turn it is -- */

bool large_is_due(const struct large_writes *large, const struct node_context *context,
                  struct node *node)
{
    return (large->own.count > 0 || large->held_count > 0) && context_is_leader(context) &&
           context->view.is_term_committed && is_open(large, context, node);
}

/* Whoever came first: own clients and those of others alike. */
struct large_next large_take(struct large_writes *large)
{
    const struct client_request *own = large->own.first;

    RK_ASSERT(own != NULL || large->held_count > 0);
    if (own == NULL || (large->held_count > 0 && large->held[0].give_up_ms <= own->give_up_ms)) {
        return (struct large_next){.exchange = large_release(large, UINT64_MAX)};
    }
    return (struct large_next){.request = client_list_pop(&large->own)};
}
