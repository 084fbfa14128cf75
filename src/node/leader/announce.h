/* announce.h -- decides when an extra round of Raft heartbeats should announce a committed registry change.
 *
 * Followers learn of a commit from the next append or heartbeat. In an idle cluster that can take a whole
 * heartbeat-interval, during which their HTTP and DNS responses would still name a removed instance.
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_ANNOUNCE_H
#define RK_NODE_LEADER_ANNOUNCE_H

#include "node/common/context.h"

/* Starts zeroed. */
struct announcement_state {
    raft_index index;        /* log index of the latest change */
    uint32_t notified_count; /* the followers that had this entry at the latest round */
};

/* Whether a round would notify another follower of the applied change at `index`, which is 0 if there is none. */
bool announce_is_due(struct announcement_state *state, const struct node_context *context,
                     raft_index index);

#endif
