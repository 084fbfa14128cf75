/* restore_plan.h -- predicts what the cluster will keep when it restores a backup. The receiving node decides that by the same
 * rules (node/snapshot/restore.c).
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_RESTORE_PLAN_H
#define RK_CLI_CLUSTER_RESTORE_PLAN_H

#include "backup/backup_file.h"
#include "cli/cli.h"

struct restore_plan {
    char cluster_id[BACKUP_CLUSTER_SIZE]; /* of the target; "" if unknown */
    uint64_t feature_level;               /* of the target; 0 if unknown */
    bool is_own;                          /* the backup is known to be from the target */
    bool keeps_tokens;
    bool keeps_services;
};

/* Sends a request, which may log in and so supply the token. Returns CLI_INCOMPLETE, and reports that,
 * if the cluster could not be asked. */
enum cli_exit restore_plan_make(const struct cli *cli, const struct args *args,
                                const struct backup_about *about, struct restore_plan *ret);

/* Whether the cluster is known to have no keys and no services. */
bool restore_target_is_empty(const struct cli *cli);

#endif
