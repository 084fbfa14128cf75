/* defaults_refresh.h -- keeps the addresses in client.env equal to those of the members.
 *
 * Thread: the main one. */
#ifndef RK_CLI_DEFAULTS_REFRESH_H
#define RK_CLI_DEFAULTS_REFRESH_H

#include "cli/cli.h"
#include "cli/defaults.h"

/* Replaces cli->nodes, which must come from `defaults`, with the current members, and stores them if this user may. It does
 * so for a `command` that concerns all members, and otherwise once a day. A failure changes and prints nothing. */
void defaults_refresh(struct cli *cli, const struct defaults *defaults, const char *command);

/* Asks the nodes in client.env whether those of `addr`, which the file does not list, have become members. If so, *defaults
 * gets the file's values. Overwrites cli->nodes and cli->credentials, and prints nothing. */
void defaults_extend(struct cli *cli, const char *addr, struct defaults *defaults);

#endif
