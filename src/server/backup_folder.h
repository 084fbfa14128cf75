/* backup_folder.h -- writes, verifies and prunes the backups in backup-dir.
 *
 * The files are named raftkv-TIME-NODE-CLUSTER.rkb. Those of another node or cluster are never touched, so a new, empty
 * cluster cannot displace the backups from which it is to be restored.
 *
 * Thread: one at a time. The functions block on the disk. */
#ifndef RK_SERVER_BACKUP_FOLDER_H
#define RK_SERVER_BACKUP_FOLDER_H

#include "backup/backup_file.h"

struct backup_folder {
    const char *path;
    uint32_t keep_count;
    uint64_t interval_ms;
    bool is_undo; /* selects the files before-restore-TIME-NODE-CLUSTER.rkb instead */
    /* A restore causes this backup, so it displaces none. The one after a restore also leaves room for the next. */
    bool is_extra;
    bool is_apart; /* on another file system than the data directory; set only with `is_undo` */
    _Atomic uint64_t *progress; /* rises with each block that is written or verified */
    struct backup_about about;  /* of a backup that would be taken now */
    uint64_t state_size;
    const _Atomic bool *is_stopping; /* ends the work with ECANCELED */
};

/* Returns the Unix time of the newest backup that is not from the future, or 0. */
uint64_t backup_folder_newest_ms(const struct backup_folder *folder);

/* Returns `ret`, which has PATH_MAX bytes. */
const char *backup_folder_path(const struct backup_folder *folder, uint64_t made_ms, char *ret);

/* Whether the backup of that time is intact. */
bool backup_folder_verify(const struct backup_folder *folder, uint64_t made_ms,
                          struct backup_about *ret);

/* Stores a backup durably. Returns 0 or an errno: ENOSPC if the backup would take space that the node
 * needs, and EBADMSG if it fails verification. It deletes no backup. */
int backup_folder_store(const struct backup_folder *folder, const struct sm_root *root);

/* Deletes expired backups, and up to two more if the next one would lack room. Call it after a backup was stored.
 * Returns 0 or an errno. */
int backup_folder_prune(const struct backup_folder *folder);

/* Deletes the files from before a restore that lie in the data directory at `folder->path`, of any node and cluster, if they
 * have expired, or are plaintext while the node encrypts. */
void backup_folder_sweep(const struct backup_folder *folder);

#endif
