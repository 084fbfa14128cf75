#include "base/codec.h"

#include "base/le.h"

void rk_write_u16(struct rk_buf *out, uint16_t value)
{
    uint8_t *to = rk_buf_extend(out, sizeof(value));
    if (to != NULL) {
        rk_le_put_u16(to, value);
    }
}

void rk_write_u32(struct rk_buf *out, uint32_t value)
{
    uint8_t *to = rk_buf_extend(out, sizeof(value));
    if (to != NULL) {
        rk_le_put_u32(to, value);
    }
}

void rk_write_u64(struct rk_buf *out, uint64_t value)
{
    uint8_t *to = rk_buf_extend(out, sizeof(value));
    if (to != NULL) {
        rk_le_put_u64(to, value);
    }
}

struct rk_bytes rk_read_bytes(struct rk_reader *in, uint32_t size)
{
    const struct rk_bytes bytes = {.data = in->rest.data, .size = size};

    if (in->has_failed || size > in->rest.size) {
        in->has_failed = true;
        return (struct rk_bytes){0};
    }
    if (size > 0) { /* empty input may be a null pointer, which allows no arithmetic */
        in->rest.data += size;
        in->rest.size -= size;
    }
    return bytes;
}

/* Returns zeros after a failure. */
static const uint8_t *read_fixed(struct rk_reader *in, uint32_t size)
{
    static const uint8_t zeros[sizeof(uint64_t)];
    const struct rk_bytes bytes = rk_read_bytes(in, size);

    return bytes.size > 0 ? bytes.data : zeros;
}

static uint64_t in_range(struct rk_reader *in, uint64_t value, uint64_t min, uint64_t max)
{
    if (value < min || value > max) {
        in->has_failed = true;
        return 0;
    }
    return value;
}

uint8_t rk_read_u8(struct rk_reader *in, uint8_t min, uint8_t max)
{
    return (uint8_t)in_range(in, *read_fixed(in, sizeof(uint8_t)), min, max);
}

uint16_t rk_read_u16(struct rk_reader *in, uint16_t min, uint16_t max)
{
    return (uint16_t)in_range(in, rk_le_u16(read_fixed(in, sizeof(uint16_t))), min, max);
}

uint32_t rk_read_u32(struct rk_reader *in, uint32_t min, uint32_t max)
{
    return (uint32_t)in_range(in, rk_le_u32(read_fixed(in, sizeof(uint32_t))), min, max);
}

uint64_t rk_read_u64(struct rk_reader *in, uint64_t min, uint64_t max)
{
    return in_range(in, rk_le_u64(read_fixed(in, sizeof(uint64_t))), min, max);
}

enum rk_status rk_read_end(const struct rk_reader *in)
{
    return in->has_failed || in->rest.size > 0 ? RK_CORRUPT : RK_OK;
}
