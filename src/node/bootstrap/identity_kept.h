/* identity_kept.h -- what a node keeps while its place in a cluster, or the cluster itself, is not certain.
 * Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_IDENTITY_KEPT_H
#define RK_NODE_BOOTSTRAP_IDENTITY_KEPT_H

#include "node/bootstrap/identity.h"
#include "node/common/context.h"

/* A node whose id is not certain may be told another one: then the core is made anew of this, which is copied.
 * Once. */
void identity_keep(struct node_identity *identity, const struct raft_restored *restored);
void identity_close(struct node_identity *identity);

/* The cluster that this node says it is of; none, while that may change. */
struct cluster_id identity_cluster(const struct node_identity *identity,
                                   const struct node_context *context);

#endif
