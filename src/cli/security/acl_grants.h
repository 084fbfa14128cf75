/* acl_grants.h -- the flags that give a token or a role its policies, roles and identities.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SECURITY_ACL_GRANTS_H
#define RK_CLI_SECURITY_ACL_GRANTS_H

#include "cli/security/acl_call.h"

/* Sets the description and the lists that the flags name, and keeps all other members. Returns `object`. */
json_t *acl_grants_apply(const struct args *args, json_t *object);

/* Appends one cell of a table, and a tab: the names of the policies, then role:NAME, service:NAME and node:NAME. */
void acl_grants_append(struct rk_buf *buf, const json_t *object);

#endif
