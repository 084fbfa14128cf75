/* announce.h -- followers are told at once that a change of the registry is committed.
 *
 * They learn of a commit with the next append or heartbeat. In a quiet cluster that is up to a
 * heartbeat-interval later, and so long would their readers and their DNS send callers to an instance that
 * has gone. Thread: the node thread. */
#ifndef RK_NODE_LEADER_ANNOUNCE_H
#define RK_NODE_LEADER_ANNOUNCE_H

#include "node/common/context.h"
#include "node/propose/leader.h"

/* Zeroed: nothing was told. */
struct announcement_state {
    raft_index index; /* of the change */
    uint32_t told;    /* members that had it at the last heartbeat for it */
};

/* Whether a round of heartbeats would tell somebody of the applied change at `index` (0: there is none). */
bool announce_is_due(struct announcement_state *state, const struct node_context *context,
                     raft_index index, const struct node *node);

#endif
