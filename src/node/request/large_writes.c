#include "node/request/large_writes.h"

#include "base/assert.h"
#include "base/share.h"

/* An entry may occupy twice its size in memory, and the last entry proposed may exceed the limit. */
_Static_assert(2 * (LARGE_BYTES_MAX + RK_FRAME_SIZE_MAX) <= TAIL_BYTES_KEPT,
               "the log cache must hold the entries that the leader waits to replicate");

/* -- bytes in flight -- */

/* The leader waits for a lagging follower that makes progress, so that the follower can keep serving reads.
 * It does not wait for one that has stalled, or whose next entry has left the log cache. */
static bool is_waited_for(const struct large_writes *large, struct peer *peer)
{
    const struct node_context *context = large->context;
    struct raft_peer_view progress = {.match_index = 0};

    if (raft_peer_view(context->raft, peer->id, &progress) != RK_OK ||
        progress.match_index + 1 < large->tail->first ||
        tail_bytes_after(large->tail, progress.match_index) < LARGE_BYTES_MAX) {
        return false;
    }
    if (progress.match_index != peer->waited_match) {
        peer->waited_match = progress.match_index;
        peer->waited_since_ms = context->now_ms;
    }
    return context->now_ms < peer->waited_since_ms + context->options->election_timeout_ms;
}

static bool has_room(const struct large_writes *large)
{
    if (large->tail->bytes < LARGE_BYTES_MAX) {
        return true;
    }
    if (tail_bytes_after(large->tail, large->context->last_applied) >= LARGE_BYTES_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < large->peers->count; i++) {
        if (is_waited_for(large, &large->peers->items[i])) {
            return false;
        }
    }
    return true;
}

/* -- writes of local clients -- */

bool write_is_large(const struct client_request *request)
{
    return request->frame.size >= LARGE_SIZE && !request->is_restore_part;
}

bool large_is_full(const struct large_writes *large, uint64_t sender)
{
    struct share share = {.capacity = LARGE_WAITING_MAX + LARGE_WAITING_MAX / SHARE_FACTOR};

    for (const struct client_request *request = large->own.first; request != NULL;
         request = request->next) {
        share.used += request->frame.size;
        share.held += request->sender == sender ? request->frame.size : 0;
    }
    return share.held > 0 && !share_admits(share, 1);
}

/* -- forwarded batches -- */

bool large_must_wait(const struct large_writes *large)
{
    return context_is_leader(large->context) && (large->held_count > 0 || !has_room(large));
}

bool large_hold(struct large_writes *large, struct http_exchange *exchange)
{
    if (large->held_count == LARGE_HELD_MAX) {
        return false;
    }
    large->held[large->held_count] = (struct large_held){
        .exchange = exchange,
        .give_up_ms = large->context->now_ms + context_leader_wait_ms(large->context),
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

/* -- dequeueing -- */

bool large_is_due(const struct large_writes *large)
{
    return (large->own.count > 0 || large->held_count > 0) && context_is_leader(large->context) &&
           large->context->view.is_term_committed && has_room(large);
}

/* Local and forwarded writes have the same timeout, so the earlier deadline is the earlier arrival. */
struct large_next large_take(struct large_writes *large)
{
    const struct client_request *own = large->own.first;

    RK_ASSERT(own != NULL || large->held_count > 0);
    if (own == NULL || (large->held_count > 0 && large->held[0].give_up_ms <= own->give_up_ms)) {
        return (struct large_next){.exchange = large_release(large, UINT64_MAX)};
    }
    return (struct large_next){.request = client_list_pop(&large->own)};
}
