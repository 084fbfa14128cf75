/* foreign.c -- see foreign.h. */
#include "node/bootstrap/foreign.h"

#include "node/peer/contacts.h"

static bool is_foreign_voter(struct node_peers *peers, const struct member *member)
{
    const struct peer *peer = contacts_find(peers, member->id);

    return peer != NULL && peer->is_foreign && (member->is_voter || member->is_old_voter);
}

/* One that takes another's place at the same address answers for both, and counts once. */
static uint32_t foreign_voters_count(struct node_peers *peers, const struct membership *membership)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const raft_node_id replaced = membership->members[i].replaces;
        const struct member *other = replaced == 0 ? NULL : membership_by_id(membership, replaced);
        count += is_foreign_voter(peers, &membership->members[i]) &&
                 (other == NULL || !is_foreign_voter(peers, other));
    }
    return count;
}

static uint32_t voters_count(const struct membership *membership)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        count += membership->members[i].is_voter;
    }
    return count;
}

bool foreign_are_most(struct node_peers *peers, const struct membership *membership)
{
    return foreign_voters_count(peers, membership) > voters_count(membership) / 2;
}
