/* tar.h -- the headers of a tar archive, as far as Consul's snapshot archive uses them.
 *
 * Thread: any; no state.
 */
#ifndef RK_BACKUP_TAR_H
#define RK_BACKUP_TAR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum { TAR_BLOCK_SIZE = 512, TAR_NAME_SIZE_MAX = 100 };

struct tar_header {
    char name[TAR_NAME_SIZE_MAX + 1];
    uint64_t size;
    bool is_extended; /* the contents are pax attributes of the next file */
};

/* Returns false if the block is not a valid header. */
bool tar_header_parse(const uint8_t block[TAR_BLOCK_SIZE], struct tar_header *ret);

/* Finds the size among pax attributes. Go writes this attribute for a file of 8 GiB or more. */
bool tar_extended_size(const char *attributes, uint64_t *ret);

/* Returns the number of zero bytes that follow a file of this size. */
uint32_t tar_padding_size(uint64_t size);

/* Appends the header of a regular file that only its owner may read. */
void tar_header_append(const char *name, uint64_t size, uint64_t modified_s, struct rk_buf *buf);

#endif
