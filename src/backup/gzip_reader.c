#include "backup/gzip_reader.h"

#include "base/heap.h"

enum { PIECE_SIZE = 64 * 1024, GZIP_FIRST_BYTE = 0x1f };

const char gzip_reader_trailing_data[] = "unexpected data after the end of the backup";

void gzip_reader_init(struct gzip_reader *reader, snap_read *read, void *context,
                      uint64_t unpacked_max)
{
    *reader = (struct gzip_reader){
        .read = read,
        .context = context,
        .unpacked_max = unpacked_max,
        .piece = rk_heap_alloc(PIECE_SIZE),
        .unpacker = gzip_unpacker_new(),
    };
}

void gzip_reader_done(struct gzip_reader *reader)
{
    gzip_unpacker_free(reader->unpacker);
    rk_heap_free(reader->piece);
}

static enum rk_status fail(struct gzip_reader *reader, enum rk_status status, const char *why)
{
    reader->why = why;
    return status;
}

/* Leaves reader->rest empty only at the end of the file. */
static enum rk_status refill(struct gzip_reader *reader)
{
    size_t size = 0;

    if (reader->rest.size > 0) {
        return RK_OK;
    }
    const enum rk_status status =
        reader->read(reader->context, reader->packed_size, reader->piece, PIECE_SIZE, &size);
    if (status != RK_OK) {
        return fail(reader, status, "the backup cannot be read");
    }
    reader->packed_size += size;
    reader->rest = (struct rk_bytes){.data = reader->piece, .size = (uint32_t)size};
    return RK_OK;
}

/* Some programs compress a file as several consecutive members (RFC 1952, section 2.2). */
static enum rk_status end_member(struct gzip_reader *reader)
{
    const enum rk_status status = refill(reader);

    if (status != RK_OK) {
        return status;
    }
    reader->is_over = reader->rest.size == 0;
    if (!reader->is_over && *reader->rest.data != GZIP_FIRST_BYTE) {
        return fail(reader, RK_CORRUPT, gzip_reader_trailing_data);
    }
    return RK_OK;
}

static enum rk_status unpack_some(struct gzip_reader *reader, uint8_t *to, size_t size,
                                  size_t *ret_size)
{
    enum rk_status status = refill(reader);

    if (status != RK_OK) {
        return status;
    }
    if (reader->rest.size == 0) {
        return fail(reader, RK_CORRUPT, "it is cut off");
    }
    const bool is_foreign =
        reader->rest.size == reader->packed_size && *reader->rest.data != GZIP_FIRST_BYTE;
    status = gzip_unpack(reader->unpacker, &reader->rest, to, size, ret_size);
    reader->unpacked_size += *ret_size;
    if (reader->unpacked_size > reader->unpacked_max) {
        return fail(reader, RK_TOO_LARGE, "the uncompressed backup exceeds the size limit");
    }
    if (status == RK_NOT_FOUND) {
        return end_member(reader);
    }
    if (status != RK_OK) {
        return fail(reader, reader->unpacked_size == 0 ? RK_INVALID : RK_CORRUPT,
                    is_foreign ? "the file is not in gzip format, so it is not a backup"
                               : "the file is corrupt");
    }
    return RK_OK;
}

enum rk_status gzip_reader_read(struct gzip_reader *reader, uint8_t *to, size_t size,
                                size_t *ret_size)
{
    enum rk_status status = RK_OK;

    *ret_size = 0;
    while (status == RK_OK && *ret_size == 0 && !reader->is_over) {
        status = unpack_some(reader, to, size, ret_size);
    }
    return status;
}
