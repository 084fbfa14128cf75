#include "cli/security/durable_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/files.h"

/* Closes `fd`, and removes the file unless all was written. */
static int fill(int fd, const char *path, struct rk_bytes contents)
{
    if (fd < 0) {
        return errno;
    }
    errno = ENOSPC; /* a short write does not set errno */
    const int error =
        write(fd, contents.data, contents.size) == (ssize_t)contents.size && fsync(fd) == 0 ? 0
                                                                                            : errno;
    (void)close(fd);
    if (error != 0) {
        (void)unlink(path);
    }
    return error;
}

/* A directory that the user may not read, or that is on some network file systems, cannot be synced. */
static int directory_sync(const char *path)
{
    return files_sync_directory_of(path) || errno == EACCES || errno == EINVAL ? 0 : errno;
}

int durable_file_create(const char *path, unsigned mode, struct rk_bytes contents)
{
    const int error =
        fill(open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode), path, contents);

    return error != 0 ? error : directory_sync(path);
}

/* Keeps the owner, in case root replaces a file that only the daemon's user may read. Other users cannot
 * change a file's owner, so that failure is ignored. */
int durable_file_replace(const char *path, struct rk_bytes contents)
{
    char target[PATH_MAX];
    char temporary[PATH_MAX + 8];
    struct stat old;

    if (realpath(path, target) == NULL || stat(target, &old) != 0) {
        return errno;
    }
    (void)snprintf(temporary, sizeof(temporary), "%s.XXXXXX", target);
    int error = fill(mkostemp(temporary, O_CLOEXEC), temporary, contents);
    if (error == 0 &&
        !((chown(temporary, old.st_uid, old.st_gid) == 0 || errno == EPERM) &&
          chmod(temporary, old.st_mode & ACCESSPERMS) == 0 && rename(temporary, target) == 0)) {
        error = errno;
        (void)unlink(temporary);
    }
    return error != 0 ? error : directory_sync(target);
}
