/* clock_guard.h -- keeps a wrong clock from deleting data through a client's write.
 *
 * Two commands of older feature levels delete what has expired at a time that they carry, and that time comes from the
 * member that received the request. ACL_SET replaces an expired token if the table is full, and VERSIONS_CONFIG starts
 * a sweep of the key history.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_CLOCK_GUARD_H
#define RK_NODE_PROPOSE_CLOCK_GUARD_H

#include "node/peer/peers.h"

/* Returns false if the valid `command` may delete data by a time that a quorum does not confirm. `batch_count` is the
 * number of admitted commands that are not in the log yet. Only the leader may call it. */
bool clock_guard_admits(const struct node_context *context, const struct node_peers *peers,
                        uint32_t batch_count, struct rk_bytes command);

#endif
