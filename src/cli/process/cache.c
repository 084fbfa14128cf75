#include "cli/process/cache.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/limits.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/staged_file.h"

enum { MAGIC_SIZE = 32, FILE_SIZE_MAX = 1 << 30 };

/* The source is stored percent-encoded, because it need not be UTF-8. */
static void source_encode(const struct cache *cache, struct rk_buf *encoded)
{
    rk_buf_init(encoded, (3 * RK_KEY_SIZE_MAX) + 1);
    client_append_key(encoded, cache->source);
    rk_buf_append_byte(encoded, '\0');
}

static bool begins_with(const char *path, const char *magic)
{
    char start[MAGIC_SIZE] = "";
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0) {
        return false;
    }
    const bool is_read = read(fd, start, sizeof(start) - 1) > 0;
    (void)close(fd);
    return is_read && strncmp(start, magic, strlen(magic)) == 0;
}

static bool may_replace(const char *path, const char *magic)
{
    struct stat info;

    return lstat(path, &info) != 0 ||
           (S_ISREG(info.st_mode) && (info.st_size == 0 || begins_with(path, magic)));
}

static void magic_format(const struct cache_kind *kind, char ret[MAGIC_SIZE])
{
    (void)snprintf(ret, MAGIC_SIZE, "{\"%s\":1,", kind->magic);
}

void cache_print(const struct cache *cache, struct rk_bytes data, FILE *file)
{
    const struct cache_kind *kind = cache->kind;
    struct rk_buf source;
    char magic[MAGIC_SIZE];

    magic_format(kind, magic);
    source_encode(cache, &source);
    fprintf(file, "%s\"%s\":\"%s\",\"Cluster\":\"%s\",\"%s\":", magic, kind->source_field,
            (const char *)source.data, cache->cluster, kind->data_field);
    rk_buf_done(&source);
    output_bytes(file, data);
    fputs("}\n", file);
}

/* Returns the cause of a failure, or NULL. */
static const char *file_replace(const struct cache *cache, struct rk_bytes data)
{
    const struct cache_kind *kind = cache->kind;
    struct staged_file staged;
    char magic[MAGIC_SIZE];

    magic_format(kind, magic);
    if (!may_replace(cache->path, magic)) {
        return kind->not_a_cache;
    }
    if (!staged_file_open(&staged, cache->path)) {
        return strerror(errno);
    }
    cache_print(cache, data, staged.file);
    return staged_file_close(&staged) && staged_file_commit(&staged) ? NULL : strerror(errno);
}

bool cache_save(struct cache *cache, struct rk_bytes data, const char *cluster)
{
    (void)snprintf(cache->cluster, sizeof(cache->cluster), "%s", cluster);
    const char *failure = file_replace(cache, data);
    if (failure != NULL) {
        fprintf(cache->err, "raftkv: %s: cannot write the cache %s: %s\n", cache->kind->what,
                cache->path, failure);
    }
    return failure == NULL;
}

/* Returns the cause of a failure, or NULL. The caller frees *ret in either case. */
static const char *file_parse(const struct cache_kind *kind, FILE *file, json_t **ret,
                              uint64_t *ret_age_s)
{
    struct stat info;

    if (fstat(fileno(file), &info) != 0 || !S_ISREG(info.st_mode)) {
        return kind->not_a_cache;
    }
    /* Whoever can write the file controls the command, through variables such as LD_PRELOAD. */
    if ((info.st_uid != geteuid() && info.st_uid != 0) || (info.st_mode & S_IWOTH) != 0) {
        return "the file belongs to another user, or is writable by everyone";
    }
    const int64_t age_s = (int64_t)(rk_wall_ms() / 1000) - info.st_mtime;
    *ret_age_s = age_s > 0 ? (uint64_t)age_s : 0;
    if (info.st_size > FILE_SIZE_MAX) {
        return kind->corrupt;
    }
    uint8_t *text = rk_heap_alloc((size_t)info.st_size + 1);
    *ret =
        reply_load((struct rk_bytes){text, (uint32_t)fread(text, 1, (size_t)info.st_size, file)});
    rk_heap_free(text);
    const json_t *data = json_object_get(*ret, kind->data_field);
    if (json_number_value(json_object_get(*ret, kind->magic)) != 1 ||
        !json_is_string(json_object_get(*ret, kind->source_field)) || data == NULL ||
        json_typeof(data) != kind->data_type) {
        return kind->corrupt;
    }
    return NULL;
}

static const char *file_load(const struct cache *cache, json_t **ret, uint64_t *ret_age_s)
{
    const int fd = open(cache->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    struct rk_buf source;

    if (file == NULL) {
        return strerror(errno);
    }
    const char *failure = file_parse(cache->kind, file, ret, ret_age_s);
    (void)fclose(file);
    source_encode(cache, &source);
    if (failure == NULL &&
        strcmp(json_string_value(json_object_get(*ret, cache->kind->source_field)),
               (const char *)source.data) != 0) {
        failure = cache->kind->other_source;
    }
    rk_buf_done(&source);
    return failure;
}

json_t *cache_load(struct cache *cache)
{
    json_t *contents = NULL;
    json_t *data = NULL;

    cache->failure = file_load(cache, &contents, &cache->age_s);
    if (cache->failure == NULL) {
        reply_take_text(contents, "Cluster", cache->cluster, sizeof(cache->cluster));
        data = json_incref(json_object_get(contents, cache->kind->data_field));
    }
    json_decref(contents);
    return data;
}

void cache_report(const struct cache *cache)
{
    char age[OUTPUT_DURATION_SIZE];

    if (cache->failure != NULL) {
        fprintf(cache->err, "raftkv: %s: cannot use the cache %s: %s\n", cache->kind->what,
                cache->path, cache->failure);
        return;
    }
    output_duration(cache->age_s, age);
    fprintf(cache->err, "raftkv: %s: using the %s that were cached in %s %s ago\n",
            cache->kind->what, cache->kind->data_noun, cache->path, age);
}
