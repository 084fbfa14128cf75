/* configurations.c -- see configurations.h. */
#include "node/common/configurations.h"

void configurations_add(struct node_identity *identity, struct node_context *context,
                        const struct membership *membership, raft_index index)
{
    identity->before = context->membership;
    identity->before_index = context->membership_index;
    context->membership = *membership;
    context->membership_index = index;
}

void configurations_forget(struct node_identity *identity)
{
    identity->before = (struct membership){0};
    identity->before_index = 0;
}

/* A leader appends a configuration only when the one before is committed, so at most the last
 * one is cut off; by one that does otherwise, all. */
bool configurations_cut(struct node_identity *identity, struct node_context *context,
                        raft_index from)
{
    if (context->membership_index < from || context->membership_index == 0) {
        return false;
    }
    if (identity->before_index >= from) {
        configurations_forget(identity);
    }
    context->membership = identity->before;
    context->membership_index = identity->before_index;
    return true;
}

const struct membership *configurations_applied(const struct node_identity *identity,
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
