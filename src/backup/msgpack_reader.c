#include "backup/msgpack_reader.h"

#include <string.h>

#include "base/heap.h"

enum { READ_SIZE = 64 * 1024, FIRST_TAG = 0xc0, UNUSED_TAG = 0xc1, NEGATIVE_FIXINT = 0xe0 };

/* The layout of a value after its first byte. */
struct layout {
    uint8_t count_size; /* bytes of a big-endian count */
    uint8_t fixed_size; /* further bytes that are always present */
    uint8_t elements;   /* values for each unit of the count; 0 if the count is a number of bytes */
    uint8_t count;      /* the count, if the first byte encodes it */
};

static struct layout layout_of(uint8_t tag)
{
    /* clang-format off */
    static const struct layout layouts[NEGATIVE_FIXINT - FIRST_TAG] = {
        {0}, {0}, {0}, {0},                                               /* nil, unused, bool */
        {1, 0, 0, 0}, {2, 0, 0, 0}, {4, 0, 0, 0},                         /* bin */
        {1, 1, 0, 0}, {2, 1, 0, 0}, {4, 1, 0, 0},                         /* ext */
        {0, 4, 0, 0}, {0, 8, 0, 0},                                       /* float */
        {0, 1, 0, 0}, {0, 2, 0, 0}, {0, 4, 0, 0}, {0, 8, 0, 0},           /* uint */
        {0, 1, 0, 0}, {0, 2, 0, 0}, {0, 4, 0, 0}, {0, 8, 0, 0},           /* int */
        {0, 2, 0, 0}, {0, 3, 0, 0}, {0, 5, 0, 0}, {0, 9, 0, 0}, {0, 17, 0, 0}, /* fixext */
        {1, 0, 0, 0}, {2, 0, 0, 0}, {4, 0, 0, 0},                         /* str */
        {2, 0, 1, 0}, {4, 0, 1, 0},                                       /* array */
        {2, 0, 2, 0}, {4, 0, 2, 0},                                       /* map */
    };
    /* clang-format on */

    if (tag < 0x80 || tag >= NEGATIVE_FIXINT) {
        return (struct layout){.count = 0};
    }
    if (tag < 0xa0) { /* fixmap or fixarray */
        return (struct layout){.elements = tag < 0x90 ? 2 : 1, .count = tag & 0x0f};
    }
    return tag < FIRST_TAG ? (struct layout){.count = tag & 0x1f} : layouts[tag - FIRST_TAG];
}

void msgpack_reader_init(struct msgpack_reader *reader, msgpack_source *read, void *context)
{
    *reader = (struct msgpack_reader){
        .read = read, .context = context, .data = rk_heap_alloc(READ_SIZE), .capacity = READ_SIZE};
}

void msgpack_reader_done(struct msgpack_reader *reader)
{
    rk_heap_free(reader->data);
}

static enum rk_status fail(struct msgpack_reader *reader, enum rk_status status, const char *why)
{
    reader->why = why;
    return status;
}

/* Reads until `size` unread bytes are available. Errors: RK_NOT_FOUND if the stream ends first. */
static enum rk_status fill(struct msgpack_reader *reader, uint64_t size)
{
    if (size > MSGPACK_VALUE_SIZE_MAX) {
        return fail(reader, RK_TOO_LARGE, "it is larger than 64 MiB");
    }
    while (reader->end - reader->start < size) {
        size_t count = 0;
        if (reader->start > 0) {
            memmove(reader->data, reader->data + reader->start, reader->end - reader->start);
            reader->end -= reader->start;
            reader->start = 0;
        }
        if (reader->end == reader->capacity) {
            reader->capacity *= 2;
            reader->data = rk_heap_realloc(reader->data, reader->capacity);
        }
        const enum rk_status status = reader->read(reader->context, reader->data + reader->end,
                                                   reader->capacity - reader->end, &count);
        if (status != RK_OK || count == 0) {
            return status != RK_OK ? status : RK_NOT_FOUND;
        }
        reader->end += count;
    }
    return RK_OK;
}

enum rk_status msgpack_reader_byte(struct msgpack_reader *reader, uint8_t *ret)
{
    const enum rk_status status = fill(reader, 1);

    if (status == RK_OK) {
        *ret = reader->data[reader->start++];
    }
    return status;
}

/* Advances *size past one value, but not past its elements, which it adds to *values_count. */
static enum rk_status measure_one(struct msgpack_reader *reader, uint64_t *size,
                                  uint64_t *values_count)
{
    enum rk_status status = fill(reader, *size + 1);

    if (status != RK_OK) {
        return status;
    }
    const uint8_t tag = reader->data[reader->start + (*size)++];
    if (tag == UNUSED_TAG) {
        return fail(reader, RK_CORRUPT, "it is not valid MessagePack");
    }
    const struct layout layout = layout_of(tag);
    status = fill(reader, *size + layout.count_size);
    if (status != RK_OK) {
        return status;
    }
    uint64_t count = layout.count;
    for (uint32_t i = 0; i < layout.count_size; i++) {
        count = count << 8 | reader->data[reader->start + (*size)++];
    }
    *size += layout.fixed_size + (layout.elements == 0 ? count : 0);
    *values_count += count * layout.elements;
    if (*values_count > MSGPACK_ELEMENTS_MAX) {
        return fail(reader, RK_TOO_LARGE, "it has more than 262144 elements");
    }
    return fill(reader, *size);
}

enum rk_status msgpack_reader_value(struct msgpack_reader *reader, struct rk_bytes *ret)
{
    uint64_t size = 0;
    uint64_t values_count = 1;

    for (uint64_t i = 0; i < values_count; i++) {
        const enum rk_status status = measure_one(reader, &size, &values_count);
        if (status != RK_OK) {
            return status == RK_NOT_FOUND ? fail(reader, RK_CORRUPT, "it is truncated") : status;
        }
    }
    *ret = (struct rk_bytes){.data = reader->data + reader->start, .size = (uint32_t)size};
    reader->start += (size_t)size;
    return RK_OK;
}
