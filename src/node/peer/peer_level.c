#include "node/peer/peer_level.h"

#include <stdio.h>

#include "base/feature_levels.h"
#include "base/log.h"
#include "base/min.h"
#include "statemachine/sm.h"

void peer_level_note(struct node_context *context, struct peer *peer,
                     const struct wire_envelope *envelope)
{
    /* In a peer, 0 means that it has not been heard. */
    const uint32_t level = (uint32_t)rk_max_u64(envelope->feature_level, 1);
    char reason[NODE_FAILURE_SIZE];

    if (peer->feature_level == level) {
        return;
    }
    peer->feature_level = level;
    context->is_status_stale = true;
    if (peer_level_is_too_low(context, peer)) {
        peer_level_explain(context, peer, reason, sizeof(reason));
        rk_log(RK_LOG_WARN, "feature", "member_too_old", RK_TEXT("member", peer->name),
               RK_TEXT("reason", reason), RK_END);
    }
}

const char *peer_level_refusal(const struct node_context *context,
                               const struct wire_envelope *envelope)
{
    return envelope->feature_level < context_serving_level(context)
               ? "the sender is too old for the cluster's feature level: upgrade it, or remove its "
                 "feature-level-max"
               : NULL;
}

bool peer_level_is_too_low(const struct node_context *context, const struct peer *peer)
{
    return peer->feature_level != 0 && peer->feature_level < context_serving_level(context);
}

void peer_level_explain(const struct node_context *context, const struct peer *peer, char *text,
                        size_t size)
{
    (void)snprintf(text, size,
                   "it is too old: feature level %u is needed, and it supports %u. Upgrade it, or "
                   "remove its feature-level-max",
                   context_serving_level(context), peer->feature_level);
}
