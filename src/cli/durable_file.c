#include "cli/durable_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/staged_file.h"

/* The stream is unbuffered, so that no copy of a key stays in freed memory. */
static bool write_and_close(struct staged_file *staged, struct rk_bytes contents)
{
    (void)setvbuf(staged->file, NULL, _IONBF, 0);
    if (contents.size > 0) {
        (void)fwrite(contents.data, 1, contents.size, staged->file);
    }
    return staged_file_close(staged);
}

int durable_file_create(const char *path, unsigned mode, struct rk_bytes contents)
{
    struct staged_file staged;
    const bool is_created = staged_file_create(&staged, path, mode) &&
                            write_and_close(&staged, contents) && staged_file_commit(&staged);

    return is_created ? 0 : errno;
}

int durable_file_write(const char *path, unsigned mode, uid_t owner, gid_t group,
                       struct rk_bytes contents)
{
    struct staged_file staged;

    if (!staged_file_open(&staged, path)) {
        return errno;
    }
    const int fd = fileno(staged.file);
    /* The system call filter of a hardened unit rejects even an fchown() that changes nothing. */
    const bool has_owner = owner != (uid_t)-1 || group != (gid_t)-1;
    if ((has_owner && fchown(fd, owner, group) != 0) || fchmod(fd, mode) != 0) {
        staged_file_discard(&staged);
        return errno;
    }
    return write_and_close(&staged, contents) && staged_file_commit(&staged) ? 0 : errno;
}

/* Keeps the owner, in case root replaces a file that only the daemon's user may read. Other users cannot
 * change a file's owner, so that failure is ignored. */
int durable_file_replace(const char *path, struct rk_bytes contents)
{
    char target[PATH_MAX];
    struct staged_file staged;
    struct stat old;

    if (realpath(path, target) == NULL || stat(target, &old) != 0 ||
        !staged_file_open(&staged, target)) {
        return errno;
    }
    const int fd = fileno(staged.file);
    if ((fchown(fd, old.st_uid, old.st_gid) != 0 && errno != EPERM) ||
        fchmod(fd, old.st_mode & ACCESSPERMS) != 0) {
        staged_file_discard(&staged);
        return errno;
    }
    return write_and_close(&staged, contents) && staged_file_commit(&staged) ? 0 : errno;
}
