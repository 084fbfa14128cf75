/* codec.h -- writes and reads binary records field by field. Integers are little-endian.
 *
 * Both directions remember their first error, so the caller checks once at the end: with
 * rk_buf_status() after writing, and with rk_read_end() after reading. After an error, every read
 * returns zero or no bytes, so a size or count that was read never exceeds its maximum.
 *
 *     struct rk_reader in = {.rest = bytes};
 *     it.cas = rk_read_u64(&in, 0, UINT64_MAX);
 *     it.key = rk_read_bytes(&in, rk_read_u32(&in, 1, RK_KEY_SIZE_MAX));
 *     return rk_read_end(&in);
 *
 * Do not put two reads into one initializer or argument list: C does not define their order. */
#ifndef RK_BASE_CODEC_H
#define RK_BASE_CODEC_H

#include "base/buf.h"

void rk_write_u16(struct rk_buf *out, uint16_t value);
void rk_write_u32(struct rk_buf *out, uint32_t value);
void rk_write_u64(struct rk_buf *out, uint64_t value);

struct rk_reader {
    struct rk_bytes rest; /* the input that has not been read yet */
    bool has_failed;
};

/* These fail if the input is too short, or if the value is not between `min` and `max`, inclusive. */
uint8_t rk_read_u8(struct rk_reader *in, uint8_t min, uint8_t max);
uint16_t rk_read_u16(struct rk_reader *in, uint16_t min, uint16_t max);
uint32_t rk_read_u32(struct rk_reader *in, uint32_t min, uint32_t max);
uint64_t rk_read_u64(struct rk_reader *in, uint64_t min, uint64_t max);

/* Returns the next `size` bytes without copying them. Fails if the input is too short. */
struct rk_bytes rk_read_bytes(struct rk_reader *in, uint32_t size);

/* Returns RK_CORRUPT if a read has failed or if input remains. */
RK_MUST_USE enum rk_status rk_read_end(const struct rk_reader *in);

#endif
