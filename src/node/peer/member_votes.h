/* member_votes.h -- how many of a configuration's voters would give their votes. Pure. Thread: any. */
#ifndef RK_NODE_PEER_MEMBER_VOTES_H
#define RK_NODE_PEER_MEMBER_VOTES_H

#include "node/peer/member_facts.h"
#include "statemachine/membership.h"

struct member_votes {
    uint32_t voters; /* in the new half, or the only one */
    uint32_t able;   /* of them: could vote now */
};

/* Of `next`, whose voters are all in `now` (asserted): that is what the facts are about. */
struct member_votes member_votes_count(const struct membership *next, const struct membership *now,
                                       const struct member_facts *facts);

#endif
