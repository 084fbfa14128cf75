/* feature.h -- nothing is written that a member cannot read (pitfall 141). Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_FEATURE_H
#define RK_NODE_PROPOSE_FEATURE_H

#include "node/common/context.h"
#include "node/propose/leader.h"

/* Zeroed: no level was raised, nothing refused. */
struct node_feature {
    struct raft_entry_id proposed; /* the entry that raises the cluster's level */
    bool is_raising;               /* it is being proposed */
    char reason[192];              /* why a write was refused with RK_BEHIND last */
};

/* On the leader of a cluster whose level is `cluster_level`: RK_OK, the command may be proposed;
 * RK_NOT_LEADER, not yet, ask again: the level is being raised, or a member has yet to be heard; RK_BEHIND, a
 * member cannot read it: feature->reason names it. */
RK_MUST_USE enum rk_status feature_gate(struct node_feature *feature,
                                        const struct node_context *context, uint32_t cluster_level,
                                        struct rk_bytes command, struct node *node);
/* Changes the command in `frame` to its fallback type, if it has one and cannot be written as it is: on the leader
 * because the level cannot be raised now, on a follower because the leader is too old. */
void feature_fall_back(const struct node_context *context, uint32_t cluster_level,
                       uint32_t leader_level, struct rk_buf *frame, struct node *node);
/* False: the leader cannot read the command, feature->reason says so. `leader_level`: up to which it reads;
 * 0: it has not said. */
bool feature_may_forward(struct node_feature *feature, const struct node_context *context,
                         uint32_t leader_level, struct rk_bytes command);
/* The level that the entry needs, if this node is not to read it; else 0. */
uint32_t feature_above(const struct node_context *context, const struct raft_entry *entry);

#endif
