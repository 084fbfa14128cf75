#include "dns/spelling.h"

#include <string.h>

#include "base/ascii.h"

static uint8_t upper(uint8_t byte)
{
    return byte >= 'a' && byte <= 'z' ? (uint8_t)(byte - ('a' - 'A')) : byte;
}

static void upper_from(struct dns_spellings *spellings, uint32_t at)
{
    for (; at < spellings->name.size; at++) {
        spellings->bytes[at] = upper(spellings->name.data[at]);
    }
}

/* Spells it as `other` for as long as it can, and returns how long. */
static uint32_t follow(struct dns_spellings *spellings, struct rk_bytes other)
{
    const struct rk_bytes name = spellings->name;
    uint32_t at = 0;

    for (; at < name.size && at < other.size && rk_ascii_lower(other.data[at]) == name.data[at];
         at++) {
        spellings->bytes[at] = other.data[at];
    }
    upper_from(spellings, at);
    return at;
}

/* To the first spelling that is not before `other`. False: all are. */
static bool leap(struct dns_spellings *spellings, struct rk_bytes other)
{
    const struct rk_bytes name = spellings->name;
    const uint32_t shared = follow(spellings, other);

    if (shared == other.size) {
        return true;
    }
    for (uint32_t at = shared < name.size ? shared + 1 : shared; at-- > 0;) {
        const uint8_t byte = name.data[at];
        if (byte > other.data[at]) {
            spellings->bytes[at] = upper(byte) > other.data[at] ? upper(byte) : byte;
            upper_from(spellings, at + 1);
            return true;
        }
    }
    return false;
}

bool dns_spellings_next(struct dns_spellings *spellings, struct rk_bytes *ret)
{
    struct rk_bytes other;

    *ret = (struct rk_bytes){.data = spellings->bytes, .size = spellings->name.size};
    if (spellings->count++ == 0) {
        upper_from(spellings, 0);
    } else if (memcmp(ret->data, spellings->name.data, ret->size) == 0) {
        return false;
    } else if (spellings->count == DNS_SPELLINGS_MAX ||
               !spellings->after(spellings->context, *ret, &other) || !leap(spellings, other)) {
        rk_bytes_copy(spellings->bytes, spellings->name);
    }
    return true;
}
