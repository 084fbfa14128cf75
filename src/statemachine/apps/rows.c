#include "statemachine/apps/rows.h"

#include "base/min.h"

static const uint8_t zero = 0;
static const struct rk_bytes separator = {.data = &zero, .size = 1};

struct rk_bytes sm_app_key_add(struct app_key *key, struct rk_bytes more)
{
    more.size = (uint32_t)rk_min_u64(more.size, sizeof(key->bytes) - key->size);
    rk_bytes_copy(key->bytes + key->size, more);
    key->size += more.size;
    return (struct rk_bytes){.data = key->bytes, .size = key->size};
}

struct rk_bytes sm_app_key(struct app_key *key, uint8_t row, struct rk_bytes name)
{
    key->bytes[0] = row;
    key->size = 1;
    return sm_app_key_add(key, name);
}

struct rk_bytes sm_app_key_prefix(struct app_key *key, uint8_t row, struct rk_bytes name)
{
    (void)sm_app_key(key, row, name);
    return sm_app_key_add(key, separator);
}

struct rk_bytes sm_app_key_add_instance(struct app_key *key, struct rk_bytes node,
                                        struct rk_bytes id)
{
    (void)sm_app_key_add(key, node);
    (void)sm_app_key_add(key, separator);
    return sm_app_key_add(key, id);
}

struct rk_bytes sm_app_key_of_report(struct app_key *key, uint8_t row,
                                     const struct sm_app_report *report)
{
    (void)sm_app_key_prefix(key, row, report->app);
    return sm_app_key_add_instance(key, report->node, report->service_id);
}

static struct rk_bytes key_of_number(struct app_key *key, uint8_t row, struct rk_bytes name,
                                     uint64_t number, uint8_t last)
{
    uint8_t suffix[APP_VERSION_SUFFIX_SIZE] = {[8] = last};

    for (uint32_t i = 0; i < 8; i++) {
        suffix[i] = (uint8_t)(number >> (56 - 8 * i));
    }
    (void)sm_app_key_prefix(key, row, name);
    return sm_app_key_add(key, (struct rk_bytes){.data = suffix, .size = sizeof(suffix)});
}

struct rk_bytes sm_app_key_of_version(struct app_key *key, struct rk_bytes name, uint64_t number,
                                      enum app_version_part part)
{
    return key_of_number(key, APP_ROW_VERSION, name, number, (uint8_t)part);
}

struct rk_bytes sm_app_key_of_running(struct app_key *key, struct rk_bytes name,
                                      const struct rk_uuid *id)
{
    (void)sm_app_key_prefix(key, APP_ORDER_RUNNING, name);
    return sm_app_key_add(key, (struct rk_bytes){.data = id->bytes, .size = RK_UUID_SIZE});
}

struct rk_bytes sm_app_key_of_assigned(struct app_key *key, struct rk_bytes name, uint64_t number,
                                       enum sm_app_progress progress)
{
    return key_of_number(key, APP_ORDER_ASSIGNED, name, number, (uint8_t)progress);
}

uint64_t sm_app_key_number(struct rk_bytes key)
{
    uint64_t number = 0;

    for (uint32_t i = key.size - APP_VERSION_SUFFIX_SIZE; i < key.size - 1; i++) {
        number = number << 8 | key.data[i];
    }
    return number;
}

bool sm_app_row_read(const struct omap_item *item, struct rk_bytes prefix, struct omap_entry *ret)
{
    if (item == NULL || !rk_bytes_has_prefix(omap_item_key(item), prefix)) {
        return false;
    }
    omap_item_read(item, ret);
    return true;
}

bool sm_app_row_find(const struct omap_node *rows, struct rk_bytes key, struct omap_entry *ret)
{
    return sm_app_row_read(omap_find(rows, key), (struct rk_bytes){.size = 0}, ret);
}

struct omap_total sm_app_rows_total(const struct omap_node *rows, uint8_t row)
{
    return omap_prefix_total(rows, (struct rk_bytes){.data = &row, .size = 1});
}

struct omap_total sm_app_assignments_total(const struct omap_node *rows, struct rk_bytes name)
{
    struct app_key key;

    return omap_prefix_total(rows, sm_app_key_prefix(&key, APP_ROW_ASSIGNMENT, name));
}

bool sm_app_version_has_id(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                           const struct rk_uuid *id)
{
    struct omap_entry row;
    struct app_key key;

    return sm_app_row_find(root->apps.rows,
                           sm_app_key_of_version(&key, name, number, APP_PART_REST), &row) &&
           memcmp(row.value.data, id->bytes, RK_UUID_SIZE) == 0;
}

bool sm_app_status_read(const struct omap_entry *row, struct app_status *ret)
{
    struct rk_reader in = {.rest = row->value};

    *ret = (struct app_status){.fence_index = row->create_index,
                               .modify_index = row->modify_index,
                               .merged_index = row->lock_index,
                               .good_index = row->flags};
    ret->stable_number = rk_read_u64(&in, 0, INT64_MAX);
    ret->unpromoted_number = rk_read_u64(&in, 0, INT64_MAX);
    ret->last_number = rk_read_u64(&in, 0, INT64_MAX);
    ret->stable_index = rk_read_u64(&in, 0, UINT64_MAX);
    ret->fault = (enum sm_app_fault)rk_read_u8(&in, 0, SM_APP_NO_SPACE);
    ret->fault_detail = in.rest;
    return !in.has_failed && in.rest.size <= SM_APP_DETAIL_SIZE_MAX &&
           ret->good_index <= ret->merged_index && ret->merged_index <= ret->modify_index;
}

struct app_status sm_app_status_get(const struct omap_node *rows, struct rk_bytes name)
{
    struct app_status status = {.modify_index = 0};
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(rows, sm_app_key(&key, APP_ROW_STATUS, name), &row)) {
        (void)sm_app_status_read(&row, &status); /* validated when it was stored */
    }
    return status;
}
