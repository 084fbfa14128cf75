/* member_votes.c -- see member_votes.h. */
#include "node/peer/member_votes.h"

#include "base/assert.h"

struct member_votes member_votes_count(const struct membership *next, const struct membership *now,
                                       const struct member_facts *facts)
{
    struct member_votes votes = {.voters = 0};

    for (uint32_t i = 0; i < next->members_count; i++) {
        if (next->members[i].is_voter) {
            const struct member *member = membership_by_id(now, next->members[i].id);
            RK_ASSERT(member != NULL);
            votes.voters++;
            votes.able += facts->members[member - now->members].may_vote ? 1 : 0;
        }
    }
    return votes;
}
