#include "base/uuid.h"

#include <string.h>

#include "base/hex.h"

bool rk_uuid_equal(const struct rk_uuid *a, const struct rk_uuid *b)
{
    return memcmp(a->bytes, b->bytes, RK_UUID_SIZE) == 0;
}

static bool has_dash_before(uint32_t byte)
{
    return byte == 4 || byte == 6 || byte == 8 || byte == 10;
}

void rk_uuid_format(const struct rk_uuid *id, char text[RK_UUID_TEXT_SIZE])
{
    static const char digits[] = "0123456789abcdef";
    char *to = text;

    for (uint32_t i = 0; i < RK_UUID_SIZE; i++) {
        if (has_dash_before(i)) {
            *to++ = '-';
        }
        *to++ = digits[id->bytes[i] >> 4];
        *to++ = digits[id->bytes[i] & 15];
    }
    *to = '\0';
}

/* Only the canonical form, in lower case, is an ID. */
static uint32_t digit_of(char digit)
{
    return digit >= 'A' && digit <= 'F' ? RK_HEX_NONE : rk_hex_value((uint8_t)digit);
}

enum rk_status rk_uuid_parse(const char *text, struct rk_uuid *ret)
{
    struct rk_uuid id;

    if (strlen(text) != RK_UUID_TEXT_SIZE - 1) {
        return RK_INVALID;
    }
    for (uint32_t i = 0; i < RK_UUID_SIZE; i++) {
        if (has_dash_before(i) && *text++ != '-') {
            return RK_INVALID;
        }
        const uint32_t high = digit_of(text[0]);
        const uint32_t low = digit_of(text[1]);
        if (high == RK_HEX_NONE || low == RK_HEX_NONE) {
            return RK_INVALID;
        }
        id.bytes[i] = (uint8_t)(high << 4 | low);
        text += 2;
    }
    *ret = id;
    return RK_OK;
}
