#include "filter/utf8.h"

#include "base/utf8.h"
#include "filter/regexp_code.h"

uint32_t utf8_rune(struct rk_bytes text, uint32_t *ret_size)
{
    uint32_t rune = text.data[0];
    /* A match decodes every character, so ASCII avoids the call into the library. */
    const uint32_t size = rune < 0x80 ? 1 : rk_utf8_decode(text, &rune);

    *ret_size = size > 0 ? size : 1;
    return size > 0 ? rune : REGEXP_NO_RUNE;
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
