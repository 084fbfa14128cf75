#include "node/peer/peer_trust.h"

#include "base/net/peer_refusal.h"

static struct cluster_id cluster_of(const struct wire_envelope *envelope)
{
    return (struct cluster_id){.high = envelope->cluster_high, .low = envelope->cluster_low};
}

static bool is_of_own_cluster(const struct node_context *context,
                              const struct wire_envelope *envelope)
{
    return cluster_id_equal(cluster_of(envelope), context->membership.cluster);
}

/* A member that has not received the first entry has no cluster ID. And until this node's first entry is
 * committed, another leader may have written a different one. */
static const char *member_refusal(const struct node_context *context,
                                  const struct peer_trust *sender,
                                  const struct wire_envelope *envelope)
{
    const bool may_differ =
        sender->is_known && (!cluster_id_is_set(cluster_of(envelope)) || !context->is_firm);

    return is_of_own_cluster(context, envelope) || may_differ
               ? NULL
               : "the sender belongs to " PEER_PHRASE_OTHER_CLUSTER;
}

static const char *cluster_refusal(const struct node_context *context,
                                   const struct peer_trust *sender,
                                   const struct wire_envelope *envelope)
{
    switch (context->standing) {
    case STANDING_MEMBER:
        return member_refusal(context, sender, envelope);
    case STANDING_FORMING:
        return sender->is_known ? NULL : "the sender has a different initial-cluster";
    case STANDING_CLAIMING:
        return cluster_id_equal(cluster_of(envelope), sender->expected)
                   ? NULL
                   : "the sender belongs to " PEER_PHRASE_OTHER_CLUSTER ", or to none yet";
    case STANDING_ASKING:
    case STANDING_REFUSED:
    case STANDING_REMOVED:
        return "this node is " PEER_PHRASE_NOT_MEMBER " of the cluster (yet)";
    }
    return NULL;
}

/* A sender outside the configuration is accepted, because the configuration may be outdated. */
static const char *incarnation_refusal(const struct node_context *context,
                                       const struct peer_trust *sender,
                                       const struct wire_envelope *envelope, bool may_be_unrecorded)
{
    if (!sender->is_known) {
        return NULL;
    }
    if (sender->incarnation != 0) {
        return sender->incarnation == envelope->from_incarnation
                   ? NULL
                   : "the sender's incarnation differs from the recorded one: its data "
                     "directory was lost";
    }
    if (context->standing == STANDING_MEMBER && !may_be_unrecorded) {
        return "the sender's incarnation is not written down yet";
    }
    if (context->standing == STANDING_FORMING && sender->reported_incarnation != 0 &&
        sender->reported_incarnation != envelope->from_incarnation) {
        return "the sender's incarnation changed during bootstrap";
    }
    return NULL;
}

const char *peer_trust_refusal(const struct node_context *context, const struct peer_trust *sender,
                               const struct wire_envelope *envelope, bool may_be_unrecorded)
{
    const char *reason = cluster_refusal(context, sender, envelope);

    if (reason != NULL) {
        return reason;
    }
    if (context->is_copy) {
        return "this process is a copy of the member";
    }
    if (envelope->from == context->id) {
        return "the sender has this node's ID";
    }
    if (envelope->to != 0 && envelope->to != context->id) {
        return "the message is for another node";
    }
    if (envelope->election_timeout_ms != context->options->election_timeout_ms) {
        return PEER_PHRASE_TIMEOUT_DIFFERS " from the sender's: it must be the same on all nodes";
    }
    return incarnation_refusal(context, sender, envelope, may_be_unrecorded);
}

/* The leader was elected by a majority that knows its incarnation, and only the leader can pass that on to
 * this node. That majority belongs to this cluster if this node or the leader has committed the cluster
 * ID, or if this node voted for the leader. */
bool peer_trust_may_lead(const struct node_context *context, const struct wire_envelope *envelope,
                         raft_term term)
{
    const struct raft_hard_state *hard_state = &context->view.hard_state;
    const bool is_certain = context->is_firm || (cluster_id_is_set(context->membership.cluster) &&
                                                 is_of_own_cluster(context, envelope));

    return is_certain || (hard_state->term == term && hard_state->vote == envelope->from);
}

static bool is_behind(const struct node_context *context, struct raft_entry_id theirs)
{
    const struct raft_entry_id own = context->view.last;

    return theirs.term > own.term || (theirs.term == own.term && theirs.index > own.index);
}

/* If the other nodes that have the entry are permanently lost, the only possible leader may be a member whose
 * incarnation this node has not seen recorded. Its log is then ahead of this node's log, which the log of a
 * recreated directory is not. The term must be new: in the current term, this node may have voted for the
 * previous directory. A pre-vote promises nothing, and its response tells the candidate which term to exceed. */
bool peer_trust_may_campaign(const struct node_context *context, const struct raft_message *request)
{
    return is_behind(context, request->vote_request.last) &&
           (request->vote_request.pre_vote || request->term > context->view.hard_state.term);
}
