/* formation.h -- the members of a new cluster and their IDs, before the first log entry records them.
 * Every node derives the same values from initial-cluster. Pure. */
#ifndef RK_NODE_PEER_FORMATION_H
#define RK_NODE_PEER_FORMATION_H

#include "options/options.h"
#include "raft/types.h"
#include "statemachine/membership.h"

/* The fingerprint of initial-cluster, independent of its order; 0 if this node joins an existing cluster. */
uint64_t formation_of(const struct options *options);

/* A member's ID during bootstrap. It is nonzero and fits in 53 bits. */
raft_node_id formation_id(uint64_t formation, const char *name);

/* The nodes of initial-cluster as voters with unknown incarnations. */
void formation_members(const struct options *options, struct membership *ret);
/* The same configuration in the form that the Raft core uses. */
void formation_config(const struct options *options, struct raft_config *ret);

#endif
