/* doors_spool.c -- in-memory fake of the spool for large bodies. A crash frees it with the host's heap. */
#include <string.h>

#include "base/buf.h"
#include "base/heap.h"
#include "storage/spool.h"

enum { SIZE_MAX_HERE = 1 << 20 };

struct spool {
    struct rk_buf bytes;
};

enum rk_status spool_open(const char *directory, struct spool **ret)
{
    (void)directory;
    *ret = rk_heap_zalloc(1, sizeof(**ret));
    rk_buf_init(&(*ret)->bytes, SIZE_MAX_HERE);
    return RK_OK;
}

void spool_close(struct spool *spool)
{
    if (spool != NULL) {
        rk_buf_done(&spool->bytes);
        rk_heap_free(spool);
    }
}

enum rk_status spool_append(struct spool *spool, const uint8_t *data, size_t size)
{
    rk_buf_append(&spool->bytes, data, size);
    return rk_buf_status(&spool->bytes);
}

uint64_t spool_size(const struct spool *spool)
{
    return spool->bytes.size;
}

enum rk_status spool_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                          size_t *ret_size)
{
    const struct rk_buf *bytes = &((const struct spool *)context)->bytes;
    const size_t left = offset < bytes->size ? bytes->size - (size_t)offset : 0;

    *ret_size = size < left ? size : left;
    if (*ret_size > 0) {
        memcpy(to, bytes->data + offset, *ret_size);
    }
    return RK_OK;
}
