#include "base/log_rotation.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"

enum { STDERR_SIZE_MAX = 16 << 20, NAME_SIZE = PATH_MAX + 32, STAMP_SIZE = 64 };

/* The file rotation-NAME.state exists if the log was begun by a program that rotates it. It holds the stamp of the
 * NAME.old that may be replaced. */
static int record_open(const char *path, int flags)
{
    const char *name = strrchr(path, '/') + 1;
    char record[NAME_SIZE];

    (void)snprintf(record, sizeof(record), "%.*srotation-%s.state", (int)(name - path), path, name);
    return open(record, flags | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0600);
}

static void record_create(const char *path)
{
    const int record = record_open(path, O_CREAT);

    if (record >= 0) {
        (void)close(record);
    }
}

/* Returns false if there is no such file. All stamps have the same length. */
static bool stamp_of(const char *path, char ret[STAMP_SIZE])
{
    struct stat file;

    return lstat(path, &file) == 0 &&
           snprintf(ret, STAMP_SIZE, "%20lld %20lld.%09ld\n", (long long)file.st_size,
                    (long long)file.st_mtim.tv_sec, file.st_mtim.tv_nsec) > 0;
}

/* Gives `old` an unused name, unless the record shows that it may be replaced. */
static bool foreign_keep(const char *path, const char *old, int record)
{
    char recorded[STAMP_SIZE] = "";
    char stamp[STAMP_SIZE];
    char kept[NAME_SIZE];
    uint32_t number = 0;

    if (!stamp_of(old, stamp) || (record >= 0 && pread(record, recorded, STAMP_SIZE - 1, 0) > 0 &&
                                  strcmp(recorded, stamp) == 0)) {
        return true;
    }
    do {
        (void)snprintf(kept, sizeof(kept), "%s.kept-%u", path, ++number);
    } while (stamp_of(kept, stamp));
    if (rename(old, kept) != 0) {
        return false;
    }
    rk_log(RK_LOG_INFO, "log", "file_kept", RK_TEXT("path", kept), RK_END);
    return true;
}

/* A standard stream that shares the file would keep its space in use. */
static void descriptors_move(int fd, const struct stat *old, int fresh)
{
    for (int stream = STDOUT_FILENO; stream <= STDERR_FILENO; stream++) {
        struct stat file;
        if (fstat(stream, &file) == 0 && file.st_dev == old->st_dev && file.st_ino == old->st_ino) {
            (void)dup2(fresh, stream);
        }
    }
    if (fd > STDERR_FILENO) {
        (void)dup3(fresh, fd, O_CLOEXEC);
    }
}

static bool replace(int fd, const struct stat *file, const char *path, int record)
{
    char aside[NAME_SIZE];
    char stamp[STAMP_SIZE];

    (void)snprintf(aside, sizeof(aside), "%s.old", path);
    if (!foreign_keep(path, aside, record) || rename(path, aside) != 0) {
        return false;
    }
    const int fresh = open(path, O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fresh < 0) {
        const int error = errno;
        (void)rename(aside, path);
        errno = error;
        return false;
    }
    (void)!fchown(fresh, (uid_t)-1, file->st_gid); /* fails unless the process is in that group */
    (void)fchmod(fresh, file->st_mode & 0666);
    descriptors_move(fd, file, fresh);
    (void)close(fresh);
    if (record < 0) {
        record_create(path);
    } else if (stamp_of(aside, stamp)) {
        (void)!pwrite(record, stamp, strlen(stamp), 0); /* after a failure, the file is kept */
    }
    return true;
}

bool rk_log_rotate(int fd, const char *name, uint64_t size_max)
{
    struct stat file;
    char link[32];
    char path[PATH_MAX];

    if (size_max == 0 || fstat(fd, &file) != 0 || !S_ISREG(file.st_mode) ||
        (file.st_size > 0 && (uint64_t)file.st_size < size_max)) {
        return true;
    }
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    if (realpath(link, path) == NULL) {
        return file.st_size == 0;
    }
    if (name != NULL && strcmp(strrchr(path, '/') + 1, name) != 0) {
        return true;
    }
    if (file.st_size == 0) {
        record_create(path);
        return true;
    }
    const int record = record_open(path, 0);
    const bool is_replaced = replace(fd, &file, path, record);
    if (record >= 0) {
        (void)close(record);
    }
    return is_replaced;
}

void rk_log_rotate_stderr(const char *name)
{
    (void)rk_log_rotate(STDERR_FILENO, name, STDERR_SIZE_MAX); /* the next call tries again */
}
