/* bytes.h -- presents strings and buffers as the input of the code under test. */
#ifndef RK_TESTS_SUPPORT_BYTES_H
#define RK_TESTS_SUPPORT_BYTES_H

#include <string.h>

#include "base/buf.h"
#include "base/status.h"

static inline struct rk_bytes bytes_of(const char *text)
{
    return (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)};
}

/* A read callback for snapshots and backups. `source` is a struct rk_bytes. */
static inline enum rk_status read_from_bytes(void *source, uint64_t offset, uint8_t *to,
                                             size_t size, size_t *ret_size)
{
    const struct rk_bytes *from = source;
    const size_t left = offset < from->size ? from->size - (size_t)offset : 0;

    *ret_size = size < left ? size : left;
    if (*ret_size > 0) {
        memcpy(to, from->data + offset, *ret_size);
    }
    return RK_OK;
}

/* Like read_from_bytes(), but `source` is a struct rk_buf. */
static inline enum rk_status read_from_buf(void *source, uint64_t offset, uint8_t *to, size_t size,
                                           size_t *ret_size)
{
    const struct rk_buf *from = source;
    struct rk_bytes bytes = {.data = from->data, .size = (uint32_t)from->size};

    return read_from_bytes(&bytes, offset, to, size, ret_size);
}

#endif
