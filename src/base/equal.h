/* equal.h -- exact comparison of byte strings. It is not constant-time, so do not use it for secrets. */
#ifndef RK_BASE_EQUAL_H
#define RK_BASE_EQUAL_H

#include "base/bytes.h"

static inline bool rk_bytes_equal(struct rk_bytes a, struct rk_bytes b)
{
    return a.size == b.size && rk_bytes_has_prefix(a, b);
}

static inline bool rk_bytes_equal_text(struct rk_bytes bytes, const char *text)
{
    return rk_bytes_equal(bytes, rk_bytes_of(text));
}

#endif
