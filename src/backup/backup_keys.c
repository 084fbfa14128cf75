#include "backup/backup_keys.h"

#include "backup/backup_file.h"
#include "omap/omap.h"
#include "statemachine/image/image.h"

static enum rk_status record_visit(struct rk_bytes rest, backup_key_visit *visit, void *context)
{
    enum rk_status status = RK_OK;

    while (status == RK_OK && rest.size > 0) {
        struct omap_entry entry;
        status = sm_image_entry_next(&rest, &entry);
        if (status == RK_OK) {
            status = visit(context, entry.key, entry.value, entry.flags);
        }
    }
    return status;
}

enum rk_status backup_keys_read(snap_read *read, void *read_context, backup_key_visit *visit,
                                void *visit_context, const char **ret_why)
{
    struct backup_summary summary;
    struct backup_reader *reader = NULL;
    enum rk_status status = backup_verify(read, read_context, UINT64_MAX, &summary, ret_why);

    if (status != RK_OK) {
        return status;
    }
    *ret_why = "the backup changed while it was being read";
    status = backup_open(read, read_context, UINT64_MAX, &reader, ret_why);
    while (status == RK_OK) {
        uint8_t type = 0;
        struct rk_bytes body;
        status = backup_next(reader, &type, &body, ret_why);
        if (status == RK_OK && type == SM_IMAGE_KV) {
            status = record_visit(body, visit, visit_context);
        }
    }
    backup_reader_free(reader);
    return status == RK_NOT_FOUND ? RK_OK : status;
}
