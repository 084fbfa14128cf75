#include "node/membership/disk_handover.h"

#include "base/log.h"
#include "node/peer/member_health.h"
#include "node/peer/peers.h"
#include "node/peer/transport.h"

enum {
    /* Members that share a file system notice one after another that it is full. */
    SETTLE_MS = 500,
    RETRY_TIMEOUTS = 2, /* the Raft core abandons a transfer after one sync_timeout_ms */
};

static bool may_have_room(const struct disk_handover *handover, const struct node_context *context,
                          const struct peer *peer)
{
    return peer != NULL && peer->disk == WIRE_DISK_HAS_ROOM &&
           peer->disk_reported_ms >= handover->full_since_ms + SETTLE_MS &&
           context->now_ms < peer->disk_reported_ms + context->options->election_timeout_ms;
}

/* The members take turns, so that one that cannot campaign does not block the others. */
static const struct member *next_target(struct disk_handover *handover,
                                        const struct node_context *context,
                                        const struct node_peers *peers)
{
    const uint32_t count = context->membership.members_count;
    struct member_facts facts;

    member_facts_make(context, peers, &facts);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t position = (handover->next_position + i) % count;
        const struct member *member = &context->membership.members[position];
        const struct member_fact *fact = &facts.members[position];
        if (member->is_voter && fact->may_vote && fact->is_there &&
            fact->match_index == facts.last_index &&
            may_have_room(handover, context, peers_find(peers, member->id))) {
            handover->next_position = position + 1;
            return member;
        }
    }
    return NULL;
}

void disk_handover_turn(struct disk_handover *handover, struct consensus *consensus)
{
    const struct node_context *context = consensus->context;

    if (!consensus->log->is_nearly_full || !context_is_leader(context)) {
        handover->full_since_ms = 0;
        return;
    }
    if (handover->full_since_ms == 0) {
        handover->full_since_ms = context->now_ms;
    }
    if (context->is_handing_over || context->now_ms < handover->retry_ms) {
        return;
    }
    const struct member *target = next_target(handover, context, consensus->transport->peers);
    if (target == NULL) {
        return;
    }
    const struct raft_event event = {.type = RAFT_EVENT_TRANSFER, .peer = target->id};
    const enum rk_status status = consensus_step(consensus, &event);
    handover->retry_ms = context->now_ms + RETRY_TIMEOUTS * context->view.sync_timeout_ms;
    if (status == RK_OK) {
        rk_log(RK_LOG_WARN, "disk", "leader_hands_over", RK_TEXT("peer", target->name), RK_END);
    }
}
