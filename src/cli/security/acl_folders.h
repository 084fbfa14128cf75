/* acl_folders.h -- turns --read and --write of `raftkv acl token` into policies, which tokens share.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SECURITY_ACL_FOLDERS_H
#define RK_CLI_SECURITY_ACL_FOLDERS_H

#include "cli/security/acl_call.h"

/* Replaces the folder policies of `token`, and creates those that do not exist. Does nothing without the flags.
 * A failure is reported on cli->err. CLI_USAGE means that nothing was created. */
RK_MUST_USE enum cli_exit acl_folders_apply(const struct cli *cli, const struct args *args,
                                            json_t *token);

#endif
