/* crc32c.h -- CRC-32C (Castagnoli), the checksum of all records on disk and on the wire. */
#ifndef RK_BASE_CRC32C_H
#define RK_BASE_CRC32C_H

#include <stddef.h>
#include <stdint.h>

/* Extends `crc` (initially 0) over `size` bytes, which must be fewer than 2 GiB. */
uint32_t rk_crc32c(uint32_t crc, const void *data, size_t size);

#endif
