/* rollout_wait.h -- follows the rollouts of apps until they end, for `app status --wait` and `kv sync --wait`.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_ROLLOUT_WAIT_H
#define RK_CLI_APP_ROLLOUT_WAIT_H

#include "cli/call.h"

bool rollout_is_in_progress(const json_t *rollout);

/* These append one line, without its line break, about the field Rollout or Fault of an app's summary. */
void rollout_describe(const json_t *app, struct rk_buf *out);
void app_fault_describe(const json_t *app, struct rk_buf *out);

/* Repeats `call`, which returns the summary of one app or a list of them, and prints each change on cli->err. `timeout_ms`
 * may be 0 for no limit. Returns CLI_INCOMPLETE if an app does not end up serving what its keys hold, and CLI_REFUSED if
 * the outcome is unknown. */
enum cli_exit rollout_wait(struct call *call, uint64_t timeout_ms);

/* Waits for the apps that use a key with this prefix. Never succeeds if ACLs may hide one of them. */
enum cli_exit rollout_wait_for_users(const struct cli *cli, const char *prefix,
                                     uint64_t timeout_ms);

#endif
