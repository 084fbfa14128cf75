/* order.c -- maintains the secondary indexes (`orders`) and the modify indexes of services. */
#include "acl/store.h"
#include "base/min.h"
#include "registry/internal.h"
#include "registry/quota_row.h"

/* Up to this many instances, revisiting a node is cheaper than marking it. */
enum { TOUCHED_FREELY_MAX = 8 };

/* --- modify indexes --- */

static void index_set(struct registry *registry, raft_index index, const struct registry_key *key)
{
    omap_put(&registry->rows, &(struct omap_entry){.key = registry_key_bytes(key),
                                                   .create_index = index,
                                                   .modify_index = index});
}

static void service_key(struct registry_key *key, struct rk_bytes service)
{
    registry_key_begin(key, REGISTRY_ROW_INDEX);
    registry_key_add(key, service);
}

/* Writes at most once per log entry, because a node may have thousands of instances of one service. */
static void touch_service(struct registry *registry, raft_index index, struct rk_bytes service)
{
    const struct registry_root root = registry_view(registry);
    struct registry_key key;
    bool is_absent = false;

    if (registry_service_index(&root, service, &is_absent) != index || is_absent) {
        service_key(&key, service);
        index_set(registry, index, &key);
    }
    if (is_absent) {
        registry_names_set_service(registry, service, true);
    }
}

void registry_record_deletion(struct registry *registry, raft_index index, uint8_t row)
{
    struct registry_key key;

    registry_key_begin(&key, REGISTRY_ROW_GONE);
    registry_key_add(&key, (struct rk_bytes){.data = &row, .size = 1});
    index_set(registry, index, &key);
}

/* --- secondary indexes --- */

static void order_of_service(struct registry_key *key, struct rk_bytes service,
                             struct rk_bytes node, struct rk_bytes id)
{
    registry_key_begin(key, REGISTRY_ORDER_SERVICE);
    registry_key_add(key, service);
    registry_key_part(key);
    registry_key_add(key, node);
    registry_key_part(key);
    registry_key_add(key, id);
}

static void order_of_check(struct registry_key *key, struct rk_bytes node, struct rk_bytes service,
                           struct rk_bytes id)
{
    registry_order_key_of_checks(key, node, service);
    registry_key_add(key, id);
}

/* Returns false for a node, which is indexed by names.c. */
static bool order_of(struct registry_key *key, const struct registry_item *item)
{
    const struct registry_record *record = &item->record;

    if (record->kind == REGISTRY_NODE) {
        return false;
    }
    if (record->kind == REGISTRY_SERVICE) {
        order_of_service(key, registry_text(record, REGISTRY_SERVICE_NAME), item->node, item->id);
    } else {
        order_of_check(key, item->node, registry_text(record, REGISTRY_CHECK_SERVICE_ID), item->id);
    }
    return true;
}

static void instance_order_put(struct registry *registry, raft_index index,
                               const struct registry_item *instance)
{
    struct registry_key key;

    (void)order_of(&key, instance);
    omap_put(&registry->orders,
             &(struct omap_entry){.key = registry_key_bytes(&key),
                                  .value = registry_text(&instance->record, REGISTRY_SERVICE_TAGS),
                                  .modify_index = index});
}

void registry_order_add(struct registry *registry, const struct registry_item *item)
{
    struct registry_key key;

    if (item->record.kind == REGISTRY_SERVICE) {
        instance_order_put(registry, item->modify_index, item);
    } else if (order_of(&key, item)) {
        omap_put(&registry->orders, &(struct omap_entry){.key = registry_key_bytes(&key)});
    } else {
        registry_names_set_node(registry, item, true);
    }
}

void registry_order_remove(struct registry *registry, const struct registry_item *item)
{
    struct registry_key key;

    if (order_of(&key, item)) {
        (void)omap_delete(&registry->orders, registry_key_bytes(&key));
    } else {
        registry_names_set_node(registry, item, false);
    }
}

/* Marks the next instance as changed, so that readers notice the removal without a tombstone. Readers
 * always check for removals after the last instance. */
void registry_instance_left(struct registry *registry, raft_index index,
                            const struct registry_item *instance)
{
    const struct registry_root root = registry_view(registry);
    const struct rk_bytes service = registry_text(&instance->record, REGISTRY_SERVICE_NAME);
    struct registry_walk walk;
    struct registry_item next;

    registry_walk_service(&walk, &root, service);
    registry_walk_service_seek(&walk, instance->node, instance->id);
    if (registry_walk_next(&walk, &next)) {
        instance_order_put(registry, index, &next);
    }
    registry_service_changed(registry, index, service);
    if (registry->on_instance_left != NULL) {
        registry->on_instance_left(registry->owner, instance);
    }
}

static uint64_t count_of(const struct omap *map, const struct registry_key *prefix)
{
    return omap_prefix_total(map->root, registry_key_bytes(prefix)).count;
}

uint64_t registry_checks_count(const struct registry *registry, struct rk_bytes node,
                               struct rk_bytes service)
{
    struct registry_key key;

    order_of_check(&key, node, service, (struct rk_bytes){.data = NULL, .size = 0});
    return count_of(&registry->orders, &key);
}

uint64_t registry_rows_count(const struct registry *registry, enum registry_kind kind,
                             struct rk_bytes node)
{
    struct registry_key key;

    registry_key_of(&key, kind, node, (struct rk_bytes){.data = NULL, .size = 0});
    key.size = node.size == 0 ? 1 : key.size;
    return count_of(&registry->rows, &key);
}

/* Seeks again on every step, because the caller may modify the map between steps. */
static bool step(struct registry_walk *walk, const struct registry_key *after, bool has_after,
                 struct registry_item *ret)
{
    const struct omap_cut cut = {.key = registry_key_bytes(after), .side = OMAP_AFTER};

    if (has_after) {
        walk->place = omap_first_after(walk->map, cut);
    }
    return registry_walk_next(walk, ret);
}

bool registry_after(const struct registry *registry, enum registry_kind kind, struct rk_bytes node,
                    struct rk_bytes id, struct registry_item *ret)
{
    const struct registry_root root = registry_view(registry);
    struct registry_walk walk;
    struct registry_key after;

    registry_walk_all(&walk, &root, kind, node);
    registry_key_of(&after, kind, node, id);
    return step(&walk, &after, id.size > 0, ret);
}

bool registry_check_after(const struct registry *registry, struct rk_bytes node,
                          struct rk_bytes service, struct rk_bytes id, struct registry_item *ret)
{
    const struct registry_root root = registry_view(registry);
    struct registry_walk walk;
    struct registry_key after;

    registry_walk_checks(&walk, &root, node, service);
    order_of_check(&after, node, service, id);
    return step(&walk, &after, id.size > 0, ret);
}

/* --- change propagation --- */

/* Returns false if this log entry already touched the node. This avoids visiting every service for every
 * check. */
static bool touch_begin(struct registry *registry, raft_index index, struct rk_bytes node)
{
    struct omap_entry touched = {.modify_index = 0};
    struct registry_key key;

    registry_key_begin(&key, REGISTRY_ORDER_TOUCHED);
    registry_key_add(&key, node);
    const struct omap_item *item = omap_find(registry->orders.root, registry_key_bytes(&key));
    if (item != NULL) {
        omap_item_read(item, &touched);
    }
    omap_put(&registry->orders,
             &(struct omap_entry){.key = registry_key_bytes(&key), .modify_index = index});
    registry->has_touched = true;
    return touched.modify_index != index;
}

void registry_entry_end(struct registry *registry)
{
    static const uint8_t touched = REGISTRY_ORDER_TOUCHED;

    if (registry->has_touched) {
        registry->has_touched = false;
        (void)omap_delete_prefix(&registry->orders, (struct rk_bytes){.data = &touched, .size = 1});
    }
}

/* Marks the instance as changed, because data that is listed with it has changed. */
static void touch_instance(struct registry *registry, raft_index index,
                           const struct registry_item *instance)
{
    instance_order_put(registry, index, instance);
    touch_service(registry, index, registry_text(&instance->record, REGISTRY_SERVICE_NAME));
}

void registry_touch_node(struct registry *registry, raft_index index, struct rk_bytes node)
{
    struct registry_item item = {.id = {.data = NULL, .size = 0}};

    if (registry_rows_count(registry, REGISTRY_SERVICE, node) > TOUCHED_FREELY_MAX &&
        !touch_begin(registry, index, node)) {
        return;
    }
    while (registry_after(registry, REGISTRY_SERVICE, node, item.id, &item)) {
        touch_instance(registry, index, &item);
    }
}

/* Marks the services whose listings include the check as changed. */
static void touch_check(struct registry *registry, raft_index index,
                        const struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    const struct registry_root root = registry_view(registry);
    struct registry_item service;

    if (id.size == 0) {
        registry_touch_node(registry, index, check->node);
    } else if (registry_get(&root, REGISTRY_SERVICE, check->node, id, &service)) {
        touch_instance(registry, index, &service);
    }
}

void registry_touch(struct registry *registry, raft_index index, const struct registry_item *item)
{
    if (item->record.kind == REGISTRY_NODE) {
        registry_touch_node(registry, index, item->node);
    } else if (item->record.kind == REGISTRY_CHECK) {
        touch_check(registry, index, item);
    } else {
        touch_service(registry, index, registry_text(&item->record, REGISTRY_SERVICE_NAME));
    }
}

void registry_service_changed(struct registry *registry, raft_index index, struct rk_bytes service)
{
    const struct rk_bytes none = {.data = NULL, .size = 0};
    struct registry_key order;
    struct registry_key key;

    order_of_service(&order, service, none, none);
    order.size--; /* drop the NUL after the node */
    if (count_of(&registry->orders, &order) > 0) {
        touch_service(registry, index, service);
        return;
    }
    service_key(&key, service);
    (void)omap_delete(&registry->rows, registry_key_bytes(&key));
    registry_names_set_service(registry, service, false);
    registry_record_deletion(registry, index, REGISTRY_ROW_INDEX);
}

/* --- rebuilding after a snapshot is loaded --- */

void registry_follow(struct registry *registry, const struct omap_entry *row)
{
    struct registry_item item;
    struct rk_bytes service;

    registry_end_add(registry, row);
    registry_extra_follow(registry, row);
    registry->has_quotas |= quota_row_is(row->key);
    if (*row->key.data == ACL_ROW) {
        registry->acl_index = rk_max_u64(registry->acl_index, row->modify_index);
        acl_follow(&registry->orders, row);
    }
    if (registry_change_of(row, &service) == REGISTRY_ONE_SERVICE) {
        registry_names_set_service(registry, service, true);
    }
    if (registry_item_read(row, &item)) {
        registry_order_add(registry, &item);
        registry_endpoint_add(registry, &item);
        registry_tally_add(registry, &item, 1);
    }
}

void registry_rebuild(struct registry *registry)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(registry->rows.root, start); at.item != NULL;
         at = omap_next(registry->rows.root, at)) {
        omap_item_read(at.item, &entry);
        registry_follow(registry, &entry);
    }
}
