/* history_support.h -- detects nodes of a version that has no key history.
 *
 * Failures are reported on cli->err for the command `what`. Thread: the main one.
 */
#ifndef RK_CLI_HISTORY_HISTORY_SUPPORT_H
#define RK_CLI_HISTORY_HISTORY_SUPPORT_H

#include "cli/cli.h"

/* Asks the current node. Returns false if it has no history routes, or does not respond. */
RK_MUST_USE bool history_support_require(const struct cli *cli);

/* Returns false if `response` is a result of a read with ?at that the node has ignored. */
RK_MUST_USE bool history_support_honors_at(const struct cli *cli,
                                           const struct client_response *response);

/* Like cli_refused(), but reports an old version of the node if that explains the failure. */
enum cli_exit history_support_refused(const struct cli *cli,
                                      const struct client_response *response);

#endif
