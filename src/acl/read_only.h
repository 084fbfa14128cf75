/* read_only.h -- the policy builtin/global-read-only.
 *
 * The policy is not stored, so clusters that were bootstrapped by an earlier version have it too. A link to it needs
 * feature level 10. Its ID is not Consul's, because a migrated cluster may have a different policy with that ID, or
 * links to a deleted one.
 *
 * Thread: any. */
#ifndef RK_ACL_READ_ONLY_H
#define RK_ACL_READ_ONLY_H

#include "acl/store.h"

extern const struct acl_item acl_read_only_policy;

static inline bool acl_is_read_only_policy(enum acl_table table, const struct rk_uuid *id)
{
    return table == ACL_POLICIES && rk_uuid_equal(id, &acl_read_only_policy.id);
}

#endif
