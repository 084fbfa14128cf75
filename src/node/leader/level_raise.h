/* level_raise.h -- raises the cluster's feature level (base/feature_levels.h).
 *
 * The leader raises it to RK_FEATURE_LEVEL_MIN at once, because the majority that elected it supports that level
 * (peer/peer_level.h). It raises it to RK_FEATURE_LEVEL_MAX when all members, including learners, are reachable and support that.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_LEVEL_RAISE_H
#define RK_NODE_LEADER_LEVEL_RAISE_H

#include "node/propose/proposals.h"

struct level_raise {
    struct proposals *proposals; /* borrowed */
    struct raft_entry_id proposed;
};

void level_raise_turn(struct level_raise *raise);

#endif
