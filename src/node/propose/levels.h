/* levels.h -- feature levels as the other parts ask about them: who reads up to which, and what may be written
 * (feature.h). The node is a name here. Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_LEVELS_H
#define RK_NODE_PROPOSE_LEVELS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"

struct member;
struct node;
struct raft_entry;
struct wire_envelope;

/* Notes which feature level the sender reads. */
void node_feature_heard(struct node *node, const struct wire_envelope *envelope);
/* On the leader: RK_OK, the command may be proposed; RK_NOT_LEADER, not yet, ask again; RK_BEHIND, a
 * member cannot read it. */
RK_MUST_USE enum rk_status node_feature_gate(struct node *node, struct rk_bytes command);
/* feature_fall_back(), before a client's write is proposed or forwarded. */
void node_feature_fall_back(struct node *node, struct rk_buf *frame);
/* False: the leader cannot read it. */
bool node_feature_may_forward(struct node *node, struct rk_bytes command);
/* Why the last of these two said no. Lent until the next one does. */
const char *node_feature_reason(const struct node *node);
/* False: the new member, which says so, is too old for the cluster. */
bool node_feature_may_join(struct node *node, const struct member *member,
                           const struct wire_envelope *envelope);
/* False: the state is of a level that this node is not to read. */
bool node_feature_is_readable(const struct node *node);
/* The level that the entry needs, if this node is not to read it; else 0. */
uint32_t node_feature_above(const struct node *node, const struct raft_entry *entry);

#endif
