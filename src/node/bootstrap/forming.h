/* forming.h -- the rules by which new nodes bootstrap a cluster. Pure.
 *
 * A node with a new data directory sends handshakes to the other nodes of initial-cluster, and listens for members that
 * the list does not name. If all of the listed nodes respond and are new too, it takes part in an ordinary election
 * among them. The winner picks the cluster ID and writes the first entry: the configuration, with
 * the incarnation of every node that it has heard from. That entry is replicated and committed like any other,
 * so two clusters cannot result.
 *
 * Members that have lost their directories look like new nodes. So a node that learns that its cluster exists
 * records that on disk (knows_cluster), and never again counts as new, campaigns with an empty log, or votes for
 * a node that does. With bootstrap-wait = majority, the nodes that are down are not waited for. */
#ifndef RK_NODE_BOOTSTRAP_FORMING_H
#define RK_NODE_BOOTSTRAP_FORMING_H

#include "network/wire.h"
#include "node/common/context.h"
#include "node/peer/peers.h"

enum { FORMING_GRACE_MS = 2000 }; /* how long to wait for nodes that start late */

/* One round of handshakes. */
struct forming_round {
    uint32_t number;   /* 0: none yet */
    uint32_t pending;  /* requests that have neither been answered nor failed */
    bool is_late;      /* it began after the grace period for nodes that start late */
    bool has_listened; /* forming_listen_ms() have passed since the first round began */
    uint32_t responses;
    uint32_t new_nodes; /* responses from nodes with a new data directory */
};

/* How long a new node waits for the members of an existing cluster to contact it. */
uint64_t forming_listen_ms(const struct options *options);

/* Whether the node may begin to bootstrap after `round`. `lacks_entries`: its log has lost entries. */
bool forming_may_begin(const struct forming_round *round, const struct node_context *context,
                       bool lacks_entries);

/* Counts the response of a peer that has the same initial-cluster and no cluster ID. Returns true if all nodes
 * have now responded, so that there is no need to wait for the round to end. */
bool forming_add_response(struct forming_round *round, const struct node_context *context,
                          struct peer *peer, const struct wire_identity *response);

/* A node that restarts with a term but no entry resumes bootstrapping. Returns true if `response` shows that
 * the term came from a cluster in which this node replaces a member, under another ID. `restored` is as for
 * join_may_change_id(). */
bool forming_must_abandon(const struct node_context *context, const struct raft_restored *restored,
                          const struct wire_identity *response);

#endif
