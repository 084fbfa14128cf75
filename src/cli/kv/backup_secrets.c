#include "cli/kv/backup_secrets.h"

#include "acl/secret_prefixes.h"
#include "backup/backup_file.h"
#include "statemachine/image/image.h"

static void prefixes_take(struct rk_bytes rules, json_t *prefixes)
{
    for (uint32_t i = 0; i < acl_rules_count(rules); i++) {
        const struct rk_bytes prefix = acl_rule_at(rules, i).name;
        (void)json_array_append_new(prefixes,
                                    json_stringn_nocheck((const char *)prefix.data, prefix.size));
    }
}

json_t *backup_secrets_read(struct backup_disk *disk)
{
    struct backup_reader *reader = NULL;
    const char *why = NULL;
    enum rk_status status = backup_open(backup_disk_read, disk, UINT64_MAX, &reader, &why);
    json_t *prefixes = status == RK_OK ? json_array() : NULL;

    while (status == RK_OK) {
        uint8_t type = 0;
        struct rk_bytes body;
        struct omap_entry row;
        status = backup_next(reader, &type, &body, &why);
        while (status == RK_OK && type == SM_IMAGE_REGISTRY &&
               sm_image_entry_next(&body, &row) == RK_OK) {
            if (secret_prefixes_row_is_legal(&row)) {
                prefixes_take(row.value, prefixes);
            }
        }
    }
    backup_reader_free(reader);
    if (status != RK_NOT_FOUND) {
        json_decref(prefixes);
        return NULL;
    }
    return prefixes;
}
