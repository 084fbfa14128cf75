#include "node/common/identity.h"

#include <string.h>

struct cluster_id identity_cluster(const struct node_identity *identity,
                                   const struct node_context *context)
{
    if (context->standing == STANDING_CLAIMING) {
        return identity->seen_cluster;
    }
    /* An uncommitted first entry may be replaced. Announcing its ID would make this node reject the
     * leader that has the replacement. */
    return context->is_firm ? context->membership.cluster : (struct cluster_id){0};
}

const struct member *identity_find_self(const struct membership *membership,
                                        const struct node_context *context)
{
    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        if (member->incarnation == context->incarnation &&
            strcmp(member->name, context->options->node_id) == 0) {
            return member;
        }
    }
    return NULL;
}

/* -- membership state -- */

void identity_set_state(const struct node_identity *identity, struct node_context *context,
                        enum standing standing, const char *event)
{
    context->standing = standing;
    context->is_status_stale = true;
    /* A node that is being added, replaced or moved is refused until the operator's command has run. */
    rk_log(standing == STANDING_REFUSED ? RK_LOG_WARN : RK_LOG_INFO, "identity", event,
           RK_TEXT("reason", standing == STANDING_REFUSED ? identity->refused_reason : ""), RK_END);
}

void identity_refuse(struct node_identity *identity, struct node_context *context,
                     const char *reason)
{
    if (context->standing == STANDING_REFUSED && strcmp(identity->refused_reason, reason) == 0) {
        return;
    }
    RK_ASSERT(strlen(reason) < sizeof(identity->refused_reason));
    memcpy(identity->refused_reason, reason, strlen(reason) + 1);
    identity_set_state(identity, context, STANDING_REFUSED, "refused");
}

void identity_follow_configuration(struct node_context *context)
{
    const bool is_recorded = identity_find_self(&context->membership, context) != NULL;
    const bool is_member = context->standing == STANDING_MEMBER;
    char text[CLUSTER_ID_TEXT_SIZE];

    if (is_recorded && !is_member) {
        cluster_id_format(context->membership.cluster, text);
        context->standing = STANDING_MEMBER;
        rk_log(RK_LOG_INFO, "identity", "member", RK_TEXT("cluster", text),
               RK_U64("id", context->id), RK_END);
    } else if (!is_recorded && is_member) {
        rk_log(RK_LOG_WARN, "identity", "not_in_configuration", RK_END);
    }
}

/* -- configurations -- */

void identity_add_configuration(struct node_identity *identity, struct node_context *context,
                                const struct membership *membership, raft_index index)
{
    identity->before = context->membership;
    identity->before_index = context->membership_index;
    context->membership = *membership;
    context->membership_index = index;
}

void identity_forget_previous(struct node_identity *identity)
{
    identity->before = (struct membership){0};
    identity->before_index = 0;
}

/* A leader appends a configuration only after the previous one has committed, so a correct leader
 * truncates at most one. */
bool identity_truncate(struct node_identity *identity, struct node_context *context,
                       raft_index from)
{
    if (context->membership_index < from || context->membership_index == 0) {
        return false;
    }
    if (identity->before_index >= from) {
        identity_forget_previous(identity);
    }
    context->membership = identity->before;
    context->membership_index = identity->before_index;
    if (context->membership.members_count == 0) {
        identity_set_state(identity, context, STANDING_FORMING, "first_configuration_truncated");
    } else if (identity_find_self(&context->membership, context) == NULL) {
        identity->seen_cluster = context->membership.cluster;
        identity_set_state(identity, context, STANDING_CLAIMING, "claim_truncated");
    }
    return true;
}

const struct membership *identity_applied_configuration(const struct node_identity *identity,
                                                        const struct node_context *context,
                                                        raft_index *ret_index)
{
    if (context->membership_index > 0 && context->membership_index <= context->last_applied) {
        *ret_index = context->membership_index;
        return &context->membership;
    }
    *ret_index = identity->before_index;
    return identity->before_index > 0 && identity->before_index <= context->last_applied
               ? &identity->before
               : NULL;
}
