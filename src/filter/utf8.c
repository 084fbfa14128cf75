#include "filter/utf8.h"

#include "base/utf8.h"
#include "filter/regexp_code.h"

uint32_t utf8_rune(struct rk_bytes text, uint32_t *ret_size)
{
    static const uint8_t masks[] = {0, 0x7f, 0x1f, 0x0f, 0x07};
    const uint32_t size = rk_utf8_size(text.data, text.size);

    *ret_size = size > 0 ? size : 1;
    if (size == 0) {
        return REGEXP_NO_RUNE;
    }
    uint32_t rune = text.data[0] & masks[size];
    for (uint32_t i = 1; i < size; i++) {
        rune = rune << 6 | (text.data[i] & 0x3f);
    }
    return rune;
}

uint32_t utf8_last_rune(struct rk_bytes text, uint32_t *ret_size)
{
    for (uint32_t size = 1; size <= 4 && size <= text.size; size++) {
        const struct rk_bytes tail = {.data = text.data + text.size - size, .size = size};
        if (rk_utf8_size(tail.data, size) == size) {
            return utf8_rune(tail, ret_size);
        }
    }
    *ret_size = 1;
    return REGEXP_NO_RUNE;
}
