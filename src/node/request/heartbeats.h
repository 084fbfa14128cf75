/* heartbeats.h -- decides on the leader whether the heartbeat of an app's instance needs a log entry.
 *
 * A heartbeat stays out of the log only if it changes nothing and its sequence number follows the last one without a gap.
 * Every heartbeat between the last logged one and the last acknowledged one therefore equals the stored state, and a late
 * copy of it is harmless even to a later leader.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_HEARTBEATS_H
#define RK_NODE_REQUEST_HEARTBEATS_H

#include "node/leader/check_expiry.h"

/* Restarts the TTL unless the heartbeat is rejected. Returns true if it needs a log entry; otherwise *ret is its result.
 * A second call for the same heartbeat is harmless. */
bool heartbeat_renew(struct check_expiry *expiry, const struct sm_command_heartbeat *beat,
                     struct sm_result *ret);

/* Removes the request counts if the frame holds a heartbeat, because they are not replicated. */
void heartbeat_drop_traffic(struct rk_buf *frame);

#endif
