#include "storage/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "storage/files.h"
#include "storage/sealed_file.h"

struct spool {
    struct sealed_writer file;
    uint64_t size;
};

/* Not every file system makes files without a name. */
static int open_named(const char *directory)
{
    char path[4096];
    const int used = snprintf(path, sizeof(path), "%s/spool-XXXXXX", directory);

    if (used < 0 || (size_t)used >= sizeof(path)) {
        errno = ENAMETOOLONG;
        return -1;
    }
    const int fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0) {
        (void)unlink(path);
    }
    return fd;
}

enum rk_status spool_open(const char *directory, struct spool **ret)
{
    int fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

    if (fd < 0 && (errno == EOPNOTSUPP || errno == EISDIR)) {
        fd = open_named(directory);
    }
    if (fd < 0) {
        return files_status(errno);
    }
    *ret = rk_heap_zalloc(1, sizeof(**ret));
    sealed_writer_init(&(*ret)->file, fd);
    return RK_OK;
}

void spool_close(struct spool *spool)
{
    if (spool != NULL) {
        (void)close(spool->file.fd);
        sealed_writer_done(&spool->file);
        rk_heap_free(spool);
    }
}

enum rk_status spool_append(struct spool *spool, const uint8_t *data, size_t size)
{
    RK_ASSERT(size <= UINT32_MAX);
    const enum rk_status status =
        sealed_writer_append(&spool->file, (struct rk_bytes){data, (uint32_t)size});

    spool->size += status == RK_OK ? size : 0;
    return status;
}

uint64_t spool_size(const struct spool *spool)
{
    return spool->size;
}

enum rk_status spool_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                          size_t *ret_size)
{
    const struct spool *spool = context;

    *ret_size = 0;
    return sealed_writer_read(&spool->file, offset, to, size, ret_size);
}
