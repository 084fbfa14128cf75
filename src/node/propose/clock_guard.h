/* clock_guard.h -- keeps a wrong clock from destroying data through a client's write.
 *
 * Some commands carry a time from the member that received the request. A new token expires at that time plus its TTL.
 * Two commands of older feature levels delete what has expired by then: ACL_SET replaces an expired token if the table
 * is full, and VERSIONS_CONFIG starts a sweep of the key history.
 *
 * Thread: the node thread. Only the leader may call these functions. */
#ifndef RK_NODE_PROPOSE_CLOCK_GUARD_H
#define RK_NODE_PROPOSE_CLOCK_GUARD_H

#include "node/peer/peers.h"

/* Returns the Unix time on which a majority of the voters agree, with or without the leader. 0: there is none. */
uint64_t clock_guard_majority_ms(const struct node_context *context,
                                 const struct node_peers *peers);

/* Returns why the valid `command` must be rejected, or NULL. `batch_count` is the number of admitted commands that are
 * not in the log yet. */
const char *clock_guard_refusal(const struct node_context *context, const struct node_peers *peers,
                                uint32_t batch_count, struct rk_bytes command);

#endif
