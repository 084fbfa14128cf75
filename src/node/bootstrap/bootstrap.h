/* bootstrap.h -- how a node becomes a member, and finds out that it no longer is one.
 *
 * A new node either bootstraps a cluster with others (forming.h) or joins an existing one (join.h). Its
 * messages are ignored until the leader has recorded its incarnation in the configuration. A node whose
 * incarnation differs from the recorded one has lost its data directory, and must be replaced.
 *
 * A joining node learns its ID from a member, in the handshake on /raft/identity (handshake.h).
 *
 * Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_BOOTSTRAP_H
#define RK_NODE_BOOTSTRAP_BOOTSTRAP_H

#include "node/bootstrap/forming.h"
#include "node/common/context.h"
#include "node/common/identity.h"
#include "node/consensus/consensus.h"
#include "node/peer/peers.h"
#include "node/peer/transport.h"
#include "node/propose/proposals.h"

struct bootstrap {
    struct node_context *context; /* borrowed, like the next five */
    struct node_identity *identity;
    struct node_peers *peers;
    struct transport *transport;
    struct consensus *consensus;
    struct proposals *proposals;

    uint64_t formation;             /* the fingerprint of initial-cluster */
    struct raft_restored *restored; /* persistent state at startup; NULL if already a member */
    uint64_t due_ms;                /* time of the next round of handshakes */
    uint64_t first_round_ms;
    struct forming_round round;
    const char *marker_path; /* borrowed; the file that keeps knows_cluster, or NULL */

    /* Written by copy_check.h. */
    uint64_t copy_check_due_ms; /* time of the next round of checks */
    struct occupant own_address;
    bool is_former_address_taken; /* this node has moved, but another process answers as it there */
    bool is_copy_for_peers;       /* the result when peers last reported */
};

void bootstrap_open(struct bootstrap *bootstrap, struct proposals *proposals,
                    const char *marker_path);
void bootstrap_close(struct bootstrap *bootstrap);

/* Derives the node's ID and membership state from its log. Errors: RK_CONFLICT, the data directory belongs
 * to another node or cluster; *reason (static text) has the details. */
RK_MUST_USE enum rk_status bootstrap_start(struct bootstrap *bootstrap, const char **reason);

/* Copies `restored`, from which the core is restarted if the node is assigned another ID. */
void bootstrap_keep(struct bootstrap *bootstrap, const struct raft_restored *restored);

/* Enters STANDING_REFUSED, because the cluster knows `self` at another peer address. */
void bootstrap_refuse_moved(struct bootstrap *bootstrap, const struct member *self);

/* If this node has no log yet and the sender belongs to a cluster, records durably that the cluster exists. `is_reported`: the
 * sender is a node that this one is configured to contact, and has heard of the cluster. */
void bootstrap_note_cluster(struct bootstrap *bootstrap, const struct wire_envelope *sender,
                            bool is_reported);

/* Call this for every request on the peer port. Even one that is refused shows that a cluster expects a member here. */
void bootstrap_note_request(struct bootstrap *bootstrap, struct rk_bytes body);

/* Starts the next round of handshakes without waiting for the responses to the current one. */
static inline void bootstrap_end_round(struct bootstrap *bootstrap)
{
    bootstrap->round.pending = 0;
    bootstrap->due_ms = bootstrap->context->now_ms;
}

/* Whether the log has lost entries, for example to corruption. */
static inline bool bootstrap_lacks_entries(const struct bootstrap *bootstrap)
{
    return bootstrap->consensus->recover_to.index > 0;
}

#endif
