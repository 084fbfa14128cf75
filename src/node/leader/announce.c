/* announce.c -- see announce.h. */
#include "node/leader/announce.h"

static uint32_t holders_count(const struct node_context *context, raft_index index,
                              const struct node *node)
{
    struct raft_peer_view progress;
    uint32_t count = 0;

    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        const raft_node_id id = context->membership.members[i].id;
        count += id != context->id && node_progress(node, id, &progress) == RK_OK &&
                 progress.match_index >= index;
    }
    return count;
}

/* A heartbeat tells a follower only of what it is known to have, so the slower one needs another. While more
 * is being written, the appends tell. */
bool announce_is_due(struct announcement_state *state, const struct node_context *context,
                     raft_index index, const struct node *node)
{
    if (index == 0 || !context_is_leader(context) ||
        context->view.last.index > context->last_applied) {
        return false;
    }
    const uint32_t told = state->index == index ? state->told : 0;
    *state =
        (struct announcement_state){.index = index, .told = holders_count(context, index, node)};
    return state->told > told;
}
