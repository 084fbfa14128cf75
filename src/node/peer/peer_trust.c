#include "node/peer/peer_trust.h"

static struct cluster_id cluster_of(const struct wire_envelope *envelope)
{
    return (struct cluster_id){.high = envelope->cluster_high, .low = envelope->cluster_low};
}

static bool is_of_own_cluster(const struct node_context *context,
                              const struct wire_envelope *envelope)
{
    return cluster_id_equal(cluster_of(envelope), context->membership.cluster);
}

/* A member that has not got the first entry yet is of no cluster and tells the truth; and while the own
 * first entry is not committed, others may have made another. */
static const char *member_refusal(const struct node_context *context,
                                  const struct peer_trust *sender,
                                  const struct wire_envelope *envelope)
{
    const bool may_differ =
        sender->is_known && (!cluster_id_is_set(cluster_of(envelope)) || !context->is_firm);

    return is_of_own_cluster(context, envelope) || may_differ ? NULL
                                                              : "the sender is of another cluster";
}

static const char *cluster_refusal(const struct node_context *context,
                                   const struct peer_trust *sender,
                                   const struct wire_envelope *envelope)
{
    switch (context->standing) {
    case STANDING_MEMBER:
        return member_refusal(context, sender, envelope);
    case STANDING_FORMING:
        return sender->is_known ? NULL : "the sender was given another initial-cluster";
    case STANDING_CLAIMING:
        return cluster_id_equal(cluster_of(envelope), sender->expected)
                   ? NULL
                   : "the sender is of another cluster, or of none yet";
    case STANDING_ASKING:
    case STANDING_REFUSED:
    case STANDING_REMOVED:
        return "this node is not a member of the cluster (yet)";
    }
    return NULL;
}

/* Who is not in this node's configuration at all is heard: that may be an old one (pitfall 85). */
static const char *incarnation_refusal(const struct node_context *context,
                                       const struct peer_trust *sender,
                                       const struct wire_envelope *envelope, bool may_be_unwritten)
{
    if (!sender->is_known) {
        return NULL;
    }
    if (sender->incarnation != 0) {
        return sender->incarnation == envelope->from_incarnation
                   ? NULL
                   : "the sender has another incarnation than the configuration says: its data "
                     "directory was lost";
    }
    if (context->standing == STANDING_MEMBER && !may_be_unwritten) {
        return "the sender's incarnation is not written down yet";
    }
    if (context->standing == STANDING_FORMING && sender->heard_incarnation != 0 &&
        sender->heard_incarnation != envelope->from_incarnation) {
        return "the sender's incarnation changed while the cluster was being formed";
    }
    return NULL;
}

const char *peer_trust_refusal(const struct node_context *context, const struct peer_trust *sender,
                               const struct wire_envelope *envelope, bool may_be_unwritten)
{
    const char *reason = cluster_refusal(context, sender, envelope);

    if (reason != NULL) {
        return reason;
    }
    if (envelope->from == context->id) {
        return "the sender has this node's id";
    }
    if (envelope->to != 0 && envelope->to != context->id) {
        return "the message is for another node";
    }
    if (envelope->election_timeout_ms != context->options->election_timeout_ms) {
        return "election-timeout differs from the sender's: it must be the same on all nodes";
    }
    return incarnation_refusal(context, sender, envelope, may_be_unwritten);
}

/* A majority that knows its incarnation elected it, and its word is what would tell this node (pitfall 85).
 * That majority was one of this cluster if the cluster is certain, for this node or for the leader; and if
 * this node's own vote was among them. */
bool peer_trust_may_lead(const struct node_context *context, const struct wire_envelope *envelope,
                         raft_term term)
{
    const struct raft_hard_state *promised = &context->view.hard_state;
    const bool is_certain = context->is_firm || (cluster_id_is_set(context->membership.cluster) &&
                                                 is_of_own_cluster(context, envelope));

    return is_certain || (promised->term == term && promised->vote == envelope->from);
}

static bool is_behind(const struct node_context *context, struct raft_entry_id theirs)
{
    const struct raft_entry_id own = context->view.last;

    return theirs.term > own.term || (theirs.term == own.term && theirs.index > own.index);
}

/* Where the others that have the entry are gone for good, the only one left that could lead may be a member
 * that this node does not know to be written down. Then its log goes on where this one ends: a directory
 * that was made anew has nothing of the kind. In a term in which this node has promised something already,
 * that may have been to the directory which was there before. A pre-vote promises nothing, and its answer tells
 * the candidate the term that it has to pass. */
bool peer_trust_may_stand(const struct node_context *context, const struct raft_message *request)
{
    return is_behind(context, request->vote_request.last) &&
           (request->vote_request.pre_vote || request->term > context->view.hard_state.term);
}
