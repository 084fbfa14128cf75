/* backup_diff.h -- finds what a restore would change, by comparing the backup with one of the current state.
 *
 * Indexes and remaining lifetimes are not compared, because a restore changes those of every item.
 * Thread: any. Memory grows only with the machines' names. */
#ifndef RK_BACKUP_BACKUP_DIFF_H
#define RK_BACKUP_BACKUP_DIFF_H

#include "backup/backup_file.h"

enum backup_change { BACKUP_REMOVED, BACKUP_CHANGED, BACKUP_ADDED, BACKUP_CHANGES_COUNT };

enum backup_kind {
    BACKUP_KEYS,
    BACKUP_KEY_TTLS,
    BACKUP_KEY_HISTORY,
    BACKUP_LOCKS,
    BACKUP_SESSIONS,
    BACKUP_NODES,
    BACKUP_INSTANCES,
    BACKUP_CHECKS,
    BACKUP_QUERIES,
    BACKUP_EVENTS,
    BACKUP_SCHEMAS,
    BACKUP_APPS,
    BACKUP_APP_VERSIONS,
    BACKUP_SECRET_PREFIXES,
    BACKUP_QUOTAS,
    BACKUP_ACL_TOKENS, /* from here on, ACL objects */
    BACKUP_ACL_POLICIES,
    BACKUP_ACL_ROLES,
    BACKUP_AUTH_METHODS,
    BACKUP_BINDING_RULES,
    BACKUP_KINDS_COUNT
};

struct backup_diff {
    bool keeps_acls; /* the restore leaves the current ACL objects in place */
    bool keeps_prefixes;
    bool keeps_machines; /* see registry/machines.h */
    /* Receives each key that differs, in key order. The bytes are valid during the call. */
    void (*on_key)(void *context, enum backup_change change, struct rk_bytes key);
    void *context;
    uint64_t counts[BACKUP_KINDS_COUNT][BACKUP_CHANGES_COUNT]; /* output; initially zeros */
};

/* Returns a plural noun, such as "sessions". */
const char *backup_kind_name(enum backup_kind kind);

/* Reads both backups to their ends. Errors: those of backup_next(), after which the results are incomplete. */
RK_MUST_USE enum rk_status backup_diff_run(struct backup_diff *diff, struct backup_reader *current,
                                           struct backup_reader *restored, const char **ret_why);

#endif
