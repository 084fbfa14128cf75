/* spool.h -- an unnamed temporary file for data that is too large for memory. It disappears when the
 * process exits or crashes. It is encrypted if the process has an active key (encryption/keyring.h).
 *
 * Thread: one at a time. The file is never synced. */
#ifndef RK_STORAGE_SPOOL_H
#define RK_STORAGE_SPOOL_H

#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

struct spool;

/* Creates a spool on the file system of `directory`. Errors: RK_IO, RK_FULL; *ret is then unchanged. */
RK_MUST_USE enum rk_status spool_open(const char *directory, struct spool **ret);
void spool_close(struct spool *spool); /* NULL is allowed */

/* Errors: RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status spool_append(struct spool *spool, const uint8_t *data, size_t size);
uint64_t spool_size(const struct spool *spool);

/* A snap_read (snap_file.h); the context is the spool. */
enum rk_status spool_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                          size_t *ret_size);

#endif
