#include "cli/sync/directory_write.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { TRAIL_DEPTH_MAX = 16 };

static const char is_link[] = "the path contains a symbolic link, which is not followed";

/* The functions that return a string return NULL on success, and otherwise the cause of the failure. */

static const char *contents_write(int fd, struct rk_bytes value)
{
    for (size_t done = 0; done < value.size;) {
        const ssize_t written = write(fd, value.data + done, value.size - done);
        if (written < 0 && errno != EINTR) {
            return strerror(errno);
        }
        done += written > 0 ? (size_t)written : 0;
    }
    return NULL;
}

/* A rename, unlike a write in place, cannot change a file elsewhere through a hard link. */
static const char *file_replace(int directory, const char *name, struct rk_bytes value,
                                bool is_secret)
{
    char temporary[64];
    struct stat old;
    const bool exists = fstatat(directory, name, &old, AT_SYMLINK_NOFOLLOW) == 0;

    if (exists && !S_ISREG(old.st_mode)) {
        return S_ISLNK(old.st_mode) ? is_link : "the path exists and is not a regular file";
    }
    (void)snprintf(temporary, sizeof(temporary), ".raftkv-export-%ld", (long)getpid());
    const int fd = openat(directory, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                          exists || is_secret ? 0600 : 0666);
    if (fd < 0) {
        return strerror(errno);
    }
    const char *fault = exists && fchmod(fd, old.st_mode & (is_secret ? 0700 : 0777)) != 0
                            ? strerror(errno)
                            : contents_write(fd, value);
    if (close(fd) != 0 && fault == NULL) {
        fault = strerror(errno);
    }
    if (fault == NULL && renameat(directory, temporary, directory, name) != 0) {
        fault = strerror(errno);
    }
    if (fault != NULL) {
        (void)unlinkat(directory, temporary, 0);
    }
    return fault;
}

/* The open directories on the way to the previous key. Keys come in order, so the next one shares most of them. */
struct trail {
    struct rk_bytes key;
    uint32_t depth;
    struct {
        int fd;
        uint32_t key_size; /* of the part of `key` that names it, with its slash */
    } levels[TRAIL_DEPTH_MAX];
};

static void trail_leave(struct trail *trail)
{
    (void)close(trail->levels[trail->depth--].fd);
}

/* Below the deepest level, each directory takes the place of its parent. */
static const char *trail_enter(struct trail *trail, const char *name, uint32_t key_size)
{
    const int parent = trail->levels[trail->depth].fd;
    struct stat info;

    if (mkdirat(parent, name, 0777) != 0 && errno != EEXIST) {
        return strerror(errno);
    }
    const int next = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (next < 0) {
        const char *fault = strerror(errno);
        return fstatat(parent, name, &info, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(info.st_mode)
                   ? is_link
                   : fault;
    }
    if (trail->depth == TRAIL_DEPTH_MAX - 1) {
        trail_leave(trail);
    }
    trail->depth++;
    trail->levels[trail->depth].fd = next;
    trail->levels[trail->depth].key_size = key_size;
    return NULL;
}

static bool trail_leads_to(const struct trail *trail, struct rk_bytes key)
{
    const uint32_t size = trail->levels[trail->depth].key_size;

    return size <= key.size && memcmp(trail->key.data, key.data, size) == 0;
}

/* key_file_name_fault() has accepted the key, so no component is empty or starts with a dot. */
static const char *key_write(struct trail *trail, const struct key_record *record, bool is_secret)
{
    char path[RK_KEY_SIZE_MAX + 1];
    const char *fault = NULL;

    while (trail->depth > 0 && !trail_leads_to(trail, record->key)) {
        trail_leave(trail);
    }
    trail->key = record->key;
    rk_bytes_copy(path, record->key);
    path[record->key.size] = '\0';
    char *name = path + trail->levels[trail->depth].key_size;
    for (char *slash = strchr(name, '/'); fault == NULL && slash != NULL;
         slash = strchr(name, '/')) {
        *slash = '\0';
        fault = trail_enter(trail, name, (uint32_t)(slash + 1 - path));
        name = slash + 1;
    }
    return fault != NULL
               ? fault
               : file_replace(trail->levels[trail->depth].fd, name, record->value, is_secret);
}

struct tally {
    uint32_t written;
    uint32_t skipped;
    uint32_t failed;
    uint32_t with_flags;
};

static struct tally keys_write(const struct cli *cli, int root, const struct key_folder *folder,
                               const struct key_set *keys, const struct secrets *secrets)
{
    struct tally tally = {.written = 0};
    struct trail trail = {.levels = {{.fd = root, .key_size = (uint32_t)folder->size}}};
    char reason[256];

    for (uint32_t i = 0; i < keys->count; i++) {
        const struct key_record *record = &keys->items[i].record;
        if (key_is_folder_marker(record)) {
            continue;
        }
        const char *fault = key_file_name_fault(folder, record->key);
        if (fault == NULL && key_set_has_directory(keys, folder, record->key)) {
            fault = "other keys need a directory with this name";
        }
        if (fault == NULL && record->has_ttl) {
            fault = "it has a TTL, which only an export as JSON records";
        }
        const bool is_secret = secrets_hide(secrets, record->key);
        if (fault != NULL) {
            tally.skipped++;
        } else if ((fault = key_write(&trail, record, is_secret)) != NULL) {
            tally.failed++;
        } else {
            tally.written++;
            tally.with_flags += record->flags != 0 ? 1 : 0;
            continue;
        }
        (void)snprintf(reason, sizeof(reason), "not exported: %s", fault);
        key_report(cli, record->key, reason);
    }
    while (trail.depth > 0) {
        trail_leave(&trail);
    }
    return tally;
}

enum cli_exit directory_write(const struct cli *cli, const struct args *args,
                              const struct key_folder *folder, const struct key_set *keys,
                              const struct secrets *secrets)
{
    const int root = mkdir(args->dir, 0777) == 0 || errno == EEXIST
                         ? open(args->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                         : -1;

    if (root < 0) {
        key_report(cli, rk_bytes_of(args->dir), strerror(errno));
        return CLI_REFUSED;
    }
    const struct tally tally = keys_write(cli, root, folder, keys, secrets);
    (void)close(root);
    if (tally.with_flags > 0) {
        cli_note(cli, "keys whose flags are not stored in the files: %u", tally.with_flags);
    }
    if (args->json) {
        fprintf(cli->out, "{\"Keys\":%u,\"NotExported\":%u}\n", tally.written,
                tally.skipped + tally.failed);
    } else {
        fprintf(cli->out, "Exported %u key%s.\n", tally.written, tally.written == 1 ? "" : "s");
    }
    if (tally.failed > 0) {
        return CLI_REFUSED;
    }
    return tally.skipped > 0 ? CLI_INCOMPLETE : CLI_DONE;
}
