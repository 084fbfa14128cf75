/* formation.h -- what the nodes of a new cluster agree on before there is an entry that says it: who the
 * members are, and by which ids. All of it follows from initial-cluster, which all of them are given.
 * Pure. */
#ifndef RK_NODE_PEER_FORMATION_H
#define RK_NODE_PEER_FORMATION_H

#include "options/options.h"
#include "raft/types.h"
#include "statemachine/membership.h"

/* The fingerprint of initial-cluster, in whatever order it was given; 0: this node joins a cluster that is
 * there, and forms none. */
uint64_t formation_of(const struct options *options);

/* A member's id before there is an entry that fixes it; not 0, and whole in 53 bits. */
raft_node_id formation_id(uint64_t formation, const char *name);

/* Those of initial-cluster, all voters, none seen yet. */
void formation_members(const struct options *options, struct membership *ret);
/* The same for the core. */
void formation_config(const struct options *options, struct raft_config *ret);

#endif
