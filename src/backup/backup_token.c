#include "backup/backup_token.h"

#include <gnutls/crypto.h>
#include <string.h>

#include "acl/store.h"
#include "statemachine/image/image.h"

static enum rk_status acl_rows_load(struct backup_reader *reader, struct omap *rows,
                                    const char **ret_why)
{
    enum rk_status status = RK_OK;

    while (status == RK_OK) {
        uint8_t type = 0;
        struct rk_bytes body;
        struct omap_entry row;
        status = backup_next(reader, &type, &body, ret_why);
        while (status == RK_OK && type == SM_IMAGE_REGISTRY &&
               sm_image_entry_next(&body, &row) == RK_OK) {
            if (row.key.size >= 2 && row.key.data[0] == ACL_ROW && acl_row_is_legal(&row)) {
                omap_put(rows, &row);
            }
        }
    }
    return status == RK_NOT_FOUND ? RK_OK : status;
}

static bool is_valid(const struct omap_node *rows, const char *secret, uint64_t wall_ms)
{
    uint8_t digest[ACL_DIGEST_SIZE];
    struct acl_item token;

    return gnutls_hash_fast(GNUTLS_DIG_SHA256, secret, strlen(secret), digest) == 0 &&
           acl_find(rows, ACL_TOKENS, (struct rk_bytes){digest, sizeof(digest)}, &token) &&
           acl_token_is_valid(rows, &token, wall_ms);
}

enum rk_status backup_token_find(snap_read *read, void *context, const char *secret,
                                 uint64_t wall_ms, enum backup_token *ret, const char **ret_why)
{
    struct backup_reader *reader = NULL;
    struct omap_heap heap;
    struct omap rows;
    enum rk_status status = backup_open(read, context, UINT64_MAX, &reader, ret_why);

    if (status != RK_OK) {
        return status;
    }
    omap_heap_init(&heap, 1);
    omap_init(&rows, &heap);
    status = acl_rows_load(reader, &rows, ret_why);
    if (status == RK_OK) {
        *ret = rows.root == NULL                      ? BACKUP_HAS_NO_ACLS
               : is_valid(rows.root, secret, wall_ms) ? BACKUP_HAS_TOKEN
                                                      : BACKUP_LACKS_TOKEN;
    }
    omap_clear(&rows);
    omap_heap_done(&heap);
    backup_reader_free(reader);
    return status;
}
