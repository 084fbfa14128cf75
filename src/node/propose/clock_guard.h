/* clock_guard.h -- keeps a wrong clock from destroying data through a client's write.
 *
 * Some commands carry a time from the member that received the request. A new token expires at that time plus its TTL.
 * A change to the settings of a key history from before feature level 9 may delete the versions that have expired by then.
 *
 * Thread: the node thread. Only the leader may call these functions. */
#ifndef RK_NODE_PROPOSE_CLOCK_GUARD_H
#define RK_NODE_PROPOSE_CLOCK_GUARD_H

#include "node/peer/peers.h"

/* Returns the Unix time on which a majority of the voters agree, with or without the leader. 0: there is none. */
uint64_t clock_guard_majority_ms(const struct node_context *context,
                                 const struct node_peers *peers);

/* Returns why the valid `command` must be rejected, or NULL. */
const char *clock_guard_refusal(const struct node_context *context, const struct node_peers *peers,
                                struct rk_bytes command);

#endif
