/* backups.h -- configures the directory in which a member stores its backups.
 *
 * Thread: the main one. */
#ifndef RK_CLI_SETUP_BACKUPS_H
#define RK_CLI_SETUP_BACKUPS_H

#include "cli/setup/site.h"

/* Prints where the node stores its backups, if it takes any. */
void backups_describe(const struct site *site);

/* Returns the backup-dir of a new member. */
struct path backups_directory(const struct site *site);
/* Adds it to a raftkv.conf without that setting. The restart is left to the operator, because it could cost the quorum. */
bool backups_add_directory(const struct site *site);

#endif
