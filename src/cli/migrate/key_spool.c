#include "cli/migrate/key_spool.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"

enum { RECORD_SIZE_MAX = 64 << 20 };

/* Only the process that wrote the file reads it, so the layout need not be portable. */
struct header {
    uint64_t flags;
    uint64_t modify_index;
    uint32_t key_size;
    uint32_t value_size;
    uint32_t is_locked;
    uint32_t is_too_large;
};

void key_spool_init(struct key_spool *spool, struct report *report)
{
    *spool = (struct key_spool){.report = report};
    rk_buf_init(&spool->bytes, RECORD_SIZE_MAX);
}

void key_spool_done(struct key_spool *spool)
{
    if (spool->file != NULL) {
        (void)fclose(spool->file);
    }
    rk_buf_done(&spool->bytes);
}

static const char *directory(void)
{
    const char *path = getenv("TMPDIR");

    if (path != NULL && *path != '\0') {
        return path;
    }
    return access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp"; /* /tmp is often in memory */
}

static bool file_fail(const struct key_spool *spool)
{
    const char *cause = strerror(errno);

    return report_error(spool->report,
                        "cannot use a temporary file in %s: %s; set TMPDIR to another directory",
                        directory(), cause);
}

bool key_spool_clear(struct key_spool *spool)
{
    char path[PATH_MAX];

    key_spool_done(spool);
    key_spool_init(spool, spool->report);
    (void)snprintf(path, sizeof(path), "%s/raftkv-migrate-XXXXXX", directory());
    const int fd = mkstemp(path);
    if (fd < 0) {
        return file_fail(spool);
    }
    (void)unlink(path);
    spool->file = fdopen(fd, "w+");
    if (spool->file == NULL) {
        (void)file_fail(spool);
        (void)close(fd);
    }
    return spool->file != NULL;
}

static bool bytes_write(FILE *file, const void *data, size_t size)
{
    return size == 0 || fwrite(data, size, 1, file) == 1;
}

bool key_spool_add(struct key_spool *spool, const struct key_record *record)
{
    const bool is_too_large = record->value.size > RK_VALUE_SIZE_MAX;
    const struct header header = {.flags = record->flags,
                                  .modify_index = record->modify_index,
                                  .key_size = record->key.size,
                                  .value_size = is_too_large ? 0 : record->value.size,
                                  .is_locked = record->is_locked,
                                  .is_too_large = is_too_large};

    if (record->key.size > RECORD_SIZE_MAX - RK_VALUE_SIZE_MAX - 1) {
        return report_error(spool->report, "a key has a name of %u bytes", record->key.size);
    }
    if (spool->count > 0 && rk_bytes_compare(rk_buf_bytes(&spool->bytes), record->key) >= 0) {
        return report_error(spool->report, "the keys are not in ascending order at key %llu",
                            (unsigned long long)spool->count + 1);
    }
    rk_buf_reset(&spool->bytes);
    rk_buf_append(&spool->bytes, record->key.data, record->key.size);
    spool->count++;
    return (bytes_write(spool->file, &header, sizeof(header)) &&
            bytes_write(spool->file, record->key.data, header.key_size) &&
            bytes_write(spool->file, record->value.data, header.value_size)) ||
           file_fail(spool);
}

bool key_spool_rewind(struct key_spool *spool)
{
    if (spool->file != NULL && fseek(spool->file, 0, SEEK_SET) != 0) {
        return file_fail(spool);
    }
    spool->unread_count = spool->count;
    return key_spool_advance(spool);
}

bool key_spool_advance(struct key_spool *spool)
{
    struct header header;

    spool->has_current = spool->file != NULL && spool->unread_count > 0;
    if (!spool->has_current) {
        return true;
    }
    spool->unread_count--;
    if (fread(&header, sizeof(header), 1, spool->file) != 1) {
        return file_fail(spool);
    }
    const size_t size = (size_t)header.key_size + header.value_size;
    rk_buf_reset(&spool->bytes);
    uint8_t *data = rk_buf_extend(&spool->bytes, size + 1); /* never empty, so never NULL */
    if (data == NULL || fread(data, 1, size, spool->file) != size) {
        return file_fail(spool);
    }
    spool->current =
        (struct key_record){.key = {.data = data, .size = header.key_size},
                            .value = {.data = data + header.key_size, .size = header.value_size},
                            .flags = header.flags,
                            .modify_index = header.modify_index,
                            .is_locked = header.is_locked != 0,
                            .is_too_large = header.is_too_large != 0};
    return true;
}
