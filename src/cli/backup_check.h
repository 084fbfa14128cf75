/* backup_check.h -- verifies a backup file for an offline restore, and describes a backup in one line.
 *
 * Thread: the main one. */
#ifndef RK_CLI_BACKUP_CHECK_H
#define RK_CLI_BACKUP_CHECK_H

#include "cli/backup_disk.h"
#include "cli/cli.h"
#include "snapshots/backup_state.h"

/* Opens and verifies a regular file, which *ret then reads through `disk`. The caller closes `disk`, also after an error.
 * Prints each error except RK_CONFLICT, which means that the keyring lacks the backup's key. */
RK_MUST_USE enum rk_status backup_check(const struct cli *cli, const char *path,
                                        struct backup_disk *disk, struct backup_source *ret);

/* Prints the path, `verdict`, the size, the number of keys and the index. */
void backup_describe(FILE *out, const char *path, const char *verdict,
                     const struct backup_summary *summary);

#endif
