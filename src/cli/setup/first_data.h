/* first_data.h -- the backup with which `raftkv cluster init --restore` starts a cluster.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_FIRST_DATA_H
#define RK_CLI_SETUP_FIRST_DATA_H

#include "cli/setup/site.h"

/* Fails unless the backup is intact, and is plaintext or opens with the keys in the private `folder`. Changes no file. */
bool first_data_check(const struct site *site, const char *backup, const char *folder,
                      uint64_t *ret_index);

/* Restarts the new cluster's only node far above the backup's index, so that fencing tokens keep rising. */
bool first_data_raise_index(struct site *site, uint64_t backup_index);

/* Restores the backup into the new cluster. The token of the requests stays valid. */
bool first_data_restore(struct site *site, const struct args *args);

#endif
