/* backup_wrap.h -- a RaftKV backup as the state.bin of a Consul archive.
 *
 * Newer versions of `consul snapshot inspect` decode every record of state.bin. The file therefore has
 * Consul's structure: the MessagePack map {"LastIndex": N}, followed by records of a type that Consul
 * does not use. Each record is a MessagePack string. Together, the strings are the uncompressed backup.
 *
 * Thread: any, one at a time.
 */
#ifndef RK_BACKUP_BACKUP_WRAP_H
#define RK_BACKUP_BACKUP_WRAP_H

#include "backup/consul_archive.h"

enum { BACKUP_WRAP_HEADER_SIZE = 20 };

void backup_wrap_header(raft_index index, struct rk_buf *buf);

/* Starts a record. The caller appends a part of the backup, and passes the returned offset to
 * backup_wrap_end(). */
size_t backup_wrap_begin(struct rk_buf *buf);
void backup_wrap_end(struct rk_buf *buf, size_t offset);

struct backup_unwrapper {
    struct gzip_reader *file;
    struct consul_archive_reader *archive;
    uint32_t record_left; /* bytes */
};

/* `file` must be at its start, and receives the cause of each error in file->why. The caller calls
 * backup_unwrapper_done() also after an error.
 * Errors: RK_NOT_FOUND (not an archive), RK_INVALID (a snapshot of Consul itself), and those of
 * consul_archive_read(). */
RK_MUST_USE enum rk_status backup_unwrapper_open(struct backup_unwrapper *unwrapper,
                                                 struct gzip_reader *file);
void backup_unwrapper_done(struct backup_unwrapper *unwrapper); /* a zeroed one is allowed */

/* Reads the next 1 to `size` bytes of the backup. *ret_size is 0 at the end of the archive, whose
 * checksums are then verified. Errors: those of consul_archive_read(). */
RK_MUST_USE enum rk_status backup_unwrap(struct backup_unwrapper *unwrapper, uint8_t *to,
                                         size_t size, size_t *ret_size);

#endif
