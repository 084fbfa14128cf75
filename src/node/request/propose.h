/* propose.h -- what other parts ask of this node's writes: to them the node is a name. Thread: the node
 * thread. */
#ifndef RK_NODE_REQUEST_PROPOSE_H
#define RK_NODE_REQUEST_PROPOSE_H

#include "node/propose/leader.h"
#include "node/propose/pending.h"
#include "statemachine/command.h"
#include "statemachine/membership.h"

struct client_request;
struct node;

/* Whether the command may be proposed now. RK_NOT_LEADER: not yet, ask again; RK_BEHIND: a member cannot read
 * it, see node_feature_reason(); RK_BUSY, RK_FULL: the disk; RK_RESTORING, RK_CONFLICT, RK_CORRUPT: see
 * restore_gate_admit(). */
RK_MUST_USE enum rk_status node_admit(struct node *node, struct rk_bytes command);

/* See proposals.h, renewals.h, quota.h and leader.h. Errors: as there, and RK_RESTORING for a configuration. */
RK_MUST_USE enum rk_status node_propose(struct node *node, struct rk_buf *frame,
                                        struct origin origin);
RK_MUST_USE enum rk_status node_propose_membership(struct node *node,
                                                   const struct membership *membership);

/* A write waits for a leader, or for its turn, whatever waits already. */
void node_writes_add(struct node *node, struct client_request *request);

#endif
