/* slice.h -- searches in byte slices, which may be empty or contain NUL. Thread: any. */
#ifndef RK_BASE_TEXT_SLICE_H
#define RK_BASE_TEXT_SLICE_H

#include "base/bytes.h"

static inline struct rk_bytes text_between(const uint8_t *begin, const uint8_t *end)
{
    return (struct rk_bytes){.data = begin, .size = (uint32_t)(end - begin)};
}

static inline bool text_has_byte(struct rk_bytes text, uint8_t byte)
{
    return text.size > 0 && memchr(text.data, byte, text.size) != NULL;
}

static inline bool text_contains(struct rk_bytes text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

static inline bool text_ends_with(struct rk_bytes text, const char *end)
{
    const size_t size = strlen(end);

    return text.size >= size && memcmp(text.data + text.size - size, end, size) == 0;
}

/* Strips leading and trailing whitespace and control characters. */
static inline struct rk_bytes text_trim(struct rk_bytes text)
{
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    while (text.size > 0 && text.data[0] <= ' ') {
        text.data++;
        text.size--;
    }
    return text;
}

#endif
