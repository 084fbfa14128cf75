#include <string.h>

#include "base/assert.h"
#include "base/equal.h"
#include "registry/check_owner.h"
#include "registry/internal.h"
#include "registry/mark.h"

/* Drops the old index entries when an instance changes its service, or a check its instance. */
static void item_leave(struct registry *registry, raft_index index, const struct registry_item *old,
                       const struct registry_item *item)
{
    const uint8_t tag = old->record.kind == REGISTRY_SERVICE ? (uint8_t)REGISTRY_SERVICE_NAME
                                                             : (uint8_t)REGISTRY_CHECK_SERVICE_ID;
    const struct rk_bytes before = registry_text(&old->record, tag);

    if (old->record.kind == REGISTRY_NODE) {
        registry_order_remove(registry, old); /* its ID may change */
        return;
    }
    if (rk_bytes_equal(before, registry_text(&item->record, tag))) {
        return;
    }
    registry_order_remove(registry, old);
    if (old->record.kind == REGISTRY_SERVICE) {
        registry_instance_left(registry, index, old);
    } else {
        registry_touch(registry, index, old);
    }
}

static void row_put(struct registry *registry, raft_index index, const struct registry_item *old,
                    struct omap_entry *row)
{
    struct registry_item item;

    row->create_index = old != NULL ? old->create_index : index;
    row->modify_index = index;
    row->lock_index = old != NULL ? old->stamp_ms : 0;
    const bool is_legal = registry_item_read(row, &item);
    RK_ASSERT(is_legal);
    registry_tally_add(registry, &item, 1);
    if (old != NULL) {
        registry_tally_add(registry, old, -1);
        registry_endpoint_remove(registry, old);
        registry_end_remove(registry, row->key);
        item_leave(registry, index, old, &item);
    }
    omap_put(&registry->rows, row);
    registry_end_add(registry, row);
    registry_order_add(registry, &item);
    registry_endpoint_add(registry, &item);
    registry_touch(registry, index, &item);
    if (item.record.kind == REGISTRY_CHECK && registry_check_status(&item) == REGISTRY_CRITICAL) {
        registry_check_lost(registry, &item);
    }
    if (item.record.kind == REGISTRY_CHECK && registry->on_check_stored != NULL) {
        registry->on_check_stored(registry->owner, &item);
    }
}

void registry_item_put(struct registry *registry, raft_index index, const struct registry_key *key,
                       struct rk_bytes record, uint64_t end_ms)
{
    struct omap_entry row = {.key = registry_key_bytes(key), .value = record, .flags = end_ms};
    const struct omap_item *item = omap_find(registry->rows.root, row.key);
    struct omap_entry old_row;
    struct registry_item old;

    if (item == NULL) {
        row_put(registry, index, NULL, &row);
        return;
    }
    omap_item_read(item, &old_row);
    if (!rk_bytes_equal(old_row.value, record) || old_row.flags != end_ms) {
        const bool is_legal = registry_item_read(&old_row, &old);
        RK_ASSERT(is_legal);
        row_put(registry, index, &old, &row);
    }
}

static void check_put(struct registry *registry, raft_index index,
                      const struct registry_registration *registration, struct rk_bytes id,
                      struct rk_bytes bytes)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item old;
    struct registry_key key;
    struct rk_buf joined;

    const bool exists = registry_get(&root, REGISTRY_CHECK, registration->node, id, &old);
    if (exists && registration->adds_only) {
        return;
    }
    rk_buf_init(&joined, REGISTRY_RECORD_SIZE_MAX);
    if (exists && registration->keeps_status) {
        registry_keep_status(bytes, &old.record, &joined);
        bytes = rk_buf_bytes(&joined);
    }
    registry_key_of(&key, REGISTRY_CHECK, registration->node, id);
    registry_item_put(registry, index, &key, bytes, registry_end_ms(bytes, registration->time_ms));
    rk_buf_done(&joined);
}

/* Like check_put(), but marks the instance that loses the check. The result of that instance says nothing about the taker. */
static void check_take(struct registry *registry, raft_index index, struct registry_registration it,
                       struct rk_bytes id, struct rk_bytes bytes)
{
    const struct registry_root root = registry_view(registry);
    struct registry_record record;
    struct registry_item item;
    struct rk_buf mark;
    const bool is_legal = registry_record_read(REGISTRY_CHECK, bytes, &record);

    RK_ASSERT(is_legal);
    const bool is_moved = registry_check_move(&root, &it, id, &record, &item) != REGISTRY_MOVE_NONE;
    rk_buf_init(&mark, REGISTRY_MARKS_SIZE_MAX);
    if (is_moved) {
        registry_mark_put(&mark, &root, &item, REGISTRY_MARK_UNCHECKED, REGISTRY_BYTES(""));
        it.keeps_status = false;
    }
    /* The IDs of marks and of maintenance begin with an underscore. They do not replace a lost check. */
    if (it.guards_checks && *id.data != '_' &&
        (is_moved || !registry_get(&root, REGISTRY_CHECK, it.node, id, &item))) {
        registry_unchecked_mark_remove(registry, index, it.node,
                                       registry_text(&record, REGISTRY_CHECK_SERVICE_ID));
    }
    check_put(registry, index, &it, id, bytes);
    struct rk_bytes rest = rk_buf_bytes(&mark);
    if (registry_check_next(&rest, &id, &bytes)) {
        check_put(registry, index, &it, id, bytes);
    }
    rk_buf_done(&mark);
}

void registry_check_set(struct registry *registry, raft_index index,
                        const struct registry_item *check, enum registry_status status,
                        struct rk_bytes output)
{
    struct registry_key key;
    struct rk_buf record;

    registry_stamp_result(registry, check, status, output);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_set_status(&check->record, status, output, &record);
    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    registry_item_put(registry, index, &key, rk_buf_bytes(&record), 0);
    rk_buf_done(&record);
}

void registry_check_reset(struct registry *registry, raft_index index, struct rk_bytes node,
                          struct rk_bytes id)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item check;
    struct registry_key key;
    struct rk_buf record;
    const bool exists = registry_get(&root, REGISTRY_CHECK, node, id, &check);

    RK_ASSERT(exists);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_set_status(&check.record, REGISTRY_CRITICAL, REGISTRY_BYTES(""), &record);
    registry_key_of(&key, REGISTRY_CHECK, node, id);
    check.create_index = index; /* its member then schedules it like a new check */
    row_put(registry, index, &check,
            &(struct omap_entry){.key = registry_key_bytes(&key), .value = rk_buf_bytes(&record)});
    rk_buf_done(&record);
}

void registry_check_touch(struct registry *registry, raft_index index, struct rk_bytes node,
                          struct rk_bytes id)
{
    struct registry_item check;
    struct registry_key key;
    struct omap_entry row;

    registry_key_of(&key, REGISTRY_CHECK, node, id);
    omap_item_read(omap_find(registry->rows.root, registry_key_bytes(&key)), &row);
    if (row.modify_index != index && registry_item_read(&row, &check)) {
        row.modify_index = index;
        omap_put(&registry->rows, &row);
        registry_touch(registry, index, &check);
    }
}

bool registry_register(struct registry *registry, raft_index index,
                       const struct registry_registration *registration,
                       struct registry_fault *ret_fault)
{
    struct rk_bytes rest = registration->checks;
    struct rk_bytes record;
    struct rk_bytes id;
    struct registry_key key;

    if (!registry_may_register(registry, registration, ret_fault)) {
        return false;
    }
    registry_node_put(registry, index, registration);
    if (registration->service_id.size > 0) {
        registry_key_of(&key, REGISTRY_SERVICE, registration->node, registration->service_id);
        registry_item_put(registry, index, &key, registration->service_record, 0);
    }
    if (registration->replaces_checks) {
        registry_checks_remove(registry, index, registration->node, registration->service_id,
                               registration);
    }
    while (registry_check_next(&rest, &id, &record)) {
        check_take(registry, index, *registration, id, record);
    }
    if (registration->guards_checks && registration->service_id.size > 0) {
        registry_unchecked_mark_remove(registry, index, registration->node,
                                       registration->service_id);
    }
    registry_stamp_registration(registry, registration->node, registration->service_id);
    return true;
}

void registry_touch_all(struct registry *registry, raft_index index)
{
    static const uint8_t rows[] = {REGISTRY_ROW_CHECK,   REGISTRY_ROW_INDEX, REGISTRY_ROW_NODE,
                                   REGISTRY_ROW_SERVICE, REGISTRY_ROW_EVENT, REGISTRY_ROW_QUERY};

    for (uint32_t i = 0; i < sizeof(rows); i++) {
        registry_record_deletion(registry, index, rows[i]);
    }
}
