/* peer_trust.h -- whether another node's word is taken, by what this node knows of it.
 *
 * Nothing counts that comes from another cluster, or from a directory that took the place of a lost one: it
 * has forgotten what it promised. Which directory a member has stands in the configuration, and this node's
 * log may end before the entry that says so.
 * Pure: no clock, no I/O. Thread: the node's. */
#ifndef RK_NODE_PEER_PEER_TRUST_H
#define RK_NODE_PEER_PEER_TRUST_H

#include <stdbool.h>

#include "network/wire.h"
#include "node/common/context.h"
#include "raft/message.h"

struct peer_trust {
    bool is_known;              /* this node speaks to it */
    uint64_t incarnation;       /* as the configuration says; 0: not written down */
    uint64_t heard_incarnation; /* while forming: what it said of itself; 0: nothing yet */
    struct cluster_id expected; /* the cluster that this node claims a place in */
};

/* NULL: it may be listened to; else why not. `may_be_unwritten`: one of the two below. */
const char *peer_trust_refusal(const struct node_context *context, const struct peer_trust *sender,
                               const struct wire_envelope *envelope, bool may_be_unwritten);

/* What a leader of `term` says is taken although this node's log does not have its incarnation. */
bool peer_trust_may_lead(const struct node_context *context, const struct wire_envelope *envelope,
                         raft_term term);
/* The same for a candidate that asks for a vote. */
bool peer_trust_may_stand(const struct node_context *context, const struct raft_message *request);

#endif
