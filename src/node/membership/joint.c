/* joint.c -- see joint.h. */
#include "node/membership/joint.h"

#include "base/assert.h"

uint32_t joint_place_of(const struct membership *membership, raft_node_id id)
{
    const struct member *member = membership_by_id(membership, id);

    RK_ASSERT(member != NULL);
    return (uint32_t)(member - membership->members);
}

static void drop(struct membership *membership, raft_node_id id)
{
    const uint32_t place = joint_place_of(membership, id);

    membership->members_count--;
    for (uint32_t i = place; i < membership->members_count; i++) {
        membership->members[i] = membership->members[i + 1];
    }
    membership->members[membership->members_count] = (struct member){0};
    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (membership->members[i].replaces == id) {
            membership->members[i].replaces = 0;
        }
    }
}

void joint_enter(struct membership *membership)
{
    membership->is_joint = true;
    for (uint32_t i = 0; i < membership->members_count; i++) {
        membership->members[i].is_old_voter = membership->members[i].is_voter;
    }
}

void joint_leave(struct membership *membership)
{
    membership->is_joint = false;
    for (uint32_t i = membership->members_count; i > 0; i--) {
        struct member *member = &membership->members[i - 1];
        member->is_old_voter = false;
        if (!member->is_voter && !member->is_learner) {
            drop(membership, member->id);
        }
    }
}

void joint_give_vote(struct member *member)
{
    member->is_learner = false;
    member->is_voter = true;
    member->wants_vote = false;
}

void joint_take_away(struct membership *membership, raft_node_id id)
{
    struct member *member = &membership->members[joint_place_of(membership, id)];

    if (member->is_learner) {
        drop(membership, id);
        return;
    }
    if (!membership->is_joint) {
        joint_enter(membership);
    }
    member->is_voter = false;
}
