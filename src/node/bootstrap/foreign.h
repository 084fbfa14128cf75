/* foreign.h -- members whose data directories are of another cluster. A single one has lost its own, or was
 * given a wrong one, and is nobody else's concern; where a majority is, it is this node's that is wrong:
 * somebody mixed up data directories. Pure. */
#ifndef RK_NODE_BOOTSTRAP_FOREIGN_H
#define RK_NODE_BOOTSTRAP_FOREIGN_H

#include "node/peer/peers.h"
#include "statemachine/membership.h"

/* Whether more than half of the voters have said, in this round of asking, that they are of another
 * cluster. */
bool foreign_are_most(struct node_peers *peers, const struct membership *membership);

#endif
