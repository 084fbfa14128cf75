/* merge_patch.h -- builds a JSON merge patch (RFC 7396) from arguments such as `db.pool=30`.
 *
 * docs/reference/cli.md defines the syntax. Thread: the main one.
 */
#ifndef RK_CLI_KV_MERGE_PATCH_H
#define RK_CLI_KV_MERGE_PATCH_H

#include "cli/cli.h"

/* Appends the patch, whose members are in the order of the arguments. `assignments` is not empty, and ends with NULL. Returns false, with the
 * cause on cli->err, if an argument is invalid or conflicts with another. No message quotes a value, which may be secret. */
RK_MUST_USE bool merge_patch_build(const struct cli *cli, const char *const *assignments,
                                   struct rk_buf *patch);

#endif
