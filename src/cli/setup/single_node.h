/* single_node.h -- recognizes the unused single node that the package starts, and sets its files aside.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_SINGLE_NODE_H
#define RK_CLI_SETUP_SINGLE_NODE_H

#include "cli/setup/site.h"

/* Fails unless the data directory is known to hold nothing that a user wrote. A running node is not disturbed. */
bool single_node_check(const struct site *site);

/* Stops the node, checks it again, and moves raftkv.conf and the node's data out of the way. */
bool single_node_set_aside(struct site *site);

#endif
