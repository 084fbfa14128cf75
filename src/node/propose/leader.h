/* leader.h -- what the parts that act while this node leads ask of the others: to them the node is a name.
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_LEADER_H
#define RK_NODE_PROPOSE_LEADER_H

#include "raft/raft.h"
#include "statemachine/command.h"

struct node;

/* propose.c: a command that is this leader's own, alone: the entry that it became; index 0: it was not taken. */
struct raft_entry_id node_propose_own(struct node *node, const struct sm_command *command);

/* core.c: it is this node, or answered within an election timeout: member_answers(). */
bool node_member_answers(const struct node *node, raft_node_id id);

/* core.c: how far that member has come. Errors: those of raft_peer_view(). */
RK_MUST_USE enum rk_status node_progress(const struct node *node, raft_node_id id,
                                         struct raft_peer_view *ret);

/* levels.c: the feature level that another member reads, as it last said; 0: it has not, or does not answer. */
uint32_t node_member_level(struct node *node, raft_node_id id);

#endif
