/* le.h -- unaligned little-endian integers, as used on disk and on the wire. */
#ifndef RK_BASE_LE_H
#define RK_BASE_LE_H

#include <stdint.h>

static inline uint16_t rk_le_u16(const uint8_t *from)
{
    return (uint16_t)(from[0] | (unsigned)from[1] << 8);
}

static inline uint32_t rk_le_u32(const uint8_t *from)
{
    return (uint32_t)from[0] | (uint32_t)from[1] << 8 | (uint32_t)from[2] << 16 |
           (uint32_t)from[3] << 24;
}

static inline uint64_t rk_le_u64(const uint8_t *from)
{
    return (uint64_t)rk_le_u32(from) | (uint64_t)rk_le_u32(from + 4) << 32;
}

static inline void rk_le_put_u16(uint8_t *to, uint16_t value)
{
    to[0] = (uint8_t)value;
    to[1] = (uint8_t)(value >> 8);
}

static inline void rk_le_put_u32(uint8_t *to, uint32_t value)
{
    rk_le_put_u16(to, (uint16_t)value);
    rk_le_put_u16(to + 2, (uint16_t)(value >> 16));
}

static inline void rk_le_put_u64(uint8_t *to, uint64_t value)
{
    rk_le_put_u32(to, (uint32_t)value);
    rk_le_put_u32(to + 4, (uint32_t)(value >> 32));
}

#endif
