/* backup_download.h -- fetches a backup of the cluster. Thread: the main one. */
#ifndef RK_CLI_CLUSTER_BACKUP_DOWNLOAD_H
#define RK_CLI_CLUSTER_BACKUP_DOWNLOAD_H

#include "cli/backup_disk.h"
#include "cli/cli.h"

/* Appends the response to GET `url` to `disk`, and shows `verb` in a progress line. The download is complete, but not
 * verified, if response->status is 200. Errors: those of backup_disk_append(), with errno. */
RK_MUST_USE enum rk_status backup_download(const struct cli *cli, const char *url, const char *verb,
                                           struct backup_disk *disk,
                                           struct client_response *response);

#endif
