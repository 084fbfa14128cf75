/* backup_seal.h -- the form of an encrypted backup, for backup_read.c and backup_write.c.
 *
 * An encrypted backup has the usual header, checksums and trailer, so its integrity can be verified without a key. Its
 * records are the encrypted blocks of a complete, ordinary backup.
 */
#ifndef RK_BACKUP_BACKUP_SEAL_H
#define RK_BACKUP_BACKUP_SEAL_H

#include "backup/backup_file.h"
#include "encryption/seal.h"

enum { BACKUP_SEALED_RECORD = SNAP_TYPE_MAX, BACKUP_BLOCK_SIZE_MAX = 64 << 10 };

#endif
