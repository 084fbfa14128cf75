/* consul_archive.h -- reads and writes Consul's snapshot archive as a stream.
 *
 * The archive is a tar file, compressed with gzip, that contains meta.json, state.bin and SHA256SUMS.
 * This module does not interpret state.bin.
 *
 * Thread: any, one at a time.
 */
#ifndef RK_BACKUP_CONSUL_ARCHIVE_H
#define RK_BACKUP_CONSUL_ARCHIVE_H

#include "backup/gzip_reader.h"
#include "base/buf.h"
#include "raft/types.h"

enum {
    CONSUL_ARCHIVE_VERSION = 1, /* the Version in the meta.json of Consul's own snapshots */
    /* The Version of an archive that wraps a RaftKV backup. A Consul server rejects an unknown version
     * before it changes anything, but it crashes on a state.bin that it cannot load. */
    CONSUL_ARCHIVE_VERSION_RAFTKV = 1001,
};

struct consul_archive_reader;

/* `file` must outlive the reader. The reader stores the cause of each error in file->why. */
struct consul_archive_reader *consul_archive_reader_new(struct gzip_reader *file);
void consul_archive_reader_free(struct consul_archive_reader *reader); /* NULL is allowed */

/* Reads the next `size` bytes of state.bin, or fewer at its end. When *ret_size is less than `size`,
 * the reader has also read the rest of the archive and verified all checksums.
 * Errors: RK_INVALID (not such an archive), RK_CORRUPT, those of gzip_reader_read(). */
RK_MUST_USE enum rk_status consul_archive_read(struct consul_archive_reader *reader, uint8_t *to,
                                               size_t size, size_t *ret_size);

/* Returns the Version in meta.json, or 0 if the reader has not reached that file. */
uint64_t consul_archive_version(const struct consul_archive_reader *reader);

struct consul_archive_meta {
    uint64_t version;
    struct raft_entry_id id;
    uint64_t made_ms;
    uint64_t state_size;
};

struct consul_archive_writer;

/* The writer produces the tar file without compression. This function appends everything that precedes
 * the contents of state.bin. */
struct consul_archive_writer *consul_archive_writer_new(const struct consul_archive_meta *meta,
                                                        struct rk_buf *buf);
void consul_archive_writer_free(struct consul_archive_writer *writer); /* NULL is allowed */

/* Adds the next part of state.bin to the checksum. The caller writes these bytes itself. */
void consul_archive_writer_add(struct consul_archive_writer *writer, struct rk_bytes state);

/* Appends everything that follows the contents of state.bin. */
void consul_archive_writer_end(struct consul_archive_writer *writer, struct rk_buf *buf);

#endif
