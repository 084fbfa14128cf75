/* gzip.h -- streaming gzip compression and decompression (RFC 1952) in bounded memory, using zlib.
 *
 * Thread: any, one at a time. The output is deterministic: it contains no timestamp or file name. */
#ifndef RK_BACKUP_GZIP_H
#define RK_BACKUP_GZIP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

struct gzip_packer;

struct gzip_packer *gzip_packer_new(void);
void gzip_packer_free(struct gzip_packer *packer); /* NULL is allowed */

enum gzip_flush {
    GZIP_MORE, /* more input follows; zlib may buffer the output */
    GZIP_PUSH, /* flush all pending output */
    GZIP_END,  /* this is the last input */
};

/* Compresses *from into `to`, advances *from, and returns the output size. A result below `size` means
 * that all input was consumed. With GZIP_END, *ret_is_over reports whether the output is complete. */
size_t gzip_pack(struct gzip_packer *packer, struct rk_bytes *from, enum gzip_flush flush,
                 uint8_t *to, size_t size, bool *ret_is_over);

struct gzip_unpacker;

struct gzip_unpacker *gzip_unpacker_new(void);
void gzip_unpacker_free(struct gzip_unpacker *unpacker); /* NULL is allowed */

/* Decompresses *from into `to` and advances *from. Errors: RK_CORRUPT; RK_NOT_FOUND at the end of a gzip
 * member with a valid checksum. In that case *ret_size is still set, *from is the remaining input, and the
 * next call starts a new member. */
RK_MUST_USE enum rk_status gzip_unpack(struct gzip_unpacker *unpacker, struct rk_bytes *from,
                                       uint8_t *to, size_t size, size_t *ret_size);

#endif
