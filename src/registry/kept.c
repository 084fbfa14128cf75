#include "registry/kept.h"

#include "base/equal.h"
#include "registry/internal.h"

#define CHECK_PREFIX REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE ":")

static struct rk_bytes row_key(struct registry_key *key, struct rk_bytes node, struct rk_bytes id)
{
    registry_key_of(key, REGISTRY_SERVICE, node, id);
    key->bytes[0] = REGISTRY_ROW_KEPT;
    return registry_key_bytes(key);
}

static struct rk_bytes check_key(struct registry_key *key, struct rk_bytes node, struct rk_bytes id)
{
    registry_key_of(key, REGISTRY_CHECK, node, CHECK_PREFIX);
    registry_key_add(key, id);
    return registry_key_bytes(key);
}

static bool row_find(const struct registry *registry, struct rk_bytes key, struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(registry->rows.root, key);

    if (item != NULL) {
        omap_item_read(item, ret);
    }
    return item != NULL;
}

static void row_put(struct registry *registry, raft_index index, struct omap_entry row)
{
    row.create_index = index;
    row.modify_index = index;
    omap_put(&registry->rows, &row);
}

/* Returns the ID of the instance whose maintenance check this is, or an empty one. */
static struct rk_bytes instance_of(const struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    const struct rk_bytes prefix = CHECK_PREFIX;

    return registry_name_is_legal(id) && rk_bytes_has_prefix(check->id, prefix) &&
                   rk_bytes_equal(id, (struct rk_bytes){.data = check->id.data + prefix.size,
                                                        .size = check->id.size - prefix.size})
               ? id
               : REGISTRY_BYTES("");
}

static void rows_trim(struct registry *registry)
{
    static const uint8_t table = REGISTRY_ROW_KEPT;
    struct omap_entry row = {.key = {.data = &table, .size = 1}};
    struct omap_entry oldest = {.modify_index = UINT64_MAX};
    const uint64_t count = omap_prefix_total(registry->rows.root, row.key).count;

    if (count <= REGISTRY_KEPT_MAX) {
        return;
    }
    for (uint64_t i = 0; i < count; i++) {
        const struct omap_cut cut = {.key = row.key, .side = OMAP_AFTER};
        omap_item_read(omap_first_after(registry->rows.root, cut).item, &row);
        oldest = row.modify_index < oldest.modify_index ? row : oldest;
    }
    (void)omap_delete(&registry->rows, oldest.key);
}

void registry_kept_add(struct registry *registry, raft_index index, struct rk_bytes node,
                       struct rk_bytes check_id)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item check;
    struct registry_key key;

    if (registry_get(&root, REGISTRY_CHECK, node, check_id, &check) &&
        instance_of(&check).size > 0) {
        row_put(registry, index,
                (struct omap_entry){.key = row_key(&key, node, instance_of(&check))});
        rows_trim(registry);
    }
}

bool registry_kept_has(const struct registry *registry,
                       const struct registry_registration *registration)
{
    const struct registry_root root = registry_view(registry);
    struct rk_bytes checks = registration->checks;
    struct rk_bytes id;
    struct rk_bytes record;
    struct registry_item check;
    struct registry_key key;

    return registry_check_next(&checks, &id, &record) && rk_bytes_has_prefix(id, CHECK_PREFIX) &&
           registry_get(&root, REGISTRY_CHECK, registration->node, id, &check) &&
           omap_find(registry->rows.root, row_key(&key, check.node, instance_of(&check))) != NULL;
}

bool registry_kept_applies(const struct registry_root *root, uint64_t time_ms, struct rk_bytes node,
                           struct rk_bytes id, struct rk_bytes service)
{
    struct registry_key key;
    struct omap_entry row;
    struct rk_bytes saved;
    const struct omap_item *item = omap_find(root->rows, row_key(&key, node, id));

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &row);
    return !registry_part_take(&row.value, &saved) ||
           (rk_bytes_equal(saved, service) && (row.flags == 0 || row.flags > time_ms));
}

bool registry_has_maintenance_check(const struct registry_root *root, struct rk_bytes node,
                                    struct rk_bytes id)
{
    struct registry_key key;

    return omap_find(root->rows, check_key(&key, node, id)) != NULL;
}

void registry_kept_remove(struct registry *registry, const struct registry_item *check)
{
    const struct rk_bytes id = instance_of(check);
    struct registry_key key;

    if (id.size > 0) {
        (void)omap_delete(&registry->rows, row_key(&key, check->node, id));
    }
}

void registry_kept_save(struct registry *registry, raft_index index,
                        const struct registry_item *instance)
{
    struct registry_key own;
    struct registry_key other;
    struct registry_item check;
    struct omap_entry row;
    struct rk_buf value;
    const struct rk_bytes key = row_key(&own, instance->node, instance->id);

    if (!row_find(registry, key, &row) ||
        !row_find(registry, check_key(&other, instance->node, instance->id), &row) ||
        !registry_item_read(&row, &check) || instance_of(&check).size == 0) {
        return;
    }
    rk_buf_init(&value, sizeof(uint32_t) + REGISTRY_NAME_SIZE_MAX + row.value.size);
    registry_part_put(&value, registry_text(&instance->record, REGISTRY_SERVICE_NAME));
    rk_buf_append(&value, row.value.data, row.value.size);
    row_put(registry, index,
            (struct omap_entry){.key = key, .value = rk_buf_bytes(&value), .flags = row.flags});
    rk_buf_done(&value);
}

void registry_kept_restore(struct registry *registry, raft_index index, uint64_t time_ms,
                           struct rk_bytes node, struct rk_bytes id)
{
    const struct registry_root root = registry_view(registry);
    struct registry_key own;
    struct registry_key other;
    struct registry_item instance;
    struct omap_entry row;
    struct rk_bytes service;

    if (id.size == 0 || !row_find(registry, row_key(&own, node, id), &row) ||
        !registry_part_take(&row.value, &service) ||
        !registry_get(&root, REGISTRY_SERVICE, node, id, &instance)) {
        return;
    }
    if (!rk_bytes_equal(service, registry_text(&instance.record, REGISTRY_SERVICE_NAME)) ||
        (row.flags != 0 && row.flags <= time_ms) ||
        registry_checks_count(registry, node, id) >= REGISTRY_CHECKS_MAX) {
        (void)omap_delete(&registry->rows, registry_key_bytes(&own));
        return;
    }
    (void)check_key(&other, node, id);
    registry_item_put(registry, index, &other, row.value, row.flags);
    row_put(registry, index, (struct omap_entry){.key = registry_key_bytes(&own)});
}

void registry_kept_discard(struct registry *registry, struct rk_bytes node, struct rk_bytes id)
{
    struct registry_key key;
    struct omap_entry row;

    if (id.size > 0 && row_find(registry, row_key(&key, node, id), &row) && row.value.size > 0) {
        (void)omap_delete(&registry->rows, registry_key_bytes(&key));
    }
}

bool registry_kept_row_is_legal(const struct omap_entry *row)
{
    struct rk_bytes id = {.data = row->key.data + 1, .size = row->key.size - 1};
    struct rk_bytes value = row->value;
    struct rk_bytes service;
    struct registry_record check;

    return *row->key.data == REGISTRY_ROW_KEPT && registry_name_is_legal(registry_key_take(&id)) &&
           registry_name_is_legal(id) &&
           (value.size == 0 ||
            (registry_part_take(&value, &service) &&
             registry_record_read(REGISTRY_CHECK, value, &check) &&
             rk_bytes_equal(registry_text(&check, REGISTRY_CHECK_SERVICE_ID), id)));
}
