/* text.h -- comparisons of byte strings. */
#ifndef RK_SCHEMA_TEXT_H
#define RK_SCHEMA_TEXT_H

#include <stdbool.h>

#include "base/bytes.h"

/* Shorter strings sort first, so that most comparisons do not read the bytes. */
static inline int text_compare(struct rk_bytes a, struct rk_bytes b)
{
    if (a.size != b.size) {
        return a.size < b.size ? -1 : 1;
    }
    return a.size == 0 ? 0 : memcmp(a.data, b.data, a.size);
}

/* Removes `prefix` from the start of `text` if it is there. */
static inline bool text_take(struct rk_bytes *text, const char *prefix)
{
    const uint32_t size = (uint32_t)strlen(prefix);

    if (text->size < size || memcmp(text->data, prefix, size) != 0) {
        return false;
    }
    text->data += size;
    text->size -= size;
    return true;
}

#endif
