#include "node/leader/level_raise.h"

#include "base/feature_levels.h"
#include "base/log.h"
#include "node/peer/member_health.h"
#include "statemachine/sm.h"

/* A member that is down may come back with the previous release, whatever it reported before. */
static bool supports_highest_level(const struct proposals *proposals, raft_node_id id)
{
    const struct node_context *context = proposals->context;
    const struct peer *peer = peers_find(proposals->peers, id);

    return id == context->id || (peer != NULL && member_is_reachable(context, id) &&
                                 peer->feature_level >= RK_FEATURE_LEVEL_MAX);
}

static uint32_t target_level(const struct proposals *proposals)
{
    const struct node_context *context = proposals->context;

    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        if (!supports_highest_level(proposals, context->membership.members[i].id)) {
            return RK_FEATURE_LEVEL_MIN;
        }
    }
    return context->options->feature_level_max;
}

void level_raise_turn(struct level_raise *raise)
{
    const struct node_context *context = raise->proposals->context;
    const uint32_t current = sm_feature_level(context->sm);

    /* After a restart, entries that are not applied yet may have raised the level. */
    if (current >= context->options->feature_level_max || !context_is_leader(context) ||
        !context_has_applied_earlier_terms(context) ||
        context_is_in_flight(context, raise->proposed)) {
        return;
    }
    const struct sm_command command = {.type = SM_COMMAND_FEATURE_LEVEL,
                                       .feature_level.level = target_level(raise->proposals)};
    if (command.feature_level.level <= current) {
        return;
    }
    raise->proposed = proposals_add_own(raise->proposals, &command);
    if (raise->proposed.index != 0) {
        rk_log(RK_LOG_INFO, "feature", "level_raised", RK_U64("level", command.feature_level.level),
               RK_U64("index", raise->proposed.index), RK_END);
    }
}
