/* backup_bytes.h -- compresses, decompresses and loads the files that tests of src/backup read. */
#ifndef RK_TESTS_SUPPORT_BACKUP_BYTES_H
#define RK_TESTS_SUPPORT_BACKUP_BYTES_H

#include <stdio.h>
#include <stdlib.h>

#include "backup/gzip.h"
#include "base/assert.h"
#include "base/buf.h"

/* Appends one gzip member. */
static inline void gzip_append(struct rk_bytes from, struct rk_buf *to)
{
    struct gzip_packer *packer = gzip_packer_new();
    bool is_over = false;

    while (!is_over) {
        uint8_t block[4096];
        const size_t size = gzip_pack(packer, &from, GZIP_END, block, sizeof(block), &is_over);
        rk_buf_append(to, block, size);
    }
    gzip_packer_free(packer);
}

/* Appends the contents of a valid gzip member. */
static inline void gunzip_append(struct rk_bytes from, struct rk_buf *to)
{
    struct gzip_unpacker *unpacker = gzip_unpacker_new();
    enum rk_status status = RK_OK;

    while (status == RK_OK) {
        uint8_t block[4096];
        size_t size = 0;
        status = gzip_unpack(unpacker, &from, block, sizeof(block), &size);
        rk_buf_append(to, block, size);
    }
    RK_ASSERT(status == RK_NOT_FOUND);
    gzip_unpacker_free(unpacker);
}

/* Appends a file of tests/data/consul. */
static inline void consul_data_load(const char *name, struct rk_buf *to)
{
    const char *top = getenv("srcdir");
    char block[4096];
    size_t size = 0;

    (void)snprintf(block, sizeof(block), "%s/tests/data/consul/%s", top != NULL ? top : ".", name);
    FILE *stream = fopen(block, "rb");
    RK_ASSERT(stream != NULL);
    do {
        size = fread(block, 1, sizeof(block), stream);
        rk_buf_append(to, block, size);
    } while (size == sizeof(block));
    (void)fclose(stream);
}

#endif
