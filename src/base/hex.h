/* hex.h -- the value of a hexadecimal digit. */
#ifndef RK_BASE_HEX_H
#define RK_BASE_HEX_H

#include "base/ascii.h"

enum { RK_HEX_NONE = 16 };

/* Accepts both cases, and returns RK_HEX_NONE for any other byte. So `rk_hex_value(byte) < base` tests for a digit of any base up to 16. */
static inline uint32_t rk_hex_value(uint8_t byte)
{
    const uint32_t digit = byte - (uint32_t)'0';
    const uint32_t letter = rk_ascii_lower(byte) - (uint32_t)'a';

    return digit < 10 ? digit : letter < 6 ? letter + 10 : RK_HEX_NONE;
}

#endif
