/* member_find.c -- see member_find.h. */
#include "node/membership/member_find.h"

#include <string.h>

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
