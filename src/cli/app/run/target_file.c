#include "cli/app/run/target_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/heap.h"
#include "cli/output.h"

enum { TEXT_SIZE_MAX = 64 << 20, OPEN_FLAGS = O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK };

/* Returns the last part of the path. */
static const char *path_split(const char *path, char ret_directory[PATH_MAX])
{
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;

    (void)snprintf(ret_directory, PATH_MAX, "%.*s.", (int)(name - path), path);
    return name;
}

/* A relative path works even if the user may not search a parent of the working directory. realpath() fails then, but
 * the kernel still knows the name of an open directory. */
static bool directory_resolve(const char *directory, char ret[PATH_MAX])
{
    char link[32];

    if (realpath(directory, ret) != NULL) {
        return true;
    }
    const int fd = errno == EACCES ? open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return false;
    }
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    const ssize_t size = readlink(link, ret, PATH_MAX - 1);
    (void)close(fd);
    ret[size > 0 ? size : 0] = '\0';
    errno = EACCES;
    return ret[0] == '/';
}

bool target_file_resolve(const char *path, char ret[PATH_MAX])
{
    char directory[PATH_MAX];
    const char *name = path_split(path, directory);

    if (!directory_resolve(directory, ret)) {
        return false;
    }
    const size_t size = strcmp(ret, "/") != 0 ? strlen(ret) : 0;
    errno = ENAMETOOLONG;
    return (size_t)snprintf(ret + size, PATH_MAX - size, "/%s", name) < PATH_MAX - size;
}

bool target_file_open(struct target_file *file, const char *path)
{
    *file = (struct target_file){.path = path, .lock = -1};
    rk_buf_init(&file->text, TEXT_SIZE_MAX);
    return target_file_resolve(path, file->absolute);
}

void target_file_close(struct target_file *file)
{
    staged_file_discard(&file->staged);
    rk_buf_done(&file->text);
    if (file->lock >= 0) {
        (void)close(file->lock);
    }
}

static bool is_mount_point(const char *path)
{
    struct statx status;

    return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, 0, &status) == 0 &&
           (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/* A rename would lose a lock on the file, and a lock file would stay behind. So the lock is on a byte of the directory
 * that the name selects. A mount point is locked itself, because each container sees it in a different directory. */
bool target_file_claim(struct target_file *file)
{
    char directory[PATH_MAX];
    const char *name = path_split(file->path, directory);
    const bool is_mounted = is_mount_point(file->path);
    struct flock range = {.l_type = F_RDLCK,
                          .l_whence = SEEK_SET,
                          .l_start = is_mounted ? 0 : rk_crc32c(0, name, strlen(name)) / 2,
                          .l_len = 1};

    file->lock = open(is_mounted ? file->path : directory, O_RDONLY | OPEN_FLAGS);
    if (file->lock < 0 || fcntl(file->lock, F_OFD_SETLK, &range) != 0) {
        return true; /* a file system without locks must not prevent the start */
    }
    /* A directory takes only shared locks, but a test for an exclusive one finds those of others. */
    range.l_type = F_WRLCK;
    return fcntl(file->lock, F_OFD_GETLK, &range) != 0 || range.l_type == F_UNLCK;
}

bool target_file_is_replaceable(const struct target_file *file)
{
    struct stat status;

    return lstat(file->path, &status) != 0 || S_ISREG(status.st_mode);
}

bool target_file_is_current(const struct target_file *file)
{
    const size_t size = file->text.size;
    const int fd = open(file->path, O_RDONLY | OPEN_FLAGS);

    if (fd < 0) {
        return false;
    }
    void *contents = rk_heap_alloc(size + 1);
    const bool is_current = read(fd, contents, size + 1) == (ssize_t)size &&
                            (size == 0 || memcmp(contents, file->text.data, size) == 0);
    rk_heap_free(contents);
    (void)close(fd);
    return is_current;
}

static bool is_writable(const char *path)
{
    return access(path, W_OK) == 0;
}

/* Returns false if the group cannot be kept. The new group then has only the access that everyone had. */
static bool permissions_copy(int fd, const struct stat *old)
{
    const mode_t mode = old->st_mode & ACCESSPERMS;
    const mode_t without_group = (mode & (S_IRWXU | S_IRWXO)) | (mode & S_IRWXO) << 3;
    const bool has_group =
        fchown(fd, old->st_uid, old->st_gid) == 0 || fchown(fd, (uid_t)-1, old->st_gid) == 0;

    (void)fchmod(fd, has_group ? mode : without_group);
    return has_group;
}

/* In a directory such as /tmp, another user may have created the file in order to read the settings. A rename over it
 * would fail, and neither a copy of its mode nor a write in place may get around that. Root may rename. */
static bool is_protected_by_sticky_bit(const char *path, const struct stat *old)
{
    const uid_t user = geteuid();
    char directory[PATH_MAX];
    struct stat parent;

    (void)path_split(path, directory);
    return user != 0 && old->st_uid != user && stat(directory, &parent) == 0 &&
           (parent.st_mode & S_ISVTX) != 0 && parent.st_uid != user;
}

bool target_file_prepare(struct target_file *file)
{
    struct staged_file *staged = &file->staged;
    struct stat old;
    const bool exists = lstat(file->path, &old) == 0;

    if (is_mount_point(file->path)) {
        return is_writable(file->path);
    }
    if (exists && is_protected_by_sticky_bit(file->path, &old)) {
        errno = EPERM;
        return false;
    }
    if (!staged_file_open(staged, file->path)) {
        return exists && (errno == EACCES || errno == EROFS) && is_writable(file->path);
    }
    if (exists && !permissions_copy(fileno(staged->file), &old) && is_writable(file->path)) {
        staged_file_discard(staged);
        return true;
    }
    output_bytes(staged->file, rk_buf_bytes(&file->text));
    return staged_file_close(staged);
}

/* Reserves the space first, so that a full disk leaves the old contents. */
static bool contents_overwrite(int fd, struct rk_bytes text)
{
    if (fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, text.size) != 0 &&
        (errno == ENOSPC || errno == EDQUOT)) {
        return false;
    }
    errno = ENOSPC; /* the cause of a short write */
    return (text.size == 0 || write(fd, text.data, text.size) == (ssize_t)text.size) &&
           ftruncate(fd, text.size) == 0 && fsync(fd) == 0;
}

bool target_file_replace(struct target_file *file)
{
    if (file->staged.path[0] != '\0') {
        const bool is_renamed = staged_file_commit(&file->staged);
        /* Before Linux 5.8, only this error reveals a mount point. */
        if (is_renamed || errno != EBUSY) {
            return is_renamed;
        }
    }
    const int fd = open(file->path, O_WRONLY | OPEN_FLAGS);
    if (fd < 0) {
        return false;
    }
    const bool is_written = contents_overwrite(fd, rk_buf_bytes(&file->text));
    return close(fd) == 0 && is_written;
}
