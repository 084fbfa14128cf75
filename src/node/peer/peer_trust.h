/* peer_trust.h -- decides whether a message from another node is accepted.
 *
 * Messages from another cluster are rejected. So are those from a member whose data directory was lost and
 * recreated, because it has forgotten its votes and acknowledgments. The configuration records each member's
 * incarnation, but this node's log may end before the entry that records it.
 * Pure. Thread: the node thread. */
#ifndef RK_NODE_PEER_PEER_TRUST_H
#define RK_NODE_PEER_PEER_TRUST_H

#include "network/wire.h"
#include "node/common/context.h"
#include "raft/message.h"

struct peer_trust {
    bool is_known;                 /* the sender is in the table of peers */
    uint64_t incarnation;          /* from the configuration; 0: not recorded */
    uint64_t reported_incarnation; /* reported by the sender during bootstrap; 0: none */
    struct cluster_id expected;    /* the cluster that this node is joining */
};

/* Returns the reason to reject the message, or NULL. `may_be_unrecorded` is the result of one of the two
 * functions below. */
const char *peer_trust_refusal(const struct node_context *context, const struct peer_trust *sender,
                               const struct wire_envelope *envelope, bool may_be_unrecorded);

/* Whether a leader of `term` is accepted although this node's log does not record its incarnation. */
bool peer_trust_may_lead(const struct node_context *context, const struct wire_envelope *envelope,
                         raft_term term);
/* Whether a candidate is accepted although this node's log does not record its incarnation. */
bool peer_trust_may_campaign(const struct node_context *context,
                             const struct raft_message *request);

#endif
