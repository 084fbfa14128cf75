/* sealed_file.h -- appends to and reads a file that is either plaintext or a sequence of encrypted blocks.
 *
 * All blocks but the last have the same size, so a file can be read at any offset. Sizes and offsets count plaintext. The
 * loss of whole blocks at the end is not detected here: snapshots and backups have a trailer for that.
 *
 * Thread: one at a time. The caller owns the descriptors. Errors: RK_IO, RK_FULL, and RK_CORRUPT when reading.
 */
#ifndef RK_STORAGE_SEALED_FILE_H
#define RK_STORAGE_SEALED_FILE_H

#include "encryption/seal.h"

enum { SEALED_BLOCK_SIZE = 64 << 10 };

/* The size on disk of an encrypted file. */
static inline uint64_t sealed_file_size(uint64_t size)
{
    return size + (size + SEALED_BLOCK_SIZE - 1) / SEALED_BLOCK_SIZE * SEAL_OVERHEAD;
}

struct sealed_writer {
    int fd;
    struct seal next;   /* of the block that is being filled */
    struct rk_buf tail; /* its contents, which are not in the file yet */
};

/* Prepares to write an empty file with the active key, if there is one. */
void sealed_writer_init(struct sealed_writer *writer, int fd);
void sealed_writer_done(struct sealed_writer *writer);

/* Continues a file that is open for reading and appending. *size is its size on disk, and becomes the number of bytes that
 * are kept: a partial block is dropped, and so is everything that was written with another key. */
RK_MUST_USE enum rk_status sealed_writer_resume(struct sealed_writer *writer, uint64_t *size);
RK_MUST_USE enum rk_status sealed_writer_append(struct sealed_writer *writer,
                                                struct rk_bytes bytes);
/* Writes the last block. Nothing may be appended afterwards. */
RK_MUST_USE enum rk_status sealed_writer_finish(struct sealed_writer *writer);
/* Reads back from an unfinished file. It returns 1 to `size` bytes, or 0 at the end. */
RK_MUST_USE enum rk_status sealed_writer_read(const struct sealed_writer *writer, uint64_t offset,
                                              uint8_t *to, size_t size, size_t *ret_size);

/* Reads the header of the first block, which is all zeros for plaintext. */
RK_MUST_USE enum rk_status sealed_file_peek(int fd, struct seal *ret);
/* Reads `size` bytes, or fewer at the end of the file. */
RK_MUST_USE enum rk_status sealed_file_read(int fd, uint64_t offset, uint8_t *to, size_t size,
                                            size_t *ret_size);

#endif
