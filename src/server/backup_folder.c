#include "server/backup_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/min.h"
#include "storage/files.h"

#define UNDO_NAME       "before-restore"
#define CLUSTER_PATTERN "[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define NAME_TIME       "%Y%m%dT%H%M%SZ"

enum {
    BLOCK_SIZE = 64 << 10,
    SYNC_SIZE = 4 << 20, /* one large sync would delay those of the Raft log */
    /* The margin below which `raftkv doctor` reports disk-filling. */
    MARGIN_MAX = 256 << 20,
    MARGIN_DIVISOR = 4,
    DISPLACED_MAX = 2, /* by one backup, for lack of space */
    EXTRAS_MAX = 16,   /* backups that restores may add, of each kind */
};

/* -- names -- */

const char *backup_folder_path(const struct backup_folder *folder, uint64_t made_ms, char *ret)
{
    const time_t made_s = (time_t)(made_ms / 1000);
    struct tm parts = {0};
    char start[64] = "";

    (void)gmtime_r(&made_s, &parts);
    (void)strftime(start, sizeof(start), NAME_TIME, &parts);
    if (snprintf(ret, PATH_MAX, "%s/%s-%s-%s-%.8s.rkb", folder->path,
                 folder->is_undo ? UNDO_NAME : "raftkv", start, folder->about.node,
                 folder->about.cluster_id) >= PATH_MAX) {
        ret[0] = '\0';
    }
    return ret;
}

/* Returns 0 unless this node would have given a backup that name. */
static uint64_t time_of(const struct backup_folder *folder, const char *name)
{
    struct tm parts = {0};
    char path[PATH_MAX];

    if (strptime(name + strcspn(name, "0123456789"), NAME_TIME, &parts) == NULL) {
        return 0;
    }
    const uint64_t made_ms = (uint64_t)timegm(&parts) * 1000;
    const char *slash = strrchr(backup_folder_path(folder, made_ms, path), '/');
    return slash != NULL && strcmp(slash + 1, name) == 0 ? made_ms : 0;
}

struct listing {
    uint32_t count;
    uint64_t oldest_ms;
    uint64_t second_oldest_ms;
    uint64_t newest_ms;       /* that is not from the future */
    uint64_t first_future_ms; /* 0: none */
};

/* Lists the node's backups other than that of `except_ms`. */
static struct listing list(const struct backup_folder *folder, uint64_t except_ms)
{
    struct listing listing = {.oldest_ms = UINT64_MAX, .second_oldest_ms = UINT64_MAX};
    DIR *entries = opendir(folder->path);

    if (entries == NULL) {
        return listing;
    }
    for (const struct dirent *it = readdir(entries); it != NULL; it = readdir(entries)) {
        const uint64_t made_ms = time_of(folder, it->d_name);
        struct stat file;
        if (made_ms == 0 || made_ms == except_ms ||
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() cannot fail here */
            fstatat(dirfd(entries), it->d_name, &file, 0) != 0) {
            continue;
        }
        listing.count++;
        listing.second_oldest_ms =
            rk_min_u64(listing.second_oldest_ms, rk_max_u64(listing.oldest_ms, made_ms));
        listing.oldest_ms = rk_min_u64(listing.oldest_ms, made_ms);
        if (made_ms <= folder->about.made_ms) {
            listing.newest_ms = rk_max_u64(listing.newest_ms, made_ms);
        } else if (listing.first_future_ms == 0 || made_ms < listing.first_future_ms) {
            listing.first_future_ms = made_ms;
        }
    }
    (void)closedir(entries);
    return listing;
}

uint64_t backup_folder_newest_ms(const struct backup_folder *folder)
{
    return list(folder, 0).newest_ms;
}

/* -- space -- */

/* Returns how many bytes are missing to write `size` and still have room for a snapshot and the margin. Bytes that are
 * `freed_later` count for up to half of the margin, of which the node's writes need a quarter. */
static uint64_t shortfall(const struct backup_folder *folder, uint64_t size, uint64_t freed_later)
{
    struct statvfs space;

    if (statvfs(folder->path, &space) != 0 || space.f_blocks == 0) {
        return 0;
    }
    const uint64_t margin =
        rk_min_u64(MARGIN_MAX, (uint64_t)space.f_blocks * space.f_frsize / MARGIN_DIVISOR);
    /* A restore fails without its undo, which therefore spares only what the node cannot do without. */
    const uint64_t needed =
        size + (folder->is_apart ? 0 : folder->state_size) +
        (folder->is_undo ? margin / 4 : margin - rk_min_u64(freed_later, margin / 2));
    return needed - rk_min_u64(needed, (uint64_t)space.f_bavail * space.f_frsize);
}

/* Selects the file that goes next for lack of space: an undo file between the first and the last, or else the oldest
 * of either kind. Returns its time, or 0 if there is none. */
static uint64_t displaced_next(const struct backup_folder *folder, uint64_t except_ms,
                               char *ret_path)
{
    struct backup_folder kind = *folder;

    kind.is_undo = true;
    const struct listing undos = list(&kind, except_ms);
    const uint64_t oldest_ms = list(folder, except_ms).oldest_ms;
    const uint64_t undo_ms = undos.count > 2 ? undos.second_oldest_ms : undos.oldest_ms;
    kind.is_undo = undos.count > 2 || undo_ms < oldest_ms;
    const uint64_t made_ms = kind.is_undo ? undo_ms : oldest_ms;
    (void)backup_folder_path(&kind, made_ms, ret_path);
    return made_ms == UINT64_MAX ? 0 : made_ms;
}

static uint64_t displaceable_size(const struct backup_folder *folder)
{
    char path[PATH_MAX];
    struct stat file;
    uint64_t made_ms = 0;
    uint64_t size = 0;

    for (uint32_t i = 0; i < DISPLACED_MAX && !folder->is_extra; i++) {
        made_ms = displaced_next(folder, made_ms, path);
        size += made_ms != 0 && lstat(path, &file) == 0 ? (uint64_t)file.st_size : 0;
    }
    return size;
}

/* The space that is still `missing` is computed, because a file system may show freed space late. Backups from the
 * future predate a change of the clock, and would hold their places for ever if they did not count as the oldest. */
static int prune(const struct backup_folder *folder, uint64_t missing)
{
    const uint64_t now_ms = folder->about.made_ms;
    const uint32_t others_max = folder->is_undo ? 0 : folder->keep_count - 1;
    const uint64_t life_ms = folder->keep_count * folder->interval_ms;
    char path[PATH_MAX];

    for (uint32_t displaced_count = 0;;) {
        const struct listing old = list(folder, now_ms - now_ms % 1000);
        const bool takes_future = old.count > others_max && old.first_future_ms != 0;
        const bool is_expired = old.count > others_max + EXTRAS_MAX ||
                                (old.count > others_max && !folder->is_extra &&
                                 (takes_future || old.oldest_ms + life_ms <= now_ms));
        if (is_expired) {
            (void)backup_folder_path(folder, takes_future ? old.first_future_ms : old.oldest_ms,
                                     path);
        } else if (missing == 0 || displaced_count++ == DISPLACED_MAX ||
                   displaced_next(folder, now_ms - now_ms % 1000, path) == 0) {
            return 0;
        }
        struct stat file;
        if (lstat(path, &file) != 0 || unlink(path) != 0) {
            return errno;
        }
        missing -= rk_min_u64(missing, (uint64_t)file.st_size);
        rk_log(is_expired ? RK_LOG_INFO : RK_LOG_WARN, "backup", "deleted", RK_TEXT("path", path),
               RK_TEXT("reason", is_expired ? "backup-keep" : "space"), RK_END);
    }
}

/* The room for the next backup. If the data grows by half, that and the snapshot each need half a state more. */
static uint64_t next_size(const struct backup_folder *folder)
{
    return 2 * folder->state_size + BLOCK_SIZE;
}

int backup_folder_prune(const struct backup_folder *folder)
{
    struct backup_folder undos = *folder;
    const int error = prune(folder, folder->is_extra ? 0 : shortfall(folder, next_size(folder), 0));

    undos.is_undo = true;
    return error != 0 ? error : prune(&undos, 0);
}

/* -- files -- */

struct source {
    const struct backup_folder *folder;
    int fd;
};

static enum rk_status source_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                                  size_t *ret_size)
{
    const struct source *source = context;
    const ssize_t count = pread(source->fd, to, size, (off_t)offset);

    if (count < 0 || *source->folder->is_stopping) {
        return RK_IO;
    }
    ++*source->folder->progress;
    *ret_size = (size_t)count;
    return RK_OK;
}

static bool verify(const struct backup_folder *folder, const char *path, struct backup_about *ret)
{
    struct source source = {.folder = folder, .fd = open(path, O_RDONLY | O_CLOEXEC)};
    struct backup_summary summary = {.is_opaque = false};
    const char *why = NULL;

    if (source.fd < 0) {
        return false;
    }
    (void)posix_fadvise(source.fd, 0, 0, POSIX_FADV_DONTNEED); /* to read what the disk has */
    const bool is_intact = backup_verify(source_read, &source, UINT64_MAX, &summary, &why) == RK_OK;
    (void)close(source.fd);
    *ret = summary.about;
    return is_intact;
}

bool backup_folder_verify(const struct backup_folder *folder, uint64_t made_ms,
                          struct backup_about *ret)
{
    char path[PATH_MAX];

    return verify(folder, backup_folder_path(folder, made_ms, path), ret);
}

static bool is_plaintext(const struct backup_folder *folder, int fd)
{
    struct source source = {.folder = folder, .fd = fd};
    struct backup_reader *reader = NULL;
    const char *why = NULL;
    const bool has_no_key = backup_open(source_read, &source, UINT64_MAX, &reader, &why) == RK_OK &&
                            backup_reader_about(reader)->key.number == 0;

    backup_reader_free(reader);
    return has_no_key;
}

void backup_folder_sweep(const struct backup_folder *folder)
{
    const uint64_t life_ms = folder->keep_count * folder->interval_ms;
    DIR *entries = opendir(folder->path);
    struct stat file;

    if (entries == NULL) {
        return;
    }
    for (const struct dirent *it = readdir(entries); it != NULL; it = readdir(entries)) {
        /* A crash leaves a draft. A file that an operator has renamed matches neither pattern. */
        const bool is_draft = fnmatch(".*-" CLUSTER_PATTERN ".part", it->d_name, 0) == 0;
        if (!is_draft &&
            fnmatch(UNDO_NAME "-????????T??????Z-*-" CLUSTER_PATTERN ".rkb", it->d_name, 0) != 0) {
            continue;
        }
        /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() cannot fail here */
        const int fd = openat(dirfd(entries), it->d_name, O_RDONLY | O_CLOEXEC);
        if (fd < 0) {
            continue;
        }
        const bool is_expired =
            is_draft || (fstat(fd, &file) == 0 &&
                         (uint64_t)file.st_mtime * 1000 + life_ms <= folder->about.made_ms);
        if ((is_expired || (folder->about.key.number != 0 && is_plaintext(folder, fd))) &&
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() cannot fail here */
            unlinkat(dirfd(entries), it->d_name, 0) == 0) {
            rk_log(RK_LOG_INFO, "backup", "deleted", RK_TEXT("path", it->d_name),
                   RK_TEXT("reason", is_expired ? "backup-keep" : "plaintext"), RK_END);
        }
        (void)close(fd);
    }
    (void)closedir(entries);
}

static int contents_write(const struct backup_folder *folder, struct backup_writer *writer,
                          FILE *file)
{
    const uint64_t freed_later = displaceable_size(folder);
    uint8_t block[BLOCK_SIZE];
    size_t unsynced = 0;

    while (!*folder->is_stopping) {
        const size_t size = backup_write(writer, block, sizeof(block));
        if (shortfall(folder, size, freed_later) > 0) {
            return ENOSPC;
        }
        if (fwrite(block, 1, size, file) != size) {
            return errno;
        }
        ++*folder->progress;
        unsynced += size;
        if (size == 0 || unsynced >= SYNC_SIZE) {
            unsynced = 0;
            if (fflush(file) != 0 || fsync(fileno(file)) != 0) {
                return errno;
            }
        }
        if (size == 0) {
            return backup_is_damaged(writer) ? EBADMSG : 0;
        }
    }
    return ECANCELED;
}

static int file_write(const struct backup_folder *folder, const struct sm_root *root,
                      const char *path)
{
    struct backup_about about;
    FILE *file = fopen(path, "wxe");

    if (file == NULL) {
        return errno;
    }
    struct backup_writer *writer = backup_writer_new(root, &folder->about);
    int error = contents_write(folder, writer, file);
    backup_writer_free(writer);
    if (fclose(file) != 0 && error == 0) {
        error = errno;
    }
    return error != 0 || verify(folder, path, &about) ? error : EBADMSG;
}

int backup_folder_store(const struct backup_folder *folder, const struct sm_root *root)
{
    char draft[PATH_MAX];
    char path[PATH_MAX];

    if (snprintf(draft, sizeof(draft), "%s/.%s-%.8s.part", folder->path, folder->about.node,
                 folder->about.cluster_id) >= PATH_MAX) {
        return ENAMETOOLONG;
    }
    if (!files_exists(folder->path) &&
        (mkdir(folder->path, 0700) != 0 || !files_sync_directory_of(folder->path))) {
        return errno;
    }
    (void)unlink(draft); /* a crash may have left it */
    const uint64_t size =
        folder->state_size + (folder->is_extra && !folder->is_undo ? next_size(folder) : 0);
    int error = shortfall(folder, size, displaceable_size(folder)) > 0
                    ? ENOSPC
                    : file_write(folder, root, draft);
    if (error == 0 &&
        (rename(draft, backup_folder_path(folder, folder->about.made_ms, path)) != 0 ||
         !files_sync_directory_of(path))) {
        error = errno;
    }
    if (error != 0) {
        (void)unlink(draft);
    }
    return error;
}
