/* restore_upload.h -- sends a verified backup to the cluster, and prints the protections that the restore removed.
 *
 * An encrypted backup is first sent as it is. If the node lacks its key, it is decrypted in memory while it is sent again.
 * The key stays in this process, because it also opens the other backups.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_RESTORE_UPLOAD_H
#define RK_CLI_CLUSTER_RESTORE_UPLOAD_H

#include "backup/backup_file.h"
#include "cli/backup_disk.h"
#include "cli/cli.h"

/* Returns false after reporting a failure. */
bool restore_upload(const struct cli *cli, const struct args *args, struct backup_disk *disk,
                    const struct backup_summary *summary);

#endif
