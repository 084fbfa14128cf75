/* backup_read.c -- a backup read back: unpacked as it is read, each check on its way. */
#include <string.h>

#include "backup/backup_file.h"
#include "backup/gzip.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/text/json_read.h"

enum { PACKED_PIECE_SIZE = 64 * 1024, TEXT_SIZE_MAX = 256, GZIP_FIRST_BYTE = 0x1f };

static const char no_gzip[] = "the file is not in gzip format, or is corrupt";
static const char cut_off[] = "it is cut off";
static const char goes_on[] = "unexpected data after the end of the backup";
static const char no_backup[] =
    "the file is not a RaftKV backup, or this version cannot read its format";
static const char damaged[] = "checksum mismatch: the backup is corrupt or truncated";
static const char too_large[] = "the uncompressed backup exceeds the size limit";
static const char unreadable[] = "the backup cannot be read";

/* The packed bytes, and how far they are unpacked. */
struct unpacking {
    snap_read *read;
    void *context;
    uint64_t offset; /* of the byte behind `rest` */
    uint64_t unpacked;
    uint64_t unpacked_max;
    uint8_t *piece; /* PACKED_PIECE_SIZE bytes */
    struct rk_bytes rest;
    struct gzip_unpacker *unpacker;
    bool is_over;
    const char *why;
};

struct backup_reader {
    struct unpacking unpacking;
    struct snap_reader *file;
    struct backup_about about;
};

static enum rk_status fail(struct unpacking *unpacking, enum rk_status status, const char *why)
{
    unpacking->why = why;
    return status;
}

/* Reads on; with nothing left, *ret_came is false. */
static enum rk_status refill(struct unpacking *unpacking, bool *ret_came)
{
    size_t size = 0;
    const enum rk_status status = unpacking->read(unpacking->context, unpacking->offset,
                                                  unpacking->piece, PACKED_PIECE_SIZE, &size);

    if (status != RK_OK) {
        return fail(unpacking, status, unreadable);
    }
    unpacking->offset += size;
    unpacking->rest = (struct rk_bytes){.data = unpacking->piece, .size = (uint32_t)size};
    *ret_came = size > 0;
    return RK_OK;
}

/* A member has ended. Other programs pack a file in several (RFC 1952, 2.2): the next one begins where
 * this one ended, or that was all. */
static enum rk_status unpack_end(struct unpacking *unpacking)
{
    bool came = unpacking->rest.size > 0;

    if (!came) {
        const enum rk_status status = refill(unpacking, &came);
        if (status != RK_OK) {
            return status;
        }
    }
    unpacking->is_over = !came;
    return came && *unpacking->rest.data != GZIP_FIRST_BYTE ? fail(unpacking, RK_CORRUPT, goes_on)
                                                            : RK_OK;
}

static enum rk_status unpack_some(struct unpacking *unpacking, uint8_t *to, size_t size,
                                  size_t *ret_size)
{
    bool came = true;

    if (unpacking->rest.size == 0) {
        const enum rk_status status = refill(unpacking, &came);
        if (status != RK_OK) {
            return status;
        }
    }
    if (!came) {
        return fail(unpacking, RK_CORRUPT, cut_off);
    }
    const enum rk_status status =
        gzip_unpack(unpacking->unpacker, &unpacking->rest, to, size, ret_size);
    unpacking->unpacked += *ret_size;
    if (unpacking->unpacked > unpacking->unpacked_max) {
        return fail(unpacking, RK_TOO_LARGE, too_large);
    }
    if (status == RK_NOT_FOUND) {
        return unpack_end(unpacking);
    }
    return status == RK_OK ? RK_OK : fail(unpacking, RK_CORRUPT, no_gzip);
}

/* A snap_read. */
static enum rk_status unpack(void *context, uint64_t offset, uint8_t *to, size_t size,
                             size_t *ret_size)
{
    struct unpacking *unpacking = context;
    enum rk_status status = RK_OK;

    RK_ASSERT(offset == unpacking->unpacked);
    *ret_size = 0;
    while (status == RK_OK && *ret_size == 0 && !unpacking->is_over) {
        status = unpack_some(unpacking, to, size, ret_size);
    }
    return status;
}

/* The reason is the unpacking's, where that has one. */
static enum rk_status reason(const struct backup_reader *reader, enum rk_status status,
                             const char *otherwise, const char **ret_why)
{
    *ret_why = reader->unpacking.why != NULL ? reader->unpacking.why : otherwise;
    return status;
}

/* ---- the head ---- */

static enum rk_status take_text(const struct rk_json_value *value, char *ret, size_t ret_size)
{
    struct rk_buf text;

    if (!rk_json_is_given(value)) {
        return RK_OK;
    }
    rk_buf_init(&text, TEXT_SIZE_MAX);
    enum rk_status status = rk_json_read_text(value, &text);
    if (status == RK_OK && text.size >= ret_size) {
        status = RK_INVALID;
    }
    if (status == RK_OK && text.size > 0) {
        memcpy(ret, text.data, text.size);
        ret[text.size] = '\0';
    }
    rk_buf_done(&text);
    return status;
}

static enum rk_status take_members(struct backup_about *about, const struct rk_json_value *object)
{
    enum { CLUSTER_ID, NODE, MADE_MS, COUNT };
    static const char *const names[COUNT] = {"cluster_id", "node", "made_ms"};
    struct rk_json_value values[COUNT];

    rk_json_pick(object, names, COUNT, values);
    enum rk_status status =
        take_text(&values[CLUSTER_ID], about->cluster_id, sizeof(about->cluster_id));
    if (status == RK_OK) {
        status = take_text(&values[NODE], about->node, sizeof(about->node));
    }
    if (status == RK_OK && rk_json_is_given(&values[MADE_MS])) {
        status = rk_json_read_u64(&values[MADE_MS], &about->made_ms);
    }
    return status;
}

/* Errors: RK_INVALID: the head is no backup's, but, say, that of a node's own snapshot. */
static enum rk_status take_about(struct backup_about *about, const struct snap_head *head)
{
    struct rk_json_value value;
    struct rk_json_fault fault;
    enum rk_status status = rk_json_read(head->config, &value, &fault);

    if (status != RK_OK || value.kind != RK_JSON_OBJECT || head->chain != 0 ||
        head->config_index != 0) {
        return RK_INVALID;
    }
    *about = (struct backup_about){.id = head->id};
    status = take_members(about, &value);
    return status == RK_OK ? RK_OK : RK_INVALID;
}

enum rk_status backup_open(snap_read *read, void *context, uint64_t unpacked_max,
                           struct backup_reader **ret, const char **ret_why)
{
    struct backup_reader *reader = rk_heap_zalloc(1, sizeof(*reader));

    reader->unpacking = (struct unpacking){
        .read = read,
        .context = context,
        .unpacked_max = unpacked_max,
        .piece = rk_heap_alloc(PACKED_PIECE_SIZE),
        .unpacker = gzip_unpacker_new(),
    };
    enum rk_status status = snap_reader_open(unpack, &reader->unpacking, &reader->file);
    if (status == RK_CORRUPT && reader->unpacking.why == NULL) {
        status = RK_INVALID; /* it unpacks, to something else */
    }
    if (status == RK_OK) {
        status = take_about(&reader->about, snap_reader_head(reader->file));
    }
    if (status == RK_OK) {
        *ret = reader;
        return RK_OK;
    }
    if (reader->unpacking.why == no_gzip && reader->unpacking.unpacked == 0) {
        status = RK_INVALID;
    }
    status = reason(reader, status, no_backup, ret_why);
    backup_reader_free(reader);
    return status;
}

void backup_reader_free(struct backup_reader *reader)
{
    if (reader != NULL) {
        snap_reader_free(reader->file);
        gzip_unpacker_free(reader->unpacking.unpacker);
        rk_heap_free(reader->unpacking.piece);
        rk_heap_free(reader);
    }
}

const struct backup_about *backup_reader_about(const struct backup_reader *reader)
{
    return &reader->about;
}

enum rk_status backup_next(struct backup_reader *reader, uint8_t *ret_type,
                           struct rk_bytes *ret_body, const char **ret_why)
{
    const enum rk_status status = snap_reader_next(reader->file, ret_type, ret_body);

    if (status == RK_OK || status == RK_NOT_FOUND) {
        return status;
    }
    return reason(reader, status, snap_reader_goes_on(reader->file) ? goes_on : damaged, ret_why);
}

struct snap_ref backup_reader_ref(const struct backup_reader *reader)
{
    return snap_reader_ref(reader->file);
}

uint64_t backup_reader_packed_size(const struct backup_reader *reader)
{
    return reader->unpacking.offset;
}
