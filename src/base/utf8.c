#include "base/utf8.h"

static uint32_t size_by_lead(uint8_t lead)
{
    if (lead < 0x80) {
        return 1;
    }
    if (lead < 0xc2 || lead > 0xf4) {
        return 0; /* a continuation, an overlong form of ASCII, or past U+10FFFF */
    }
    if (lead < 0xe0) {
        return 2;
    }
    return lead < 0xf0 ? 3 : 4;
}

/* The second byte tells overlong forms, surrogates and what is past U+10FFFF. */
static bool second_is_legal(uint8_t lead, uint8_t second)
{
    const uint8_t low = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
    const uint8_t high = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
    return low <= second && second <= high;
}

uint32_t rk_utf8_size(const uint8_t *data, uint32_t size)
{
    const uint32_t wanted = size == 0 ? 0 : size_by_lead(data[0]);
    if (wanted > size || (wanted > 1 && !second_is_legal(data[0], data[1]))) {
        return 0;
    }
    for (uint32_t i = 2; i < wanted; i++) {
        if ((data[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    return wanted;
}

bool rk_utf8_is_text(struct rk_bytes bytes)
{
    for (uint32_t at = 0, size = 0; at < bytes.size; at += size) {
        size = rk_utf8_size(bytes.data + at, bytes.size - at);
        if (size == 0 || bytes.data[at] == '\0') {
            return false;
        }
    }
    return true;
}

uint32_t rk_utf8_prefix_size(const uint8_t *data, uint32_t size, uint32_t size_max)
{
    if (size <= size_max) {
        return size;
    }
    for (uint32_t back = 1; back <= 3 && back <= size_max; back++) {
        const uint32_t at = size_max - back;
        if (rk_utf8_size(data + at, size - at) > back) {
            return at;
        }
    }
    return size_max;
}

uint32_t rk_utf8_encode(uint32_t code, uint8_t *ret)
{
    static const uint8_t leads[] = {0x00, 0xc0, 0xe0, 0xf0};
    const uint32_t more = (uint32_t)(code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

    for (uint32_t i = more; i > 0; i--, code >>= 6) {
        ret[i] = (uint8_t)(0x80 | (code & 0x3f));
    }
    ret[0] = (uint8_t)(leads[more] | code);
    return more + 1;
}
