/* backup_token.h -- looks an ACL token up in a backup. Thread: any. Memory: the backup's ACL objects. */
#ifndef RK_BACKUP_BACKUP_TOKEN_H
#define RK_BACKUP_BACKUP_TOKEN_H

#include "backup/backup_file.h"

enum backup_token {
    BACKUP_HAS_NO_ACLS, /* a restore then keeps the cluster's */
    BACKUP_LACKS_TOKEN, /* or the token has expired, or has lost its auth method */
    BACKUP_HAS_TOKEN,
};

/* `secret` may be empty. Errors: those of backup_open(). */
RK_MUST_USE enum rk_status backup_token_find(snap_read *read, void *context, const char *secret,
                                             uint64_t wall_ms, enum backup_token *ret,
                                             const char **ret_why);

#endif
