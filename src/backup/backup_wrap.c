#include "backup/backup_wrap.h"

#include <string.h>

#include "base/assert.h"

enum { RECORD_TYPE = 0x7f, STR32 = 0xdb, PREFIX_SIZE = 6 };

/* A map with one member, whose value is a uint64. */
static const char header_start[] = "\x81\xa9LastIndex\xcf";

_Static_assert(sizeof(header_start) - 1 + sizeof(uint64_t) == BACKUP_WRAP_HEADER_SIZE,
               "the header ends with the index");

static void big_endian_put(uint8_t *to, size_t size, uint64_t number)
{
    for (size_t i = size; i > 0; i--, number >>= 8) {
        to[i - 1] = (uint8_t)number;
    }
}

void backup_wrap_header(raft_index index, struct rk_buf *buf)
{
    uint8_t number[sizeof(uint64_t)];

    big_endian_put(number, sizeof(number), index);
    rk_buf_append_text(buf, header_start);
    rk_buf_append(buf, number, sizeof(number));
}

size_t backup_wrap_begin(struct rk_buf *buf)
{
    static const uint8_t prefix[PREFIX_SIZE] = {RECORD_TYPE, STR32};

    rk_buf_append(buf, prefix, sizeof(prefix));
    return buf->size;
}

void backup_wrap_end(struct rk_buf *buf, size_t offset)
{
    RK_ASSERT(rk_buf_status(buf) == RK_OK);
    big_endian_put(buf->data + offset - sizeof(uint32_t), sizeof(uint32_t), buf->size - offset);
}

static enum rk_status corrupt(const struct backup_unwrapper *unwrapper)
{
    unwrapper->file->why = "the archive's state.bin is corrupt or truncated";
    return RK_CORRUPT;
}

static bool prefix_take(struct backup_unwrapper *unwrapper, const uint8_t prefix[PREFIX_SIZE])
{
    unwrapper->record_left = 0;
    for (size_t i = 2; i < PREFIX_SIZE; i++) {
        unwrapper->record_left = unwrapper->record_left << 8 | prefix[i];
    }
    return prefix[0] == RECORD_TYPE && prefix[1] == STR32 && unwrapper->record_left > 0;
}

enum rk_status backup_unwrapper_open(struct backup_unwrapper *unwrapper, struct gzip_reader *file)
{
    uint8_t start[BACKUP_WRAP_HEADER_SIZE + PREFIX_SIZE] = {0};
    size_t size = 0;

    *unwrapper =
        (struct backup_unwrapper){.file = file, .archive = consul_archive_reader_new(file)};
    const enum rk_status status =
        consul_archive_read(unwrapper->archive, start, sizeof(start), &size);
    if (status != RK_OK) {
        return status == RK_INVALID ? RK_NOT_FOUND : status;
    }
    if (size == sizeof(start) && memcmp(start, header_start, strlen(header_start)) == 0 &&
        prefix_take(unwrapper, start + BACKUP_WRAP_HEADER_SIZE)) {
        return RK_OK;
    }
    if (consul_archive_version(unwrapper->archive) == CONSUL_ARCHIVE_VERSION_RAFTKV) {
        return corrupt(unwrapper);
    }
    file->why = "the file is a Consul snapshot, not a RaftKV backup; import it with "
                "`raftkv migrate consul --from FILE`";
    return RK_INVALID;
}

void backup_unwrapper_done(struct backup_unwrapper *unwrapper)
{
    consul_archive_reader_free(unwrapper->archive);
}

enum rk_status backup_unwrap(struct backup_unwrapper *unwrapper, uint8_t *to, size_t size,
                             size_t *ret_size)
{
    enum rk_status status = RK_OK;

    *ret_size = 0;
    if (unwrapper->record_left == 0) {
        uint8_t prefix[PREFIX_SIZE];
        size_t prefix_size = 0;
        status = consul_archive_read(unwrapper->archive, prefix, sizeof(prefix), &prefix_size);
        if (status != RK_OK || prefix_size == 0) {
            return status;
        }
        if (prefix_size < sizeof(prefix) || !prefix_take(unwrapper, prefix)) {
            return corrupt(unwrapper);
        }
    }
    const size_t wanted = size < unwrapper->record_left ? size : unwrapper->record_left;
    status = consul_archive_read(unwrapper->archive, to, wanted, ret_size);
    unwrapper->record_left -= (uint32_t)*ret_size;
    return status == RK_OK && *ret_size < wanted ? corrupt(unwrapper) : status;
}
