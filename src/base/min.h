/* min.h -- the minimum and maximum of two unsigned integers. */
#ifndef RK_BASE_MIN_H
#define RK_BASE_MIN_H

#include <stdint.h>

static inline uint32_t rk_min_u32(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static inline uint64_t rk_min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t rk_max_u64(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

#endif
