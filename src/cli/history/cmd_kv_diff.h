/* cmd_kv_diff.h -- `raftkv kv diff` with at most one name, which compares two points in the history.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HISTORY_CMD_KV_DIFF_H
#define RK_CLI_HISTORY_CMD_KV_DIFF_H

#include "cli/cli.h"

enum cli_exit cmd_kv_diff(struct cli *cli, const struct args *args);

#endif
