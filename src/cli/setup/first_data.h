/* first_data.h -- the backup with which `raftkv cluster init --restore` starts a cluster.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_FIRST_DATA_H
#define RK_CLI_SETUP_FIRST_DATA_H

#include "cli/backup_check.h"
#include "cli/setup/site.h"

struct first_data {
    const char *path; /* NULL until first_data_check() has opened `disk` */
    struct backup_disk disk;
    struct backup_source source;
};

/* Fails unless the backup is intact, and is plaintext or opens with the keys in the private `folder`. Changes no file. */
bool first_data_check(const struct site *site, const char *path, const char *folder,
                      struct first_data *ret);

/* Stops the member's node, and builds its data directory from the backup, unless an earlier call has done that.
 * Once the node is ready, `token` is a management token. */
bool first_data_restore(struct site *site, struct first_data *backup, const char *token);

void first_data_close(struct first_data *backup);

#endif
