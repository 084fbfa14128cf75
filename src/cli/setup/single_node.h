/* single_node.h -- sets the files of the package's unused single node aside, or takes a used one over.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_SINGLE_NODE_H
#define RK_CLI_SETUP_SINGLE_NODE_H

#include "cli/setup/invitation.h"
#include "cli/setup/site.h"

/* Fails unless the data directory is known to hold nothing that a user wrote. A running node is not disturbed. */
bool single_node_check(const struct site *site);

/* Stops the node, checks it again, and moves raftkv.conf and the node's data out of the way. */
bool single_node_set_aside(struct site *site);

/* Fails unless the node runs alone under this name, without TLS, ACLs and encryption. Changes nothing. */
bool single_node_check_keepable(const struct site *site, const char *name);

/* Adds the node's settings to the invitation's, and keeps a copy of raftkv.conf. */
bool single_node_keep(const struct site *site, struct invitation *invitation);

/* Whether the log is known to have nothing from a client, and no other member. Prints nothing. */
bool single_node_is_unused(const struct site *site);

#endif
