#include "cli/kv/env_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "storage/files.h"

/* The file is a JSON object that begins with these bytes. */
static const char magic[] = "{\"RaftKVEnvCache\":1,";
static const char not_a_cache[] = "the file is not a cache of `raftkv env`";

/* The prefix is stored percent-encoded, because it need not be UTF-8. */
static void prefix_encode(const struct env_cache *cache, struct rk_buf *encoded)
{
    rk_buf_init(encoded, (3 * RK_KEY_SIZE_MAX) + 1);
    client_append_key(encoded, cache->prefix);
    rk_buf_append_byte(encoded, '\0');
}

static bool has_magic(const char *path)
{
    char start[sizeof(magic)] = "";
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0) {
        return false;
    }
    const bool is_read = read(fd, start, sizeof(start) - 1) > 0;
    (void)close(fd);
    return is_read && strcmp(start, magic) == 0;
}

static bool may_replace(const char *path)
{
    struct stat info;

    return lstat(path, &info) != 0 ||
           (S_ISREG(info.st_mode) && (info.st_size == 0 || has_magic(path)));
}

/* Closes `fd`. On failure, errno is set. */
static bool contents_write(const struct env_cache *cache, int fd, struct rk_bytes listing)
{
    FILE *file = fdopen(fd, "w");
    struct rk_buf prefix;

    if (file == NULL) {
        (void)close(fd);
        return false;
    }
    prefix_encode(cache, &prefix);
    fprintf(file, "%s\"Prefix\":\"%s\",\"Cluster\":\"%s\",\"Keys\":", magic,
            (const char *)prefix.data, cache->cluster);
    rk_buf_done(&prefix);
    output_bytes(file, listing);
    fputs("}\n", file);
    const bool is_written = fflush(file) == 0 && ferror(file) == 0 && fsync(fd) == 0;
    return fclose(file) == 0 && is_written;
}

/* Returns the cause of a failure, or NULL. */
static const char *file_replace(const struct env_cache *cache, struct rk_bytes listing)
{
    char temporary[PATH_MAX];

    if (!may_replace(cache->path)) {
        return not_a_cache;
    }
    if (snprintf(temporary, sizeof(temporary), "%s.XXXXXX", cache->path) >= PATH_MAX) {
        return strerror(ENAMETOOLONG);
    }
    const int fd = mkostemp(temporary, O_CLOEXEC); /* mode 0600 */
    if (fd < 0) {
        return strerror(errno);
    }
    if (!contents_write(cache, fd, listing) || rename(temporary, cache->path) != 0) {
        const int error = errno;
        (void)unlink(temporary);
        return strerror(error);
    }
    return files_sync_directory_of(cache->path) ? NULL : strerror(errno);
}

void env_cache_save(struct env_cache *cache, struct rk_bytes listing, const char *cluster)
{
    (void)snprintf(cache->cluster, sizeof(cache->cluster), "%s", cluster);
    const char *failure = file_replace(cache, listing);
    if (failure != NULL) {
        fprintf(cache->err, "raftkv: env: cannot write the cache %s: %s\n", cache->path, failure);
    }
}

/* Returns the cause of a failure, or NULL. The caller frees *ret in either case. */
static const char *file_parse(FILE *file, json_t **ret, uint64_t *ret_age_s)
{
    struct stat info;

    if (fstat(fileno(file), &info) != 0 || !S_ISREG(info.st_mode)) {
        return not_a_cache;
    }
    /* Whoever can write the file controls the command, through variables such as LD_PRELOAD. */
    if ((info.st_uid != geteuid() && info.st_uid != 0) || (info.st_mode & S_IWOTH) != 0) {
        return "the file belongs to another user, or is writable by everyone";
    }
    const int64_t age_s = (int64_t)(rk_wall_ms() / 1000) - info.st_mtime;
    *ret_age_s = age_s > 0 ? (uint64_t)age_s : 0;
    *ret = json_loadf(file, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
    if (json_number_value(json_object_get(*ret, "RaftKVEnvCache")) != 1 ||
        !json_is_string(json_object_get(*ret, "Prefix")) ||
        !json_is_array(json_object_get(*ret, "Keys"))) {
        return "the file is corrupt, or is not a cache of `raftkv env`";
    }
    return NULL;
}

static const char *file_load(const struct env_cache *cache, json_t **ret, uint64_t *ret_age_s)
{
    const int fd = open(cache->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    struct rk_buf prefix;

    if (file == NULL) {
        return strerror(errno);
    }
    const char *failure = file_parse(file, ret, ret_age_s);
    (void)fclose(file);
    prefix_encode(cache, &prefix);
    if (failure == NULL && strcmp(json_string_value(json_object_get(*ret, "Prefix")),
                                  (const char *)prefix.data) != 0) {
        failure = "it was made for another prefix";
    }
    rk_buf_done(&prefix);
    return failure;
}

json_t *env_cache_load(struct env_cache *cache)
{
    json_t *contents = NULL;
    json_t *keys = NULL;

    cache->failure = file_load(cache, &contents, &cache->age_s);
    if (cache->failure == NULL) {
        reply_take_text(contents, "Cluster", cache->cluster, sizeof(cache->cluster));
        keys = json_incref(json_object_get(contents, "Keys"));
    }
    json_decref(contents);
    return keys;
}

void env_cache_report(const struct env_cache *cache)
{
    char age[OUTPUT_DURATION_SIZE];

    if (cache->failure != NULL) {
        fprintf(cache->err, "raftkv: env: cannot use the cache %s: %s\n", cache->path,
                cache->failure);
        return;
    }
    output_duration(cache->age_s, age);
    fprintf(cache->err, "raftkv: env: using the keys that were cached in %s %s ago\n", cache->path,
            age);
}
