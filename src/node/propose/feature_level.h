/* feature_level.h -- keeps commands out of the log that a member cannot read.
 *
 * Every message states the highest feature level that its sender can read. The first write that needs more
 * than the cluster's level makes the leader raise it, provided that all members, including learners, are
 * reachable and can read the new level. Until then the cluster can be downgraded. A new cluster goes
 * straight to the highest level that all members support.
 *
 * Levels 8 and 9 also change the rules of key history. Instead of level 7, the leader therefore chooses
 * the highest level up to 12 that all members support, and it raises the cluster to that level when an operator
 * configures key history. Level 10 changes the rules of rollouts, so a change of an app raises the cluster to it if
 * all members support it, and otherwise proceeds at level 9.
 *
 * Only the applied level counts. An entry that raises it can be lost before it commits, but then so is
 * every later entry that depends on it.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_FEATURE_LEVEL_H
#define RK_NODE_PROPOSE_FEATURE_LEVEL_H

#include "node/common/context.h"
#include "node/peer/peers.h"

struct node_feature {
    struct raft_entry_id proposed; /* the latest entry that raises the cluster's level */
    char reason[192];              /* the error text of the latest RK_BEHIND */
};

enum feature_support { FEATURE_SUPPORTED, FEATURE_UNSUPPORTED, FEATURE_UNCONFIRMED };

/* Whether all members can read `level`. A member that does not respond leaves this unconfirmed. */
enum feature_support feature_support(const struct node_context *context,
                                     const struct node_peers *peers, uint32_t level);

/* Decides on the leader whether `command` may be proposed. If the caller should first propose a higher
 * level, sets *ret_raise to it. Errors: RK_NOT_LEADER (retry: the level is being raised, or a member has
 * not responded yet), RK_BEHIND (a member cannot read the command). */
RK_MUST_USE enum rk_status feature_admit(struct node_feature *feature,
                                         const struct node_context *context,
                                         const struct node_peers *peers, struct rk_bytes command,
                                         uint32_t *ret_raise);

/* Changes the command in `frame` to its fallback type, if it has one and cannot be written as it is: on
 * the leader because the level cannot be raised now, on a follower because the leader is too old. Also removes
 * an SM_COMMAND_ANNOTATED wrapper that the cluster's level does not permit. */
void feature_fall_back(const struct node_context *context, const struct node_peers *peers,
                       struct rk_buf *frame);

/* Returns false, and sets feature->reason, if the leader is known to be unable to read `command`. */
bool feature_may_forward(struct node_feature *feature, const struct node_context *context,
                         const struct node_peers *peers, struct rk_bytes command);

/* The level that the entry needs, if this node cannot read it; otherwise 0. */
uint32_t feature_above(const struct node_context *context, const struct raft_entry *entry);

#endif
