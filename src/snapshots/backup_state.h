/* backup_state.h -- builds the state of a new cluster from a backup, without a node.
 *
 * It applies the commands that a node would put into its log, so the result follows the rules of
 * statemachine/image/restore.h for indexes, locks, sessions and expiry.
 *
 * Thread: any. Memory: one copy of the state. */
#ifndef RK_SNAPSHOTS_BACKUP_STATE_H
#define RK_SNAPSHOTS_BACKUP_STATE_H

#include "backup/backup_file.h"

struct backup_source {
    snap_read *read;
    void *context;
    struct backup_summary summary; /* from backup_verify() */
    bool drops_tokens;             /* leaves out all ACL objects except the secret prefixes */
};

/* The commands get the indexes after `first.index`. The caller frees *ret.
 * Errors: those of backup_open(), and RK_CORRUPT if the file has changed since it was verified. *ret_why has the reason. */
RK_MUST_USE enum rk_status backup_state_build(const struct backup_source *source,
                                              struct raft_entry_id first, struct sm **ret,
                                              const char **ret_why);

/* Applies one command for a caller that holds no root. Replaces *sm if the command ends a restore.
 * Errors: those of sm_apply(). */
RK_MUST_USE enum rk_status offline_apply(struct sm **sm, const struct sm_place *place,
                                         struct rk_bytes command);

#endif
