/* forming.h -- the rules by which new nodes form a cluster.
 *
 * A node with a new directory asks the others of initial-cluster who they are. If all that answer are as new
 * as itself, and they are a majority with it, it takes part in forming: an ordinary election over the members
 * of initial-cluster, whose winner draws the cluster id and writes the first entry, the configuration, with
 * the incarnation of every node it has heard from. Because that entry is replicated and committed like any
 * other, two clusters cannot come out of it. Pure. */
#ifndef RK_NODE_BOOTSTRAP_FORMING_H
#define RK_NODE_BOOTSTRAP_FORMING_H

#include "network/wire.h"
#include "node/common/context.h"
#include "node/peer/peers.h"

/* One round of asking who is there. */
struct forming_round {
    uint32_t number;  /* 0: none yet */
    uint32_t answers; /* that came */
    uint32_t fresh;   /* of them from nodes that are as new as this one */
};

/* The members that start later have had their time. */
bool forming_is_late(const struct forming_round *round);

/* Whether the node may take part in forming after that round; `lacks_entries`: its log once held more. */
bool forming_may_begin(const struct forming_round *round, const struct node_context *context,
                       bool lacks_entries);

/* A peer with the same initial-cluster, of no cluster, says who it is. True: with it all are there, and nobody
 * else is waited for. */
bool forming_heard(struct forming_round *round, const struct node_context *context,
                   struct peer *peer, const struct wire_identity *word);

/* Whether a node that has taken up forming again, after it stopped with a term and no entry, learns by that
 * word that the term is of a cluster that has it under another id, in somebody's place. `kept` as in
 * claim_is_bound(). */
bool forming_is_over(const struct node_context *context, const struct raft_restored *kept,
                     const struct wire_identity *word);

/* What the winner writes as the first entry. */
void forming_configuration(const struct node_context *context, struct node_peers *peers,
                           struct cluster_id cluster, struct membership *ret);

#endif
