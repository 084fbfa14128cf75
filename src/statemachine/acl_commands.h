/* acl_commands.h -- the fields of the commands that change ACL objects. Include it through command.h. */
#ifndef RK_STATEMACHINE_ACL_COMMANDS_H
#define RK_STATEMACHINE_ACL_COMMANDS_H

#include "acl/store.h"

/* ACL_SET and ACL_DELETE take basic tokens and policies (acl/store.h). The others need feature level 6:
 *   ACL_PUT_BASIC   like ACL_SET, which it falls back to, but with the higher token limit
 *   ACL_PUT         stores any object
 *   ACL_LOGIN       creates a token of an auth method, and needs no ACL token
 *   ACL_REMOVE      deletes any object. An auth method takes its binding rules with it and invalidates its tokens.
 *                   A token may remove itself without acl:write.
 * Any of them needs feature level 9 to store a policy with `app` rules.
 * ACL_PUT_9 is ACL_PUT for the other additions of that level: templated policies, OIDC and readable secrets.
 * ACL_PUT_10 is ACL_PUT for an auth method whose configuration needs level 10.
 * Rejections: SM_KEY_MISSING (the object to update or its auth method does not exist), SM_KEY_EXISTS (the ID, name
 * or secret is in use), SM_TOO_MANY_SERVICES (the table is full). A bootstrap is rejected with SM_STALE_INDEX, and
 * the index of the last bootstrap in modify_index. */
struct sm_command_acl {
    enum acl_table table;
    struct rk_uuid id;
    /* The create index of the replaced object, the modify index of the deleted one, the last bootstrap index, or 0. */
    raft_index index;
    struct rk_bytes record;     /* empty for a deletion */
    struct rk_bytes management; /* bootstrap only: the global-management record */
};

/* Removes those of the listed tokens that are invalid at `wall_ms`. Only the leader proposes it. */
enum { SM_ACL_PURGE_MAX = 256 };
struct sm_command_acl_purge {
    uint64_t wall_ms;
    struct rk_bytes accessors; /* at most SM_ACL_PURGE_MAX */
};

#endif
