/* backup_verify.c -- validates a backup as a stream, without loading the state into memory. */
#include <string.h>

#include "backup/backup_file.h"
#include "base/feature_levels.h"
#include "base/le.h"
#include "omap/omap.h"
#include "statemachine/image/image.h"
#include "statemachine/image/restore.h"

static const char not_legal[] = "the backup contains invalid records, or its digest does not match";

/* The compressed input, which can be read more than once. */
struct source {
    snap_read *read;
    void *context;
    uint64_t unpacked_max;
};

/* ---- locks and TTLs must refer to existing keys ---- */

/* An iterator over one table, in key order. */
struct entries {
    struct backup_reader *reader;
    uint8_t type;
    struct rk_bytes rest; /* unread part of the current record */
};

/* Errors: RK_NOT_FOUND (end of the table), those of backup_next(). */
static enum rk_status entries_next(struct entries *entries, struct omap_entry *ret,
                                   const char **ret_why)
{
    while (entries->rest.size == 0) {
        struct rk_bytes body;
        uint8_t type = 0;
        const enum rk_status status = backup_next(entries->reader, &type, &body, ret_why);
        if (status != RK_OK) {
            return status;
        }
        if (type > entries->type) {
            return RK_NOT_FOUND;
        }
        if (type == entries->type) {
            entries->rest = body;
        }
    }
    return sm_image_entry_next(&entries->rest, ret);
}

/* Checks that each entry of `some` has its key in `keys`, and that each lock's session exists. */
static enum rk_status compare(struct entries *keys, struct entries *some,
                              const struct sm_image_reader *checker, const char **ret_why)
{
    struct omap_entry entry;
    enum rk_status status = RK_OK;

    *ret_why = not_legal;
    while ((status = entries_next(some, &entry, ret_why)) == RK_OK) {
        struct omap_entry key;
        int order = -1;
        while (order < 0 && (status = entries_next(keys, &key, ret_why)) == RK_OK) {
            order = rk_bytes_compare(key.key, entry.key);
        }
        if (order != 0 ||
            (some->type == SM_IMAGE_LOCKS && !sm_image_has_session(checker, entry.value))) {
            return status == RK_OK || status == RK_NOT_FOUND ? RK_CORRUPT : status;
        }
    }
    return status == RK_NOT_FOUND ? RK_OK : status;
}

/* Compares the table `type` with the key table, using two more readers of the same file. */
static enum rk_status check_keys_of(const struct source *source, uint8_t type,
                                    const struct sm_image_reader *checker, const char **ret_why)
{
    struct entries keys = {.type = SM_IMAGE_KV};
    struct entries some = {.type = type};

    enum rk_status status =
        backup_open(source->read, source->context, source->unpacked_max, &keys.reader, ret_why);
    if (status == RK_OK) {
        status =
            backup_open(source->read, source->context, source->unpacked_max, &some.reader, ret_why);
    }
    if (status == RK_OK) {
        status = compare(&keys, &some, checker, ret_why);
    }
    backup_reader_free(keys.reader);
    backup_reader_free(some.reader);
    return status;
}

/* ---- the whole backup ---- */

static void sum_up(const struct backup_reader *reader, const struct sm_image_summary *image,
                   struct backup_summary *ret)
{
    const struct snap_ref ref = backup_reader_ref(reader);

    ret->about = *backup_reader_about(reader);
    ret->packed_size = backup_reader_packed_size(reader);
    ret->decrypted_size = backup_reader_decrypted_size(reader);
    ret->unpacked_size = ref.size;
    ret->file_digest = ref.digest;
    ret->state_digest = image->digest;
    ret->state_size = image->size;
    ret->keys_count = image->counts[SM_IMAGE_KV];
    ret->sessions_count = image->counts[SM_IMAGE_SESSIONS];
    ret->locks_count = image->counts[SM_IMAGE_LOCKS];
    ret->delays_count = image->counts[SM_IMAGE_DELAYS];
    ret->tombstones_count =
        image->counts[SM_IMAGE_TOMBSTONES] + image->counts[SM_IMAGE_TOMBSTONES_OLD];
    ret->tokens_count = image->counts[SM_IMAGE_TOKENS];
    ret->ttls_count = image->counts[SM_IMAGE_TTLS];
    ret->services_count = image->services_count;
    ret->has_acls = image->has_acls;
    ret->feature_level = image->feature_level;
}

static void note_restored(struct backup_summary *ret, uint8_t type, struct rk_bytes body)
{
    if (sm_restore_takes(type)) {
        ret->restored_count++;
        ret->restored_digest = sm_restore_digest(ret->restored_digest, type, body);
    }
}

static enum rk_status verify_records(struct backup_reader *reader, struct sm_image_reader *checker,
                                     struct backup_summary *ret, const char **ret_why)
{
    struct sm_image_summary image;
    enum rk_status status = RK_OK;

    while (status == RK_OK) {
        uint8_t type = 0;
        struct rk_bytes body;
        status = backup_next(reader, &type, &body, ret_why);
        if (status == RK_OK) {
            *ret_why = not_legal;
            status = sm_image_read(checker, type, body);
            ret->records_count++;
            note_restored(ret, type, body);
        }
    }
    if (status != RK_NOT_FOUND) {
        return status;
    }
    *ret_why = not_legal;
    status = sm_image_check(checker, &image);
    if (status == RK_OK) {
        sum_up(reader, &image, ret);
        status = image.last_applied == ret->about.id.index ? RK_OK : RK_CORRUPT;
    }
    return status;
}

static enum rk_status verify(const struct source *source, struct backup_reader *reader,
                             struct backup_summary *ret, const char **ret_why)
{
    struct sm_image_reader *checker = sm_image_checker_new();
    enum rk_status status = verify_records(reader, checker, ret, ret_why);

    if (status == RK_OK && ret->locks_count > 0) {
        status = check_keys_of(source, SM_IMAGE_LOCKS, checker, ret_why);
    }
    if (status == RK_OK && ret->ttls_count > 0) {
        status = check_keys_of(source, SM_IMAGE_TTLS, checker, ret_why);
    }
    sm_image_reader_free(checker);
    return status;
}

enum rk_status backup_verify(snap_read *read, void *context, uint64_t unpacked_max,
                             struct backup_summary *ret, const char **ret_why)
{
    const struct source source = {.read = read, .context = context, .unpacked_max = unpacked_max};
    struct backup_reader *reader = NULL;
    struct backup_summary summary = {.records_count = 0};

    enum rk_status status = backup_open(read, context, unpacked_max, &reader, ret_why);
    if (status != RK_OK) {
        return status;
    }
    status = verify(&source, reader, &summary, ret_why);
    if (status == RK_OK) {
        *ret = summary;
        *ret_why = NULL; /* so that a later error does not get a stale reason */
    }
    backup_reader_free(reader);
    return status;
}

bool backup_is_from_newer_version(snap_read *read, void *context, struct backup_summary *ret)
{
    struct sm_image_summary image = {.feature_level = 0};
    struct backup_reader *reader = NULL;
    const char *why = NULL;
    struct rk_bytes body;
    uint8_t type = 0;
    enum rk_status status = backup_open(read, context, UINT64_MAX, &reader, &why);

    while (status == RK_OK) {
        status = backup_next(reader, &type, &body, &why);
        if (status == RK_OK && type == SM_IMAGE_FEATURE_LEVEL && body.size >= sizeof(uint32_t)) {
            image.feature_level = rk_le_u32(body.data);
        }
    }
    const bool is_newer = status == RK_NOT_FOUND && image.feature_level > RK_FEATURE_LEVEL_MAX;
    if (is_newer) {
        *ret = (struct backup_summary){.is_opaque = true};
        sum_up(reader, &image, ret);
    }
    backup_reader_free(reader);
    return is_newer;
}
