/* restore_preview.h -- shows what restoring a verified backup would change.
 *
 * The current state comes from GET /v1/snapshot, which every version has and which needs the same permission as a
 * restore. Values are never shown.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_RESTORE_PREVIEW_H
#define RK_CLI_CLUSTER_RESTORE_PREVIEW_H

#include "backup/backup_file.h"
#include "cli/backup_disk.h"
#include "cli/cluster/restore_plan.h"

/* With --dry-run, prints to cli->out. Otherwise prints a shorter form to cli->err, where the question follows.
 * Returns false if the changes could not be determined. The output then says why. */
bool restore_preview(const struct cli *cli, const struct args *args, struct backup_disk *disk,
                     const struct backup_summary *summary, const struct restore_plan *plan);

#endif
