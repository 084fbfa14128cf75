/* service_node.h -- hints for a command that names the wrong catalog node. raftkv registers instances under the host
 * name, whereas other clients use the name of a member or an address.
 *
 * Thread: the main one. Both functions query the cluster and print on cli->err.
 */
#ifndef RK_CLI_SERVICE_SERVICE_NODE_H
#define RK_CLI_SERVICE_SERVICE_NODE_H

#include "cli/cli.h"

/* Reports the node on which instance `id` was not found, and a few nodes that have it. */
void service_node_hint(const struct cli *cli, const char *node, const char *id);
/* Returns true, and lists a few existing nodes, if the catalog is known not to contain the node. */
bool service_node_is_unknown(const struct cli *cli, const char *node);

#endif
