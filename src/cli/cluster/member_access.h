/* member_access.h -- revokes the tokens that `raftkv cluster` issued for a member, and reports the access that it keeps.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_MEMBER_ACCESS_H
#define RK_CLI_CLUSTER_MEMBER_ACCESS_H

#include "base/limits.h"
#include "cli/reply.h"

struct member_access {
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    bool has_certificate;
    bool has_acls;
    json_t *tokens; /* all of the cluster, or NULL; the caller frees them */
};

/* Call this before the removal. `member` is a name or an ID. Prints nothing. */
struct member_access member_access_find(const struct cli *cli, const char *member);
/* Call this after the removal. Warns about each token that stays valid. */
void member_access_revoke(const struct cli *cli, const struct member_access *access);

#endif
