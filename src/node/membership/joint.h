/* joint.h -- the steps of a configuration: into a joint one, and out of it (dissertation 4.3). Whether a step may
 * be taken is member_change.c's to say. Pure. Thread: any. */
#ifndef RK_NODE_MEMBERSHIP_JOINT_H
#define RK_NODE_MEMBERSHIP_JOINT_H

#include "statemachine/membership.h"

/* The old half is who votes now; the new one, the same at first, may then be changed. */
void joint_enter(struct membership *membership);
/* The new half is left alone: who is neither in it nor a learner is no member any more. */
void joint_leave(struct membership *membership);

/* A learner votes from now on, in the new half. */
void joint_give_vote(struct member *member);
/* A learner goes at once; a voter leaves the new half, for which a joint configuration is entered. */
void joint_take_away(struct membership *membership, raft_node_id id);

/* Where that member stands, who is one (asserted). */
uint32_t joint_place_of(const struct membership *membership, raft_node_id id);

#endif
