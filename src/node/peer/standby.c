/* standby.c -- see standby.h. */
#include "node/peer/standby.h"

#include "node/peer/peers.h"

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static void note_answered(struct standby *standby, enum standby_lane lane, uint64_t number)
{
    standby->answered[lane] = greater(standby->answered[lane], number);
}

void standby_heard(struct standby *standby, const struct raft_message *answer)
{
    if (answer->term != standby->term) {
        standby->term = answer->term;
        standby->answered[STANDBY_APPENDS] = 0;
        standby->answered[STANDBY_HEARTBEATS] = 0;
    }
    if (answer->type == RAFT_HEARTBEAT_RESPONSE) {
        note_answered(standby, STANDBY_HEARTBEATS, answer->heartbeat_response.round);
    } else if (answer->type == RAFT_APPEND_RESPONSE && answer->append_response.accepted) {
        note_answered(standby, STANDBY_APPENDS, answer->append_response.match);
    }
}

void standby_serves(struct standby *standby, uint64_t now_ms)
{
    standby->serves_until_ms = now_ms + STANDBY_SERVING_MS;
    standby->is_on[STANDBY_APPENDS] = false;
    standby->is_on[STANDBY_HEARTBEATS] = false;
}

/* -- who stands by -- */

/* Of equals, the one that was sent to at once stays so. */
static bool is_ahead(const struct standby *a, const struct standby *b, enum standby_lane lane)
{
    if (a->term != b->term) {
        return a->term > b->term;
    }
    if (a->answered[lane] != b->answered[lane]) {
        return a->answered[lane] > b->answered[lane];
    }
    return !a->is_on[lane] && b->is_on[lane];
}

static bool votes(const struct node_context *context, raft_node_id id)
{
    const struct member *member = membership_by_id(&context->membership, id);

    return member != NULL && member->is_voter;
}

/* Those ahead of the peer are a majority. This node is among them, unless its disk is the slower one. */
static bool is_spare(const struct peer *peer, enum standby_lane lane,
                     const struct node_peers *peers, const struct node_context *context)
{
    uint32_t voters_count = votes(context, context->id);
    const bool is_slower =
        lane == STANDBY_APPENDS && context->view.durable_index < peer->standby.answered[lane];
    uint32_t ahead_count = is_slower ? 0 : voters_count;

    for (uint32_t i = 0; i < peers->count; i++) {
        if (votes(context, peers->items[i].id)) {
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
        const bool may =
            !context->membership.is_joint && context->now_ms >= peer->standby.serves_until_ms;
        for (enum standby_lane lane = 0; lane < STANDBY_LANES; lane++) {
            peer->standby.is_on[lane] = may && is_spare(peer, lane, peers, context);
        }
    }
}

/* -- when it is sent to -- */

static uint64_t due_ms(const struct standby *standby, enum standby_lane lane)
{
    return standby->is_on[lane] ? standby->due_ms[lane] : 0;
}

/* Pauses that were not used are saved up, to a burst; what passed before its time is not owed. */
static uint64_t next_due_ms(uint64_t was_due_ms, uint64_t now_ms)
{
    const uint64_t saved_ms = sooner_ms(now_ms, (uint64_t)(STANDBY_BURST - 1) * STANDBY_PAUSE_MS);

    return greater(sooner_ms(was_due_ms, now_ms), now_ms - saved_ms) + STANDBY_PAUSE_MS;
}

bool standby_lets_pass(struct standby *standby, enum standby_lane lane, uint64_t now_ms)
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
                deadline_ms = sooner_ms(deadline_ms, due_ms(standby, lane));
            }
        }
    }
    return deadline_ms;
}
