/* admission.h -- makes this machine's node a member, with the token of its invitation.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_ADMISSION_H
#define RK_CLI_SETUP_ADMISSION_H

#include "cli/setup/invitation.h"
#include "cli/setup/site.h"

/* Before a new machine is changed: fails if the cluster is out of reach, the invitation has expired or lacks the current
 * encryption key, a member with its name responds, or another node of the cluster has its address. */
bool admission_check(struct site *site, const struct invitation *invitation);

/* Adds the running node, or replaces the dead member with its name, and waits until it votes and is ready. Each step
 * follows from the list of members, so an interrupted admission can be continued. */
bool admission_run(struct site *site, const struct invitation *invitation);

#endif
