/* restore_source.h -- an uploaded backup. A restore validates all of it, then reads it record by record.
 *
 * Thread: one at a time; the snapshot worker while a job uses it. */
#ifndef RK_SNAPSHOTS_RESTORE_SOURCE_H
#define RK_SNAPSHOTS_RESTORE_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "backup/backup_file.h"
#include "base/buf.h"
#include "base/status.h"
#include "storage/spool.h"

struct restore_source {
    struct spool *spool;
    uint64_t unpacked_max;
    char cluster_id[BACKUP_CLUSTER_SIZE];
    struct backup_summary summary; /* set by restore_source_check() */
    const char *why;               /* borrowed: what is wrong with it; NULL: nothing was found */
    struct backup_reader *reader;
};

/* Takes ownership of `spool`. */
struct restore_source *restore_source_new(struct spool *spool, uint64_t unpacked_max,
                                          const char *cluster_id);
void restore_source_free(struct restore_source *source); /* NULL is allowed */

/* Needs only the start of the upload. Returns false for a backup of this cluster, or one whose encryption key is missing. */
bool restore_source_is_foreign(struct spool *spool, const char *cluster_id);

/* Validates the whole backup before any of it enters the Raft log. Errors: RK_NOT_FOUND (its encryption key),
 * RK_INVALID, RK_CORRUPT, RK_TOO_LARGE (see source->why), RK_IO. */
RK_MUST_USE enum rk_status restore_source_check(struct restore_source *source);

enum { RESTORE_PIECE_SIZE = 512 * 1024, RESTORE_PIECE_SIZE_MAX = 2 << 20 };

/* Appends about RESTORE_PIECE_SIZE bytes of records, each as u8 type, u32 size, body. Appends nothing only
 * at the end. Errors: as above, but only disk errors after a successful check. */
RK_MUST_USE enum rk_status restore_source_read(struct restore_source *source,
                                               struct rk_buf *records);

/* Consumes the first record of *rest. Returns false if there is none. */
bool restore_record_next(struct rk_bytes *rest, uint8_t *ret_type, struct rk_bytes *ret_body);

#endif
