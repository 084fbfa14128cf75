#include "base/utf8.h"

#include <unistr.h>

uint32_t rk_utf8_decode(struct rk_bytes text, uint32_t *ret_code)
{
    const int size = text.size > 0 ? u8_mbtoucr(ret_code, text.data, text.size) : 0;

    return size > 0 ? (uint32_t)size : 0;
}

uint32_t rk_utf8_size(const uint8_t *data, uint32_t size)
{
    uint32_t code = 0;

    return rk_utf8_decode((struct rk_bytes){data, size}, &code);
}

uint32_t rk_utf8_text_size(struct rk_bytes bytes)
{
    if (bytes.size == 0) {
        return 0;
    }
    const uint8_t *invalid = u8_check(bytes.data, bytes.size);
    const size_t size = invalid != NULL ? (size_t)(invalid - bytes.data) : bytes.size;
    return (uint32_t)strnlen((const char *)bytes.data, size);
}

bool rk_utf8_is_text(struct rk_bytes bytes)
{
    return rk_utf8_text_size(bytes) == bytes.size;
}

struct rk_bytes rk_utf8_skip_mark(struct rk_bytes text)
{
    const struct rk_bytes mark = rk_bytes_of(RK_UTF8_MARK);

    return rk_bytes_has_prefix(text, mark)
               ? (struct rk_bytes){text.data + mark.size, text.size - mark.size}
               : text;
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
    *ret = 0xff;
    const int size = u8_uctomb(ret, code, RK_UTF8_SIZE_MAX);
    return size > 0 ? (uint32_t)size : 1;
}
