/* readable.h -- the index of a prefix for a token that may read only some of its keys.
 *
 * Hidden keys and their deletions are left out, so neither X-Consul-Index nor the end of a blocking read shows
 * that they exist. The work grows with the number of the token's rules, not with the number of keys.
 *
 * Thread: any, on a root that somebody holds.
 */
#ifndef RK_STATEMACHINE_READABLE_H
#define RK_STATEMACHINE_READABLE_H

#include "acl/rights.h"
#include "statemachine/query.h"

/* The greatest index of a write or deletion of a readable key with the prefix; 0 if none is known. */
raft_index sm_readable_index(const struct sm_root *root, const struct acl_rights *rights,
                             struct rk_bytes prefix);

struct sm_readable_search {
    const struct acl_rights *rights;
    struct rk_bytes prefix;
    raft_index index; /* changes up to this index are ignored */
    uint32_t steps;   /* counts the work, at about a microsecond each */
};
/* Returns whether sm_readable_index() is above search->index, and if so, sets that to it. The work is also bounded by
 * the number of changes after that index. */
bool sm_readable_search(const struct sm_root *root, struct sm_readable_search *search);

#endif
