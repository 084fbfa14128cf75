/* removed.c -- a member that was removed learns of it (pitfalls 85, 86).
 *
 * The leader sends a configuration that does not name a node to the members, not to that node; and
 * whoever is away while it is removed hears of nothing at all. So a member that no leader talks to
 * asks, and a leader's word counts that is not older than what this node's own configuration is from:
 * a leader has every committed entry, so its configuration is that one, or comes after it.
 *
 * A configuration that removes may still be taken back by another leader. So the node goes on asking,
 * and is a member again when it is told so. */
#include "node/bootstrap/removed.h"

#include "node/peer/contacts.h"

enum { SILENCE_TIMEOUTS = 3 }; /* election timeouts: longer than most elections */

static bool is_lost(const struct node_context *context)
{
    const uint64_t heard_ms = context->view.leader_contact_ms;
    const uint64_t since_ms = heard_ms > context->core_since_ms ? heard_ms : context->core_since_ms;

    return context->view.role != RAFT_LEADER &&
           context->now_ms - since_ms >=
               (uint64_t)SILENCE_TIMEOUTS * context->options->election_timeout_ms;
}

bool removed_asks(const struct node_context *context)
{
    return context->standing == STANDING_REMOVED ||
           (context->standing == STANDING_MEMBER && context->is_firm && is_lost(context));
}

/* A newcomer may have been taken away before the entry that names it came. */
static enum standing standing_again(const struct node_context *context,
                                    const struct membership *before)
{
    const bool was_named = membership_by_id(&context->membership, context->id) != NULL ||
                           membership_by_id(before, context->id) != NULL;

    return was_named ? STANDING_MEMBER : STANDING_CLAIMING;
}

enum standing removed_standing(const struct node_context *context, const struct membership *before,
                               const struct wire_identity *identity)
{
    const bool is_out = context->standing == STANDING_REMOVED;
    const struct cluster_id cluster = {.high = identity->envelope.cluster_high,
                                       .low = identity->envelope.cluster_low};
    const bool is_member = identity->asked_is_member && identity->asked_id == context->id;
    const bool is_by_leader =
        contacts_is_leader(identity) && identity->term >= context->view.last.term;

    if (!cluster_id_equal(cluster, context->membership.cluster) || is_member != is_out) {
        return context->standing;
    }
    if (is_member) {
        return standing_again(context, before);
    }
    return is_by_leader ? STANDING_REMOVED : context->standing;
}
