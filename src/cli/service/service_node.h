/* service_node.h -- help for who looks on the wrong node: other clients register under a member's name or an
 * address, and raftkv under the host's name.
 *
 * Thread: the main one. Both ask the cluster, and speak on cli->err; `what` is the command.
 */
#ifndef RK_CLI_SERVICE_SERVICE_NODE_H
#define RK_CLI_SERVICE_SERVICE_NODE_H

#include "cli/cli.h"

/* Says on which node `id` was looked for in vain, and a few that have it. */
void service_node_hint(const struct cli *cli, const struct args *args, const char *what,
                       const char *id);
/* True: the catalog is known to lack the node, which is said, with a few that it has. */
bool service_node_is_unknown(const struct cli *cli, const struct args *args, const char *what);

#endif
