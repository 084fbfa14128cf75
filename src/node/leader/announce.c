#include "node/leader/announce.h"

static uint32_t matching_followers_count(const struct node_context *context, raft_index index)
{
    struct raft_peer_view progress;
    uint32_t count = 0;

    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        const raft_node_id id = context->membership.members[i].id;
        count += id != context->id && raft_peer_view(context->raft, id, &progress) == RK_OK &&
                 progress.match_index >= index;
    }
    return count;
}

/* A heartbeat commits only entries that the follower is known to have, so a slower follower needs a round of
 * its own. While further entries are in flight, their appends carry the commit index. */
bool announce_is_due(struct announcement_state *state, const struct node_context *context,
                     raft_index index)
{
    if (index == 0 || !context_is_leader(context) ||
        context->view.last.index > context->last_applied) {
        return false;
    }
    const uint32_t before = state->index == index ? state->notified_count : 0;
    *state = (struct announcement_state){
        .index = index, .notified_count = matching_followers_count(context, index)};
    return state->notified_count > before;
}
