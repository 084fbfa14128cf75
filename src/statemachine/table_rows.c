#include "statemachine/table_rows.h"

#include "statemachine/once.h"

/* Most tables have a single index, which they store in both fields. */
static bool has_one_index(const struct omap_entry *row)
{
    return row->create_index == row->modify_index;
}

bool sm_tombstone_row_read(const struct omap_entry *row, struct sm_tombstone_row *ret)
{
    *ret = (struct sm_tombstone_row){.delete_index = row->modify_index,
                                     .prefix_index = row->lock_index};
    return has_one_index(row) && row->value.size == 0 && row->flags == 0;
}

bool sm_lock_row_read(const struct omap_entry *row, struct sm_lock_row *ret)
{
    *ret = (struct sm_lock_row){.key = row->key,
                                .session = row->value,
                                .acquire_index = row->create_index,
                                .is_protected = row->flags != 0};
    return has_one_index(row) && row->value.size == RK_UUID_SIZE && row->flags <= 1 &&
           row->lock_index == 0;
}

bool sm_delay_row_read(const struct omap_entry *row, struct sm_delay_row *ret)
{
    *ret = (struct sm_delay_row){.key = row->key, .ends_ms = row->flags};
    return has_one_index(row) && row->value.size == 0 && row->lock_index == 0;
}

bool sm_session_row_read(const struct omap_entry *row, struct sm_session_row *ret)
{
    *ret = (struct sm_session_row){.id = row->key,
                                   .record = row->value,
                                   .ends_ms = row->flags,
                                   .modify_index = row->modify_index,
                                   .renew_index = row->lock_index};
    return row->key.size == RK_UUID_SIZE;
}

bool sm_once_row_read(const struct omap_entry *row, struct sm_once_row *ret)
{
    enum { FINGERPRINT_SIZE = 16 };
    const uint32_t client_size = row->lock_index != 0 ? SM_ONCE_CLIENT_SIZE : 0;

    *ret = (struct sm_once_row){.key = row->key, .ends_ms = row->flags};
    if (row->lock_index != client_size || row->value.size < FINGERPRINT_SIZE + client_size) {
        return false;
    }
    const uint8_t *value = row->value.data;
    const uint32_t client_offset = row->value.size - client_size;
    ret->fingerprint = (struct rk_bytes){.data = value, .size = FINGERPRINT_SIZE};
    ret->result = (struct rk_bytes){.data = value + FINGERPRINT_SIZE,
                                    .size = client_offset - FINGERPRINT_SIZE};
    ret->client = (struct rk_bytes){.data = value + client_offset, .size = client_size};
    return true;
}

bool sm_ttl_row_read(const struct omap_entry *row, struct sm_ttl_row *ret)
{
    *ret = (struct sm_ttl_row){.key = row->key,
                               .ttl_ms = row->lock_index,
                               .ends_ms = row->flags,
                               .write_index = row->modify_index};
    return has_one_index(row) && row->value.size == 0;
}

bool sm_schema_row_read(const struct omap_entry *row, struct sm_schema *ret)
{
    *ret = (struct sm_schema){.prefix = row->key,
                              .text = row->value,
                              .format = (enum sm_schema_format)row->flags,
                              .create_index = row->create_index,
                              .modify_index = row->modify_index};
    return row->flags < SM_SCHEMA_FORMATS_COUNT && row->lock_index == 0;
}
