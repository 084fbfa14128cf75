#include "node/membership/config_edit.h"

#include <string.h>

#include "base/assert.h"
#include "base/text/parse.h"

const struct member *member_find_at(const struct membership *membership, const char *peer_address)
{
    const struct member *found = NULL;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        if (strcmp(member->peer_address, peer_address) == 0 &&
            (found == NULL || member->replaces == found->id)) {
            found = member;
        }
    }
    return found;
}

const struct member *member_find(const struct membership *membership, const struct admin_item *item)
{
    uint64_t id = 0;

    if (item->is_address) {
        return member_find_at(membership, item->who);
    }
    const struct member *member = membership_by_name(membership, item->who);
    if (member == NULL && rk_parse_u64(item->who, &id) == RK_OK) {
        member = membership_by_id(membership, id);
    }
    return member;
}

uint32_t member_position(const struct membership *membership, raft_node_id id)
{
    const struct member *member = membership_by_id(membership, id);

    RK_ASSERT(member != NULL);
    return (uint32_t)(member - membership->members);
}

static void erase(struct membership *membership, raft_node_id id)
{
    const uint32_t position = member_position(membership, id);

    membership->members_count--;
    for (uint32_t i = position; i < membership->members_count; i++) {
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
            erase(membership, member->id);
        }
    }
}

void member_promote(struct member *member)
{
    member->is_learner = false;
    member->is_voter = true;
    member->wants_vote = false;
}

void member_remove(struct membership *membership, raft_node_id id)
{
    struct member *member = &membership->members[member_position(membership, id)];

    if (member->is_learner) {
        erase(membership, id);
        return;
    }
    if (!membership->is_joint) {
        joint_enter(membership);
    }
    member->is_voter = false;
}
