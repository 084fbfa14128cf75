/* join.h -- the rules for joining a cluster, changing address and being removed. The functions only decide;
 * bootstrap.h and transitions.h act on the results. Pure.
 *
 * In all of them, `previous` is the configuration before the latest, and `response` is a peer's handshake. */
#ifndef RK_NODE_BOOTSTRAP_JOIN_H
#define RK_NODE_BOOTSTRAP_JOIN_H

#include "network/wire.h"
#include "node/common/context.h"
#include "node/peer/peers.h"

static inline struct cluster_id join_cluster_of(const struct wire_identity *response)
{
    return (struct cluster_id){.high = response->envelope.cluster_high,
                               .low = response->envelope.cluster_low};
}

/* Part of the message of every node that stops although it has data. */
#define JOIN_KEEP_DIRECTORY                                                                      \
    "This directory may hold the only copy of the cluster's data, so do not delete it. Correct " \
    "the "                                                                                       \
    "settings, or copy the directory and follow docs/operations/disaster-recovery.md"

/* -- startup -- */

struct join_start {
    const char *error; /* static text: how the data directory contradicts the settings; or NULL */
    raft_node_id id;
    enum standing standing;
    const struct member *moved; /* with STANDING_REFUSED: this node, at its old peer address */
};

/* Derives the node's ID and membership state from its log. `lacks_entries`: the log has lost entries. */
struct join_start join_at_start(const struct node_context *context,
                                const struct membership *previous, bool lacks_entries);

/* -- joining -- */

enum join_action {
    JOIN_IGNORE,       /* this node is a member already; the peer's log may be behind */
    JOIN_WITHDRAWN,    /* this node was joining, and may have been removed meanwhile */
    JOIN_REFUSE,       /* an operator must act */
    JOIN_WAIT_FOR_ADD, /* this node has not been added yet */
    JOIN_WAIT_MOVED,   /* the cluster does not know this node's new peer address yet */
    JOIN_BEGIN,        /* take the assigned ID, and have the leader record the incarnation */
    JOIN_CONTINUE,     /* take the assigned ID; the membership state stays */
};

struct join_decision {
    enum join_action action;
    const char *reason; /* for JOIN_REFUSE: static text */
};

/* Decides what this node does about a response from a member of a cluster. */
struct join_decision join_decide(const struct node_context *context,
                                 const struct wire_identity *response);

/* Whether the node may take another ID. It may not if it could have accepted an entry or voted under its
 * current one. `restored` is its persistent state at startup, or NULL if it was a member then. */
bool join_may_change_id(const struct node_context *context, const struct raft_restored *restored);

/* Whether a majority of the voters has reported another cluster ID in this round of handshakes. A single
 * such voter has a wrong data directory; if a majority does, this node's directory is the wrong one. */
bool join_is_in_wrong_cluster(const struct node_peers *peers, const struct membership *membership);

/* -- address changes -- */

/* Whether this node's log has it at another peer address than the one that it advertises. */
bool join_has_moved(const struct node_context *context);

/* The peer address that the cluster has recorded for this member. */
const char *join_own_address(const struct node_context *context);

/* Whether the configuration has an outdated client address for this member. The leader learns the new one
 * from a handshake. */
bool join_client_address_changed(const struct node_context *context);

/* -- removal -- */

/* Whether this node was removed, or is a member that has not heard from a leader for so long that it may
 * have been. */
bool join_suspects_removal(const struct node_context *context);

/* The membership state after `response`: STANDING_REMOVED, the state before a removal, or the current one. */
enum standing join_check_removal(const struct node_context *context,
                                 const struct membership *previous,
                                 const struct wire_identity *response);

#endif
