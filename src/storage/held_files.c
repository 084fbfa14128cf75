#include "storage/held_files.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/assert.h"
#include "base/heap.h"

enum { HELD_FILES_MAX = 8, PATH_SIZE_MAX = 4096 + 256 };

struct held_file {
    char *path; /* NULL if the file did not exist */
    dev_t device;
    ino_t inode;
};

struct held_files {
    struct held_file files[HELD_FILES_MAX];
    uint32_t count;
    _Atomic(const char *) lost;
};

struct held_files *held_files_new(const char *directory, const char *const *names, uint32_t count)
{
    struct held_files *held = rk_heap_zalloc(1, sizeof(*held));
    char path[PATH_SIZE_MAX];

    RK_ASSERT(count <= HELD_FILES_MAX);
    held->count = count;
    for (uint32_t i = 0; i < count; i++) {
        struct stat status;
        const int size = snprintf(path, sizeof(path), "%s/%s", directory, names[i]);
        RK_ASSERT(size > 0 && (size_t)size < sizeof(path));
        if (stat(path, &status) == 0) {
            held->files[i] = (struct held_file){rk_heap_text(path), status.st_dev, status.st_ino};
        }
    }
    return held;
}

/* Avoids querying timestamps. After such a query, Linux 6.13 and later give the next write a fine-grained
 * timestamp, so every transaction would also dirty the inode. */
static bool is_there_untimed(const struct held_file *file)
{
    struct statx status;

    return statx(AT_FDCWD, file->path, 0, STATX_INO, &status) == 0 &&
           status.stx_ino == file->inode &&
           makedev(status.stx_dev_major, status.stx_dev_minor) == file->device;
}

/* Falls back to stat(), since a sandbox may deny statx(). A path that fails both counts as lost. */
static bool is_there(const struct held_file *file)
{
    struct stat status;

    return file->path == NULL || is_there_untimed(file) ||
           (stat(file->path, &status) == 0 && status.st_ino == file->inode &&
            status.st_dev == file->device);
}

bool held_files_are_there(struct held_files *held, uint32_t count)
{
    RK_ASSERT(count <= held->count);
    for (uint32_t i = 0; i < count && held_files_lost(held) == NULL; i++) {
        if (!is_there(&held->files[i])) {
            atomic_store(&held->lost, held->files[i].path);
        }
    }
    return held_files_lost(held) == NULL;
}

const char *held_files_lost(const struct held_files *held)
{
    return atomic_load(&held->lost);
}

void held_files_free(struct held_files *held)
{
    if (held == NULL) {
        return;
    }
    for (uint32_t i = 0; i < held->count; i++) {
        rk_heap_free(held->files[i].path);
    }
    rk_heap_free(held);
}
