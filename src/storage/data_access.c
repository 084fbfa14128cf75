#include "storage/data_access.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"

enum { ENTRIES_MAX = 10000 };

static const mode_t foreign_writes = S_IWGRP | S_IWOTH;

/* A Kubernetes volume is owned by root, and the pod writes through its group. Root has full access anyway,
 * so it is a trusted owner. */
static bool is_owner_trusted(const struct stat *status, int fd)
{
    return status->st_uid == geteuid() ||
           (status->st_uid == 0 && faccessat(fd, ".", W_OK, AT_EACCESS) == 0);
}

/* Whether `name` may be left by an interrupted first start, or exists on an empty file system. */
static bool is_expected(const char *name)
{
    static const char *const names[] = {".", "..", "LOCK", "ballast", "raft.db.tmp", "lost+found"};

    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the directory contains raft.db, or else no unrelated files. */
static bool is_nodes_own(int directory)
{
    if (faccessat(directory, "raft.db", F_OK, 0) == 0) {
        return true;
    }
    const int fd = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    if (entries == NULL) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return false;
    }
    const struct dirent *entry = readdir(entries);
    for (uint32_t i = 0; entry != NULL && is_expected(entry->d_name) && i < ENTRIES_MAX; i++) {
        entry = readdir(entries);
    }
    (void)closedir(entries); /* nothing was written */
    return entry == NULL;
}

/* Rereads the mode, because fchmod() succeeds without effect on some file systems. */
static enum rk_status close_directory(const struct complaint *complaint, int fd,
                                      struct stat *status, enum data_access *ret)
{
    if (fchmod(fd, status->st_mode & S_IRWXU) == 0 && fstat(fd, status) != 0) {
        return complaint_refuse_errno(complaint, "cannot stat the directory");
    }
    if ((status->st_mode & S_IWOTH) != 0) {
        return complaint_refuse(complaint, RK_INVALID,
                                "the directory is world-writable (mode %04o), and this process "
                                "cannot change that: chmod it, or mount it with another mode",
                                (unsigned)(status->st_mode & 07777));
    }
    *ret = (status->st_mode & S_IWGRP) != 0 ? DATA_ACCESS_GROUP : DATA_ACCESS_CLOSED;
    return RK_OK;
}

enum rk_status data_access_close(const struct complaint *complaint, int fd, enum data_access *ret)
{
    struct stat status;

    if (fstat(fd, &status) != 0) {
        return complaint_refuse_errno(complaint, "cannot stat the directory");
    }
    if (!is_owner_trusted(&status, fd)) {
        return complaint_refuse(complaint, RK_INVALID,
                                "belongs to user %u, this process is user %u: change the owner "
                                "with chown, or run as the owner (in Docker, with --user)",
                                (unsigned)status.st_uid, (unsigned)geteuid());
    }
    if ((status.st_mode & foreign_writes) == 0) {
        *ret = DATA_ACCESS_OWN;
        return RK_OK;
    }
    if ((status.st_mode & S_ISVTX) != 0 || !is_nodes_own(fd)) {
        return complaint_refuse(complaint, RK_INVALID,
                                "group or others may write to it (mode %04o), and it holds other "
                                "things than a node's: name a directory of its own",
                                (unsigned)(status.st_mode & 07777));
    }
    return close_directory(complaint, fd, &status, ret);
}

void data_access_close_files(int directory)
{
    static const char *const names[] = {"LOCK",       "raft.db", "raft.db-wal",
                                        "high-water", "ballast", "snapshots"};

    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        struct stat status;
        const int fd = openat(directory, names[i], O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOFOLLOW);
        if (fd < 0) {
            continue;
        }
        if (fstat(fd, &status) == 0 && (status.st_mode & foreign_writes) != 0) {
            (void)fchmod(fd, status.st_mode & S_IRWXU); /* best effort */
        }
        (void)close(fd);
    }
}
