/* backup_read.c -- a backup read back: unpacked as it is read, each check on its way. */
#include <string.h>

#include "backup/backup_file.h"
#include "backup/backup_wrap.h"
#include "backup/gzip_reader.h"
#include "base/heap.h"
#include "base/text/json_read.h"

enum { TEXT_SIZE_MAX = 256 };

static const char no_backup[] =
    "the file is not a RaftKV backup, or this version cannot read its format";
static const char damaged[] = "checksum mismatch: the backup is corrupt or truncated";

struct backup_reader {
    struct gzip_reader gzip;
    struct backup_unwrapper unwrapper; /* zeroed unless the backup is wrapped */
    struct snap_reader *file;
    struct backup_about about;
};

/* A snap_read. The snapshot reader never seeks. */
static enum rk_status unpack(void *context, uint64_t offset, uint8_t *to, size_t size,
                             size_t *ret_size)
{
    struct backup_reader *reader = context;

    (void)offset;
    return reader->unwrapper.archive != NULL ? backup_unwrap(&reader->unwrapper, to, size, ret_size)
                                             : gzip_reader_read(&reader->gzip, to, size, ret_size);
}

/* An error of a lower layer takes precedence. */
static enum rk_status reason(const struct backup_reader *reader, enum rk_status status,
                             const char *otherwise, const char **ret_why)
{
    *ret_why = reader->gzip.why != NULL ? reader->gzip.why : otherwise;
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

/* Reads the file again from its start, as a Consul archive. */
static enum rk_status open_wrapped(struct backup_reader *reader)
{
    const struct gzip_reader first = reader->gzip;

    gzip_reader_done(&reader->gzip);
    gzip_reader_init(&reader->gzip, first.read, first.context, first.unpacked_max);
    const enum rk_status status = backup_unwrapper_open(&reader->unwrapper, &reader->gzip);
    if (status == RK_NOT_FOUND) {
        reader->gzip.why = no_backup;
        return RK_INVALID;
    }
    return status == RK_OK ? snap_reader_open(unpack, reader, &reader->file) : status;
}

enum rk_status backup_open(snap_read *read, void *context, uint64_t unpacked_max,
                           struct backup_reader **ret, const char **ret_why)
{
    struct backup_reader *reader = rk_heap_zalloc(1, sizeof(*reader));

    gzip_reader_init(&reader->gzip, read, context, unpacked_max);
    enum rk_status status = snap_reader_open(unpack, reader, &reader->file);
    if (status == RK_CORRUPT && reader->gzip.why == NULL) {
        status = open_wrapped(reader); /* it unpacks, to something else */
    }
    if (status == RK_OK) {
        status = take_about(&reader->about, snap_reader_head(reader->file));
    }
    if (status == RK_OK) {
        reader->about.is_wrapped = reader->unwrapper.archive != NULL;
        *ret = reader;
        return RK_OK;
    }
    status = reason(reader, status, no_backup, ret_why);
    backup_reader_free(reader);
    return status;
}

void backup_reader_free(struct backup_reader *reader)
{
    if (reader != NULL) {
        snap_reader_free(reader->file);
        backup_unwrapper_done(&reader->unwrapper);
        gzip_reader_done(&reader->gzip);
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
    return reason(reader, status,
                  snap_reader_goes_on(reader->file) ? gzip_reader_trailing_data : damaged, ret_why);
}

struct snap_ref backup_reader_ref(const struct backup_reader *reader)
{
    return snap_reader_ref(reader->file);
}

uint64_t backup_reader_packed_size(const struct backup_reader *reader)
{
    return reader->gzip.packed_size;
}
