/* claim.c -- see claim.h. */
#include "node/bootstrap/claim.h"

#include <stddef.h>

#include "node/bootstrap/moved.h"

static bool is_own_cluster(const struct node_context *context, const struct wire_identity *word)
{
    const struct cluster_id cluster = {.high = word->envelope.cluster_high,
                                       .low = word->envelope.cluster_low};

    return cluster_id_equal(cluster, context->membership.cluster);
}

/* The cluster knows the name with another data directory. */
static bool is_another_directory(const struct node_context *context,
                                 const struct wire_identity *word)
{
    return word->asked_incarnation != 0 && word->asked_incarnation != context->incarnation;
}

/* Why the cluster has no place for this node that it could come to by itself; NULL: it may have. */
static const char *refusal(const struct node_context *context, const struct wire_identity *word)
{
    if (word->cluster_level > context->options->feature_level_max) {
        return "this version is too old for the cluster: it cannot read the cluster's "
               "feature level";
    }
    if (!word->asked_is_member) {
        return context_is_joining(context)
                   ? NULL
                   : "a cluster exists at these addresses and does not know this node's "
                     "name: use a member change to add it";
    }
    return is_another_directory(context, word)
               ? "the cluster knows this name with another data directory, which is "
                 "lost: replace the member, or bring the directory back"
               : NULL;
}

static bool waits_for_address(const struct node_context *context, const struct wire_identity *word)
{
    const struct member *self = membership_by_name(&context->membership, context->options->node_id);

    return moved_waits(context, self) && !(is_own_cluster(context, word) && word->asked_is_there);
}

/* Also with a first entry of its own that never was committed: theirs takes its place. */
static bool begins(const struct node_context *context, const struct wire_identity *word)
{
    return context->standing == STANDING_ASKING || context->standing == STANDING_REFUSED ||
           (context->standing == STANDING_MEMBER && word->asked_incarnation == 0);
}

struct claim claim_judge(const struct node_context *context, const struct wire_identity *word)
{
    const bool is_known = word->asked_is_member && !is_another_directory(context, word);

    if (context->standing == STANDING_MEMBER && is_own_cluster(context, word)) {
        return (struct claim){.verdict = CLAIM_SETTLED};
    }
    if (context->standing == STANDING_CLAIMING && !is_known) {
        return (struct claim){.verdict = CLAIM_WITHDRAWN};
    }
    const char *reason = refusal(context, word);
    if (reason != NULL) {
        return (struct claim){.verdict = CLAIM_REFUSED, .reason = reason};
    }
    if (!word->asked_is_member) {
        return (struct claim){.verdict = CLAIM_UNKNOWN};
    }
    if (waits_for_address(context, word)) {
        return (struct claim){.verdict = CLAIM_MOVED};
    }
    return (struct claim){.verdict = begins(context, word) ? CLAIM_BEGINS : CLAIM_GOES_ON};
}

bool claim_is_bound(const struct node_context *context, const struct raft_restored *kept)
{
    const struct raft_view *view = &context->view;
    const enum standing standing = context->standing;
    const bool has_no_place = standing == STANDING_ASKING || standing == STANDING_REFUSED ||
                              standing == STANDING_CLAIMING;

    return !has_no_place || kept == NULL || kept->last.index != view->last.index ||
           kept->hard_state.term != view->hard_state.term ||
           kept->hard_state.vote != view->hard_state.vote;
}
