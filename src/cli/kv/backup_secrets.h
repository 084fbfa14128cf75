/* backup_secrets.h -- reads the secret prefixes that a backup contains.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_BACKUP_SECRETS_H
#define RK_CLI_KV_BACKUP_SECRETS_H

#include <jansson.h>

#include "cli/backup_disk.h"

/* Returns an array of strings that the caller owns, or NULL if the file is not a readable RaftKV backup. */
json_t *backup_secrets_read(struct backup_disk *disk);

#endif
