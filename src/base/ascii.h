/* ascii.h -- case conversion that does not depend on the locale. */
#ifndef RK_BASE_ASCII_H
#define RK_BASE_ASCII_H

#include <stdint.h>

static inline uint8_t rk_ascii_lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte - 'A' + 'a') : byte;
}

#endif
