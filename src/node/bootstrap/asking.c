/* asking.c -- see asking.h. */
#include "node/bootstrap/asking.h"

#include "node/bootstrap/moved.h"
#include "node/bootstrap/removed.h"

/* It is not written down, or takes nothing from its leader: it may know of an address only where nobody
 * knows the leader any more. */
static bool is_missed(const struct peer *peer)
{
    return peer->incarnation == 0 || peer->refusals_reported != 0;
}

static bool misses_a_member(const struct node_context *context, const struct node_peers *peers)
{
    for (uint32_t i = 0; context_leads_firmly(context) && i < peers->count; i++) {
        if (is_missed(&peers->items[i])) {
            return true;
        }
    }
    return false;
}

bool asking_is_lost(const struct node_context *context, const struct node_peers *peers)
{
    return removed_asks(context) || misses_a_member(context, peers) || moved_asks(context);
}

bool asking_is_settled(const struct node_context *context)
{
    return context->standing == STANDING_MEMBER && context->is_firm && !removed_asks(context);
}

bool asking_is_for(const struct node_context *context, const struct peer *peer)
{
    return !context_leads_firmly(context) || is_missed(peer);
}

uint64_t asking_next_ms(uint64_t now_ms, bool is_settled, bool is_lost)
{
    if (is_lost) {
        return now_ms + NODE_LOST_MS;
    }
    return is_settled ? UINT64_MAX : now_ms + NODE_IDENTITY_MS;
}
