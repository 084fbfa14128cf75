/* leave.c -- deregisters items, together with the items that depend on them. */
#include "registry/internal.h"
#include "registry/kept.h"
#include "registry/life.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static void item_remove(struct registry *registry, raft_index index,
                        const struct registry_item *item)
{
    const enum registry_kind kind = item->record.kind;
    struct registry_key key;

    registry_key_of(&key, kind, item->node, item->id);
    registry_order_remove(registry, item);
    registry_endpoint_remove(registry, item);
    registry_tally_add(registry, item, -1);
    registry_end_remove(registry, registry_key_bytes(&key));
    (void)omap_delete(&registry->rows, registry_key_bytes(&key));
    registry_record_deletion(registry, index, key.bytes[0]);
    if (kind == REGISTRY_SERVICE) {
        registry_instance_left(registry, index, item);
    } else if (kind == REGISTRY_CHECK) {
        registry_touch(registry, index, item);
        registry_check_lost(registry, item);
    }
}

static bool is_listed(const struct registry_registration *registration, struct rk_bytes check)
{
    struct rk_bytes rest = registration->checks;
    struct rk_bytes record;
    struct rk_bytes id;

    while (registry_check_next(&rest, &id, &record)) {
        if (rk_bytes_compare(id, check) == 0) {
            return true;
        }
    }
    return false;
}

void registry_checks_remove(struct registry *registry, raft_index index, struct rk_bytes node,
                            struct rk_bytes service, const struct registry_registration *but)
{
    struct registry_item check = {.id = nothing};

    while (registry_check_after(registry, node, service, check.id, &check)) {
        if (but == NULL || !(is_listed(but, check.id) || registry_check_is_maintenance(&check))) {
            item_remove(registry, index, &check);
        }
    }
}

static void service_remove(struct registry *registry, raft_index index,
                           const struct registry_item *service)
{
    registry_kept_save(registry, index, service);
    registry_checks_remove(registry, index, service->node, service->id, NULL);
    item_remove(registry, index, service);
}

static void node_remove(struct registry *registry, raft_index index,
                        const struct registry_item *node)
{
    struct registry_item item;

    while (registry_after(registry, REGISTRY_SERVICE, node->node, nothing, &item)) {
        service_remove(registry, index, &item);
    }
    while (registry_after(registry, REGISTRY_CHECK, node->node, nothing, &item)) {
        item_remove(registry, index, &item);
    }
    item_remove(registry, index, node);
}

void registry_host_check_remove(struct registry *registry, raft_index index, struct rk_bytes node)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item check;

    if (registry_host_check_get(&root, node, &check)) {
        item_remove(registry, index, &check);
    }
}

static void host_tidy(struct registry *registry, raft_index index, struct rk_bytes name)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item found;

    if (registry_rows_count(registry, REGISTRY_SERVICE, name) == 0 &&
        registry_rows_count(registry, REGISTRY_CHECK, name) ==
            (registry_host_check_get(&root, name, &found) ? 1 : 0) &&
        registry_get(&root, REGISTRY_NODE, name, nothing, &found) &&
        registry_number(&found.record, REGISTRY_NODE_IS_HOST) != 0) {
        node_remove(registry, index, &found);
    }
}

void registry_unchecked_remove(struct registry *registry, raft_index index, struct rk_bytes node)
{
    struct registry_item service = {.id = nothing};

    while (registry_after(registry, REGISTRY_SERVICE, node, service.id, &service)) {
        if (registry_checks_count(registry, node, service.id) == 0) {
            item_remove(registry, index, &service);
        }
    }
    host_tidy(registry, index, node);
}

void registry_dead_remove(struct registry *registry, raft_index index, struct rk_bytes node)
{
    struct registry_item service = {.id = nothing};

    while (registry_after(registry, REGISTRY_SERVICE, node, service.id, &service)) {
        const struct registry_root root = registry_view(registry);
        const struct registry_life life = registry_life_of(&root, &service);
        if (!life.answers && !life.has_deadline && (life.has_failed || !life.has_ttl)) {
            service_remove(registry, index, &service);
        }
    }
    host_tidy(registry, index, node);
}

bool registry_deregister(struct registry *registry, raft_index index, enum registry_kind kind,
                         struct rk_bytes node, struct rk_bytes id)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item item;

    if (!registry_get(&root, kind, node, id, &item)) {
        return false;
    }
    if (kind == REGISTRY_NODE) {
        node_remove(registry, index, &item);
        return true;
    }
    if (kind == REGISTRY_SERVICE) {
        service_remove(registry, index, &item);
    } else {
        registry_kept_remove(registry, &item);
        item_remove(registry, index, &item);
    }
    host_tidy(registry, index, node);
    return true;
}
