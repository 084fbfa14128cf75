#include "cli/backup_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "encryption/keyring.h"
#include "storage/files.h"
#include "storage/spool.h"

enum { PIECE_SIZE = 64 * 1024 };

static enum rk_status spool_make(struct backup_disk *disk)
{
    const char *directory = getenv("TMPDIR");

    /* A piped backup may be plaintext that another tool keeps encrypted. */
    keyring_use_temporary_key();
    return spool_open(directory != NULL && *directory != '\0' ? directory : "/tmp", &disk->spool);
}

static bool is_dash(const char *path)
{
    return strcmp(path, "-") == 0;
}

/* --- read --- */

static enum rk_status read_to_the_end(struct backup_disk *disk, FILE *from)
{
    uint8_t piece[PIECE_SIZE];
    enum rk_status status = spool_make(disk);
    size_t size = 1;

    while (status == RK_OK && size > 0) {
        size = fread(piece, 1, sizeof(piece), from);
        status = ferror(from) != 0 ? RK_IO : spool_append(disk->spool, piece, size);
        disk->size += size;
    }
    return status;
}

enum rk_status backup_disk_open(struct backup_disk *disk, const char *path, FILE *in)
{
    struct stat info;

    *disk = (struct backup_disk){.fd = -1};
    if (is_dash(path)) {
        return read_to_the_end(disk, in);
    }
    disk->fd = open(path, O_RDONLY | O_CLOEXEC);
    if (disk->fd < 0 || fstat(disk->fd, &info) != 0) {
        return files_status(errno);
    }
    if (S_ISDIR(info.st_mode)) {
        errno = EISDIR;
        return RK_INVALID;
    }
    disk->size = S_ISREG(info.st_mode) ? (uint64_t)info.st_size : 0;
    if (S_ISREG(info.st_mode)) {
        return RK_OK;
    }
    FILE *stream = fdopen(disk->fd, "rb");
    disk->fd = -1;
    const enum rk_status status = read_to_the_end(disk, stream);
    (void)fclose(stream);
    return status;
}

enum rk_status backup_disk_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                                size_t *ret_size)
{
    const struct backup_disk *disk = context;
    ssize_t got = -1;

    if (disk->spool != NULL) {
        return spool_read(disk->spool, offset, to, size, ret_size);
    }
    do {
        got = pread(disk->fd, to, size, (off_t)offset);
    } while (got < 0 && errno == EINTR);
    *ret_size = got > 0 ? (size_t)got : 0;
    return got < 0 ? RK_IO : RK_OK;
}

/* --- made --- */

/* Opened before anything is asked for: whoever may not write there hears it at once. */
static enum rk_status through_create(struct backup_disk *disk, const char *path, FILE *out)
{
    disk->is_ours = !is_dash(path);
    disk->through = disk->is_ours ? fopen(path, "wbe") : out;
    return disk->through != NULL ? spool_make(disk) : files_status(errno);
}

static enum rk_status plain_create(struct backup_disk *disk)
{
    (void)snprintf(disk->temporary, sizeof(disk->temporary), "%s.part-%ld", disk->path,
                   (long)getpid());
    disk->fd = open(disk->temporary, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (disk->fd < 0) {
        disk->temporary[0] = '\0';
        return files_status(errno);
    }
    return RK_OK;
}

/* Where `path` leads to, through links. False: errno says why, for a link to nothing ENOENT. */
static bool path_resolve(struct backup_disk *disk, const char *path)
{
    struct stat info;

    if (lstat(path, &info) == 0 && S_ISLNK(info.st_mode)) {
        return realpath(path, disk->path) != NULL;
    }
    errno = ENAMETOOLONG;
    return (size_t)snprintf(disk->path, sizeof(disk->path), "%s", path) < sizeof(disk->path);
}

enum rk_status backup_disk_create(struct backup_disk *disk, const char *path, FILE *out)
{
    struct stat info;

    *disk = (struct backup_disk){.fd = -1};
    if (is_dash(path)) {
        return through_create(disk, path, out);
    }
    if (stat(path, &info) == 0 && S_ISDIR(info.st_mode)) {
        errno = EISDIR;
        return RK_INVALID;
    }
    if (stat(path, &info) == 0 && !S_ISREG(info.st_mode)) {
        return through_create(disk, path, out);
    }
    return path_resolve(disk, path) ? plain_create(disk) : files_status(errno);
}

enum rk_status backup_disk_append(struct backup_disk *disk, struct rk_bytes bytes)
{
    size_t done = 0;

    disk->size += bytes.size;
    if (disk->spool != NULL) {
        return spool_append(disk->spool, bytes.data, bytes.size);
    }
    while (done < bytes.size) {
        const ssize_t written = write(disk->fd, bytes.data + done, bytes.size - done);
        if (written < 0 && errno != EINTR) {
            return files_status(errno);
        }
        done += written > 0 ? (size_t)written : 0;
    }
    return RK_OK;
}

static enum rk_status write_through(struct backup_disk *disk)
{
    uint8_t piece[PIECE_SIZE];
    size_t size = 0;

    for (uint64_t done = 0; done < disk->size; done += size) {
        if (spool_read(disk->spool, done, piece, sizeof(piece), &size) != RK_OK || size == 0 ||
            fwrite(piece, 1, size, disk->through) != size) {
            return files_status(errno);
        }
    }
    return fflush(disk->through) == 0 ? RK_OK : files_status(errno);
}

enum rk_status backup_disk_publish(struct backup_disk *disk)
{
    if (disk->through != NULL) {
        return write_through(disk);
    }
    if (fsync(disk->fd) != 0 || rename(disk->temporary, disk->path) != 0) {
        return files_status(errno);
    }
    disk->temporary[0] = '\0';
    return files_sync_directory_of(disk->path) ? RK_OK : files_status(errno);
}

void backup_disk_close(struct backup_disk *disk)
{
    if (disk->fd >= 0) {
        (void)close(disk->fd);
    }
    if (disk->temporary[0] != '\0') {
        (void)unlink(disk->temporary);
    }
    if (disk->is_ours && disk->through != NULL) {
        (void)fclose(disk->through);
    }
    spool_close(disk->spool);
}
