#include "backup/backup_keys.h"

#include "backup/backup_file.h"
#include "base/equal.h"
#include "omap/omap.h"
#include "statemachine/image/image.h"

/* Iterates over the entries of one table. */
struct table {
    uint8_t type;
    struct backup_reader *reader;
    struct rk_bytes rest; /* of the current record */
    struct omap_entry entry;
};

/* Returns RK_NOT_FOUND after the last entry. */
static enum rk_status table_next(struct table *table, const char **ret_why)
{
    for (uint8_t type = table->type; type != table->type || table->rest.size == 0;) {
        const enum rk_status status = backup_next(table->reader, &type, &table->rest, ret_why);
        if (status != RK_OK) {
            return status;
        }
    }
    return sm_image_entry_next(&table->rest, &table->entry);
}

/* Both tables are in key order, and every key of the TTLs exists. */
static enum rk_status tables_join(struct table *keys, struct table *ttls, backup_key_visit *visit,
                                  void *context, const char **ret_why)
{
    enum rk_status ttls_status = table_next(ttls, ret_why);

    while (ttls_status == RK_OK || ttls_status == RK_NOT_FOUND) {
        const struct omap_entry *entry = &keys->entry;
        enum rk_status status = table_next(keys, ret_why);
        if (status != RK_OK) {
            return status == RK_NOT_FOUND ? RK_OK : status;
        }
        const bool has_ttl = ttls_status == RK_OK && rk_bytes_equal(ttls->entry.key, entry->key);
        /* The table of TTLs stores the duration as the lock index. */
        status = visit(context, entry->key, entry->value, entry->flags,
                       has_ttl ? ttls->entry.lock_index : 0);
        if (status != RK_OK) {
            return status;
        }
        ttls_status = has_ttl ? table_next(ttls, ret_why) : ttls_status;
    }
    return ttls_status;
}

enum rk_status backup_keys_read(snap_read *read, void *read_context, backup_key_visit *visit,
                                void *visit_context, const char **ret_why)
{
    struct backup_summary summary;
    struct table keys = {.type = SM_IMAGE_KV};
    struct table ttls = {.type = SM_IMAGE_TTLS};
    enum rk_status status = backup_verify(read, read_context, UINT64_MAX, &summary, ret_why);

    if (status != RK_OK) {
        return status;
    }
    *ret_why = "the backup changed while it was being read";
    status = backup_open(read, read_context, UINT64_MAX, &keys.reader, ret_why);
    if (status == RK_OK) {
        status = backup_open(read, read_context, UINT64_MAX, &ttls.reader, ret_why);
    }
    if (status == RK_OK) {
        status = tables_join(&keys, &ttls, visit, visit_context, ret_why);
    }
    backup_reader_free(keys.reader);
    backup_reader_free(ttls.reader);
    return status;
}
