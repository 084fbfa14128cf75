/* backup_read.c -- a backup read back: unpacked as it is read, each check on its way. */
#include <string.h>

#include "backup/backup_file.h"
#include "backup/backup_seal.h"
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

    /* Only in an encrypted backup: the backup inside it, and the decrypted block that it is reading. */
    struct backup_reader *contents;
    struct seal next_block;
    struct rk_buf block;
    size_t block_offset;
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

static bool is_true(const struct rk_json_value *value)
{
    return value->kind == RK_JSON_BOOL && *value->text.data == 't';
}

static enum rk_status take_members(struct backup_about *about, const struct rk_json_value *object)
{
    enum { CLUSTER_ID, NODE, MADE_MS, KEY, FINGERPRINT, TOKENS, SERVICES, COUNT };
    static const char *const names[COUNT] = {
        "cluster_id",      "node",          "made_ms",        "key",
        "key_fingerprint", "undoes_tokens", "undoes_services"};
    struct rk_json_value values[COUNT];

    rk_json_pick(object, names, COUNT, values);
    about->undoes_tokens = is_true(&values[TOKENS]);
    about->undoes_services = is_true(&values[SERVICES]);
    enum rk_status status =
        take_text(&values[CLUSTER_ID], about->cluster_id, sizeof(about->cluster_id));
    if (status == RK_OK) {
        status = take_text(&values[NODE], about->node, sizeof(about->node));
    }
    if (status == RK_OK && rk_json_is_given(&values[MADE_MS])) {
        status = rk_json_read_u64(&values[MADE_MS], &about->made_ms);
    }
    if (status == RK_OK && rk_json_is_given(&values[KEY])) {
        uint64_t number = 0;
        const bool is_valid = rk_json_read_u64(&values[KEY], &number) == RK_OK &&
                              number <= UINT32_MAX && rk_json_is_given(&values[FINGERPRINT]);
        about->key.number = (uint32_t)number;
        status =
            is_valid ? rk_json_read_u64(&values[FINGERPRINT], &about->key.fingerprint) : RK_INVALID;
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

static enum rk_status file_open(snap_read *read, void *context, uint64_t unpacked_max,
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
        reader->next_block = (struct seal){.kind = SEAL_BACKUP_BLOCK, .key = reader->about.key};
        rk_buf_init(&reader->block, BACKUP_BLOCK_SIZE_MAX);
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
        backup_reader_free(reader->contents);
        rk_buf_done(&reader->block);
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

static enum rk_status record_next(struct backup_reader *reader, uint8_t *ret_type,
                                  struct rk_bytes *ret_body, const char **ret_why)
{
    const enum rk_status status = snap_reader_next(reader->file, ret_type, ret_body);

    if (status == RK_OK || status == RK_NOT_FOUND) {
        return status;
    }
    return reason(reader, status,
                  snap_reader_goes_on(reader->file) ? gzip_reader_trailing_data : damaged, ret_why);
}

/* Leaves the cause of an error in reader->gzip.why. */
enum rk_status backup_decrypt(void *context, uint64_t offset, uint8_t *to, size_t size,
                              size_t *ret_size)
{
    struct backup_reader *reader = context;
    struct rk_bytes body = {.size = 0};
    struct seal found;
    uint8_t type = 0;

    (void)offset;
    *ret_size = rk_buf_read(&reader->block, &reader->block_offset, to, size);
    if (*ret_size > 0 || snap_reader_is_over(reader->file)) {
        return RK_OK;
    }
    const enum rk_status status = record_next(reader, &type, &body, &reader->gzip.why);
    if (status != RK_OK) {
        return status == RK_NOT_FOUND ? RK_OK : status;
    }
    if (reader->next_block.position == 0 && seal_peek(body, &found)) {
        reader->next_block.container = found.container;
    }
    reader->block_offset = 0;
    if (seal_open(&reader->next_block, body, &reader->block) != RK_OK) {
        reader->gzip.why = "authentication failed: the encrypted backup was modified";
        return RK_CORRUPT;
    }
    reader->next_block.position++;
    *ret_size = rk_buf_read(&reader->block, &reader->block_offset, to, size);
    return RK_OK;
}

enum rk_status backup_open(snap_read *read, void *context, uint64_t unpacked_max,
                           struct backup_reader **ret, const char **ret_why)
{
    struct backup_reader *reader = NULL;
    enum rk_status status = file_open(read, context, unpacked_max, &reader, ret_why);

    if (status != RK_OK) {
        return status;
    }
    if (keyring_lack(reader->about.key) != NULL) {
        *ret_why = keyring_is_loaded()
                       ? "the backup is encrypted with a key that is not in encryption-key-file"
                       : "the backup is encrypted, but encryption-key-file is not set";
        status = RK_CONFLICT;
    } else if (reader->about.key.number != 0) {
        status = file_open(backup_decrypt, reader, unpacked_max, &reader->contents, ret_why);
    }
    if (status == RK_OK) {
        *ret = reader;
        return RK_OK;
    }
    status = reason(reader, status, *ret_why, ret_why);
    backup_reader_free(reader);
    return status;
}

enum rk_status backup_open_sealed(snap_read *read, void *context, struct backup_reader **ret,
                                  const char **ret_why)
{
    return file_open(read, context, UINT64_MAX, ret, ret_why);
}

enum rk_status backup_next(struct backup_reader *reader, uint8_t *ret_type,
                           struct rk_bytes *ret_body, const char **ret_why)
{
    const enum rk_status status = record_next(reader->contents != NULL ? reader->contents : reader,
                                              ret_type, ret_body, ret_why);

    return status == RK_OK || status == RK_NOT_FOUND ? status
                                                     : reason(reader, status, *ret_why, ret_why);
}

enum rk_status backup_verify_opaque(snap_read *read, void *context, struct backup_summary *ret,
                                    const char **ret_why)
{
    struct backup_reader *reader = NULL;
    struct rk_bytes body;
    uint8_t type = BACKUP_SEALED_RECORD;
    enum rk_status status = file_open(read, context, UINT64_MAX, &reader, ret_why);

    if (status != RK_OK) {
        return status;
    }
    *ret_why = no_backup;
    while (status == RK_OK) {
        status =
            type == BACKUP_SEALED_RECORD ? record_next(reader, &type, &body, ret_why) : RK_INVALID;
    }
    if (status == RK_NOT_FOUND) {
        const struct snap_ref ref = backup_reader_ref(reader);
        *ret = (struct backup_summary){.about = reader->about,
                                       .is_opaque = true,
                                       .packed_size = reader->gzip.packed_size,
                                       .unpacked_size = ref.size,
                                       .file_digest = ref.digest};
        *ret_why = NULL;
        status = RK_OK;
    }
    backup_reader_free(reader);
    return status;
}

struct snap_ref backup_reader_ref(const struct backup_reader *reader)
{
    return snap_reader_ref(reader->file);
}

uint64_t backup_reader_decrypted_size(const struct backup_reader *reader)
{
    return reader->contents != NULL ? reader->contents->gzip.packed_size : 0;
}

uint64_t backup_reader_packed_size(const struct backup_reader *reader)
{
    return reader->gzip.packed_size;
}
