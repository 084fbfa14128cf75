#include "node/peer/standby.h"

#include "base/min.h"
#include "node/peer/peers.h"

static void acknowledge(struct standby *standby, enum standby_lane lane, uint64_t number)
{
    standby->acknowledged[lane] = rk_max_u64(standby->acknowledged[lane], number);
}

void standby_on_response(struct standby *standby, const struct raft_message *response)
{
    if (response->term != standby->term) {
        standby->term = response->term;
        standby->acknowledged[STANDBY_APPENDS] = 0;
        standby->acknowledged[STANDBY_HEARTBEATS] = 0;
    }
    if (response->type == RAFT_HEARTBEAT_RESPONSE) {
        acknowledge(standby, STANDBY_HEARTBEATS, response->heartbeat_response.round);
    } else if (response->type == RAFT_APPEND_RESPONSE && response->append_response.accepted) {
        acknowledge(standby, STANDBY_APPENDS, response->append_response.match);
    }
}

void standby_on_read(struct standby *standby, uint64_t now_ms)
{
    standby->serves_until_ms = now_ms + STANDBY_SERVING_MS;
    standby->is_on[STANDBY_APPENDS] = false;
    standby->is_on[STANDBY_HEARTBEATS] = false;
}

/* -- choosing the peers on standby -- */

/* In a tie, the peer that is not on standby keeps its place. */
static bool is_ahead(const struct standby *a, const struct standby *b, enum standby_lane lane)
{
    if (a->term != b->term) {
        return a->term > b->term;
    }
    if (a->acknowledged[lane] != b->acknowledged[lane]) {
        return a->acknowledged[lane] > b->acknowledged[lane];
    }
    return !a->is_on[lane] && b->is_on[lane];
}

static bool is_voter(const struct node_context *context, raft_node_id id)
{
    const struct member *member = membership_by_id(&context->membership, id);

    return member != NULL && member->is_voter;
}

/* Whether the voters ahead of the peer are a majority. The leader counts as ahead unless its disk lags. */
static bool is_spare(const struct peer *peer, enum standby_lane lane,
                     const struct node_peers *peers, const struct node_context *context)
{
    uint32_t voters_count = is_voter(context, context->id);
    const bool is_slower =
        lane == STANDBY_APPENDS && context->view.durable_index < peer->standby.acknowledged[lane];
    uint32_t ahead_count = is_slower ? 0 : voters_count;

    for (uint32_t i = 0; i < peers->count; i++) {
        if (is_voter(context, peers->items[i].id)) {
            voters_count++;
            ahead_count += is_ahead(&peers->items[i].standby, &peer->standby, lane);
        }
    }
    return ahead_count > voters_count / 2;
}

void standby_choose(struct node_peers *peers, const struct node_context *context)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        struct peer *peer = &peers->items[i];
        const bool is_eligible =
            !context->membership.is_joint && context->now_ms >= peer->standby.serves_until_ms;
        for (enum standby_lane lane = 0; lane < STANDBY_LANES; lane++) {
            peer->standby.is_on[lane] = is_eligible && is_spare(peer, lane, peers, context);
        }
    }
}

/* -- rate limit -- */

static uint64_t due_ms(const struct standby *standby, enum standby_lane lane)
{
    return standby->is_on[lane] ? standby->due_ms[lane] : 0;
}

/* A token bucket: unused pauses accumulate up to a burst. A message that passed early incurs no debt. */
static uint64_t next_due_ms(uint64_t was_due_ms, uint64_t now_ms)
{
    const uint64_t saved_ms = rk_min_u64(now_ms, (uint64_t)(STANDBY_BURST - 1) * STANDBY_PAUSE_MS);

    return rk_max_u64(rk_min_u64(was_due_ms, now_ms), now_ms - saved_ms) + STANDBY_PAUSE_MS;
}

bool standby_may_send(struct standby *standby, enum standby_lane lane, uint64_t now_ms)
{
    standby->holds[lane] = now_ms < due_ms(standby, lane);
    if (!standby->holds[lane]) {
        standby->due_ms[lane] = next_due_ms(standby->due_ms[lane], now_ms);
    }
    return !standby->holds[lane];
}

bool standby_release(struct standby *standby, enum standby_lane lane, uint64_t now_ms)
{
    if (!standby->holds[lane] || now_ms < due_ms(standby, lane)) {
        return false;
    }
    standby->holds[lane] = false;
    return true;
}

uint64_t standby_deadline_ms(const struct node_peers *peers)
{
    uint64_t deadline_ms = UINT64_MAX;

    for (uint32_t i = 0; i < peers->count; i++) {
        const struct standby *standby = &peers->items[i].standby;
        for (enum standby_lane lane = 0; lane < STANDBY_LANES; lane++) {
            if (standby->holds[lane]) {
                deadline_ms = rk_min_u64(deadline_ms, due_ms(standby, lane));
            }
        }
    }
    return deadline_ms;
}
