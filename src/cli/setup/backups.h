/* backups.h -- sets up the backups of a member that has the private folder.
 *
 * Thread: the main one. */
#ifndef RK_CLI_SETUP_BACKUPS_H
#define RK_CLI_SETUP_BACKUPS_H

#include "cli/setup/site.h"

/* Says where the node stores its backups, and gives an existing backup timer a valid token. Requests must already
 * carry the management token. Prints an error if it returns false. */
bool backups_set_up(struct site *site, const char *node_name);

/* Returns the backup-dir of a new member. */
struct path backups_directory(const struct site *site);
/* Adds it to a raftkv.conf without that setting, as from 0.5.0. The restart is left to the operator, because it could cost
 * the quorum. */
bool backups_add_directory(const struct site *site);

#endif
