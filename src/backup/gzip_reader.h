/* gzip_reader.h -- reads the decompressed contents of a gzip file, in bounded memory.
 *
 * Thread: any, one at a time.
 */
#ifndef RK_BACKUP_GZIP_READER_H
#define RK_BACKUP_GZIP_READER_H

#include "backup/gzip.h"
#include "storage/snap_file.h"

struct gzip_reader {
    snap_read *read;
    void *context;
    uint64_t packed_size;   /* read from the file so far */
    uint64_t unpacked_size; /* decompressed so far */
    uint64_t unpacked_max;
    uint8_t *piece;
    struct rk_bytes rest; /* the part of `piece` that is not decompressed yet */
    struct gzip_unpacker *unpacker;
    bool is_over;
    const char *why; /* static; the cause of an error, or NULL if there was none */
};

/* The cause of an error if bytes follow the end of the data. */
extern const char gzip_reader_trailing_data[];

void gzip_reader_init(struct gzip_reader *reader, snap_read *read, void *context,
                      uint64_t unpacked_max);
void gzip_reader_done(struct gzip_reader *reader);

/* Reads the next 1 to `size` bytes. *ret_size is 0 at the end of the file, whose checksum is then
 * verified. Errors: RK_INVALID (not gzip), RK_CORRUPT, RK_TOO_LARGE, those of `read`. */
RK_MUST_USE enum rk_status gzip_reader_read(struct gzip_reader *reader, uint8_t *to, size_t size,
                                            size_t *ret_size);

#endif
