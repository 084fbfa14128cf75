#include "base/log_rotation.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { STDERR_SIZE_MAX = 16 << 20 };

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

bool rk_log_rotate(int fd, const char *name, uint64_t size_max)
{
    struct stat file;
    char link[32];
    char path[PATH_MAX];
    char aside[PATH_MAX + sizeof(".old")];

    if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode) || (uint64_t)file.st_size < size_max) {
        return true;
    }
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    if (realpath(link, path) == NULL) {
        return false;
    }
    if (name != NULL && strcmp(strrchr(path, '/') + 1, name) != 0) {
        return true;
    }
    (void)snprintf(aside, sizeof(aside), "%s.old", path);
    if (rename(path, aside) != 0) {
        return false;
    }
    const int fresh = open(path, O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fresh < 0) {
        const int error = errno;
        (void)rename(aside, path);
        errno = error;
        return false;
    }
    (void)!fchown(fresh, (uid_t)-1, file.st_gid); /* fails unless the process is in that group */
    (void)fchmod(fresh, file.st_mode & 0666);
    descriptors_move(fd, &file, fresh);
    (void)close(fresh);
    return true;
}

void rk_log_rotate_stderr(const char *name)
{
    (void)rk_log_rotate(STDERR_FILENO, name, STDERR_SIZE_MAX); /* the next call tries again */
}
