#include "node/common/context.h"

#include "base/feature_levels.h"
#include "statemachine/sm.h"

enum { LEADERLESS_TIMEOUTS = 3 }; /* election timeouts */

uint64_t context_leader_wait_ms(const struct node_context *context)
{
    return (uint64_t)CONTEXT_LEADER_WAIT_TIMEOUTS * context->options->election_timeout_ms;
}

bool context_is_leader(const struct node_context *context)
{
    return context->view.role == RAFT_LEADER && context->membership.members_count > 0;
}

bool context_has_leader(const struct node_context *context)
{
    return context->view.leader != 0 && context->view.leader != context->id;
}

bool context_leads_with_cluster_id(const struct node_context *context)
{
    return context_is_leader(context) && context->is_firm;
}

bool context_leads_in(const struct node_context *context, raft_term term)
{
    return context->view.role == RAFT_LEADER && term == context->view.hard_state.term;
}

bool context_is_leaderless(const struct node_context *context)
{
    const uint64_t heard_ms = context->view.leader_contact_ms;
    const uint64_t since_ms = heard_ms > context->core_since_ms ? heard_ms : context->core_since_ms;

    return context->view.role != RAFT_LEADER &&
           context->now_ms - since_ms >=
               (uint64_t)LEADERLESS_TIMEOUTS * context->options->election_timeout_ms;
}

bool context_is_excluded(const struct node_context *context)
{
    return context->standing == STANDING_REMOVED || context->is_copy;
}

bool context_may_campaign(const struct node_context *context)
{
    return !context->is_copy && !context->awaits_copy_check &&
           !(context->standing == STANDING_FORMING && context->knows_cluster);
}

bool context_is_joining(const struct node_context *context)
{
    return context->options->join[0] != '\0';
}

bool context_has_applied_earlier_terms(const struct node_context *context)
{
    return context->applied_term == context->view.hard_state.term;
}

bool context_is_below_serving_level(const struct node_context *context)
{
    return sm_feature_level(context->sm) < RK_FEATURE_LEVEL_MIN;
}

uint32_t context_serving_level(const struct node_context *context)
{
    return context_is_below_serving_level(context) ? RK_FEATURE_LEVEL_MIN
                                                   : sm_feature_level(context->sm);
}

bool context_is_in_flight(const struct node_context *context, struct raft_entry_id proposed)
{
    return proposed.index > context->last_applied && proposed.term == context->view.hard_state.term;
}

bool context_may_propose(const struct node_context *context, struct raft_entry_id before)
{
    return context_is_leader(context) && context->view.is_term_committed &&
           !context_is_below_serving_level(context) && !context->is_handing_over &&
           !context_is_in_flight(context, before);
}

void context_retry_later(struct node_context *context)
{
    context->retry_at_ms = context->now_ms + NODE_RETRY_MS;
}

bool context_may_retry(const struct node_context *context)
{
    return context->now_ms >= context->retry_at_ms;
}

uint64_t context_retry_deadline_ms(const struct node_context *context)
{
    return context_may_retry(context) ? UINT64_MAX : context->retry_at_ms;
}
