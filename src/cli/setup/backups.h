/* backups.h -- sets up the backups of a member that has the private folder.
 *
 * Thread: the main one. */
#ifndef RK_CLI_SETUP_BACKUPS_H
#define RK_CLI_SETUP_BACKUPS_H

#include "cli/setup/site.h"

/* Writes backup.env with a token of its own, takes a first backup, and enables the systemd timer. Requests must already
 * carry the management token. Prints an error if it returns false. */
bool backups_set_up(struct site *site, const char *node_name);

#endif
