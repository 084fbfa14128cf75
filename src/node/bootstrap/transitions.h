/* transitions.h -- changes this node's membership state according to a handshake.
 * Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_TRANSITIONS_H
#define RK_NODE_BOOTSTRAP_TRANSITIONS_H

#include "node/bootstrap/bootstrap.h"

/* Acts on a peer's response. */
void transitions_follow(struct bootstrap *bootstrap, struct peer *peer,
                        const struct wire_identity *response);

/* The leader is reported to be at `address`. A node that is looking for it contacts that address too. */
void transitions_leader_seen(struct bootstrap *bootstrap, const char *address);

#endif
