/* asking.h -- when a node asks the others who they are, and whom. A new one asks until it has its place, a member
 * while no leader talks to it, and a leader those that it misses. Pure. */
#ifndef RK_NODE_BOOTSTRAP_ASKING_H
#define RK_NODE_BOOTSTRAP_ASKING_H

#include "node/common/context.h"
#include "node/peer/peers.h"

enum {
    NODE_IDENTITY_MS = 200, /* between two rounds of asking who is there */
    NODE_LOST_MS = 1000,    /* the same, for a member that misses somebody */
};

/* Something has gone that was there: this member's leader, or a member that this leader had; or clients reach
 * this member elsewhere than the cluster knows. */
bool asking_is_lost(const struct node_context *context, const struct node_peers *peers);

/* This node has its place in a cluster whose id is certain, and a leader. */
bool asking_is_settled(const struct node_context *context);

/* Whether that one is asked in a round. */
bool asking_is_for(const struct node_context *context, const struct peer *peer);

/* When the round after this one is due, by what the node was when this one began; UINT64_MAX: once it is
 * lost. */
uint64_t asking_next_ms(uint64_t now_ms, bool is_settled, bool is_lost);

#endif
