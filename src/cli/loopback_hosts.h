/* loopback_hosts.h -- finds the registrations that a single node has brought into a secured cluster.
 *
 * Thread: the main one. */
#ifndef RK_CLI_LOOPBACK_HOSTS_H
#define RK_CLI_LOOPBACK_HOSTS_H

#include "cli/cli.h"

/* Warns about each catalog node that has instances at a loopback address, unless the cluster is there too. */
void loopback_hosts_warn(const struct cli *cli);

#endif
