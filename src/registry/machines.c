#include "registry/machines.h"

#include "registry/internal.h"

bool registry_item_is_of_machine(const struct registry_item *item)
{
    return item->record.kind == REGISTRY_NODE
               ? registry_number(&item->record, REGISTRY_NODE_IS_HOST) != 0
               : item->record.kind == REGISTRY_CHECK && !registry_check_is_maintenance(item) &&
                     registry_number(&item->record, REGISTRY_CHECK_SHOWS_DEFINITION) == 0;
}

static bool has_agent_check(struct registry_walk *checks)
{
    for (struct registry_item check; registry_walk_next(checks, &check);) {
        if (registry_item_is_of_machine(&check)) {
            return true;
        }
    }
    return false;
}

bool registry_is_machine(const struct registry_root *root, struct rk_bytes node)
{
    struct registry_walk checks;
    struct registry_item item;

    if (!registry_get(root, REGISTRY_NODE, node, REGISTRY_BYTES(""), &item)) {
        return false;
    }
    registry_walk_all(&checks, root, REGISTRY_CHECK, node);
    return registry_item_is_of_machine(&item) || has_agent_check(&checks);
}

static void row_copy(struct registry *registry, const struct omap_entry *row)
{
    registry_end_remove(registry, row->key);
    omap_put(&registry->rows, row);
    registry_end_add(registry, row);
}

/* The item keeps its log indexes, which tell the order of registrations and the age of a check's result. */
static void item_copy(struct registry *registry, raft_index index, const struct registry_root *from,
                      enum registry_kind kind, struct rk_bytes node, struct rk_bytes id)
{
    struct registry_key key;
    struct omap_entry row;

    registry_key_of(&key, kind, node, id);
    omap_item_read(omap_find(from->rows, registry_key_bytes(&key)), &row);
    registry_item_put(registry, index, &key, row.value, row.flags);
    row_copy(registry, &row);
}

static bool has_stopped(const struct registry *registry, const struct registry_root *from,
                        const struct registry_item *item, bool is_on_host)
{
    const struct registry_root root = registry_view(registry);
    const struct rk_bytes instance = registry_text(&item->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_walk checks;
    struct registry_item other;

    if (registry_get(from, item->record.kind, item->node, item->id, &other)) {
        return false;
    }
    if (item->record.kind == REGISTRY_CHECK) {
        return is_on_host || registry_item_is_of_machine(item) ||
               (registry_check_is_maintenance(item) &&
                registry_get(from, instance.size > 0 ? REGISTRY_SERVICE : REGISTRY_NODE, item->node,
                             instance, &other));
    }
    registry_walk_checks(&checks, &root, item->node, item->id);
    return is_on_host || has_agent_check(&checks);
}

/* Removals come last, because a host goes with its last item, and the sessions with its check. */
uint64_t registry_machine_copy(struct registry *registry, raft_index index,
                               const struct registry_root *from, struct rk_bytes node)
{
    const struct registry_root before = registry_view(registry);
    struct registry_walk walk;
    struct registry_item item;
    const bool was_host = registry_get(&before, REGISTRY_NODE, node, REGISTRY_BYTES(""), &item) &&
                          registry_item_is_of_machine(&item);
    const bool is_present = registry_get(from, REGISTRY_NODE, node, REGISTRY_BYTES(""), &item);
    uint64_t count = 1;

    if (is_present) {
        item_copy(registry, index, from, REGISTRY_NODE, node, REGISTRY_BYTES(""));
    }
    for (enum registry_kind kind = REGISTRY_SERVICE; kind <= REGISTRY_CHECK; kind++) {
        for (registry_walk_all(&walk, from, kind, node); registry_walk_next(&walk, &item);
             count++) {
            item_copy(registry, index, from, kind, node, item.id);
            if (kind == REGISTRY_CHECK) {
                registry_failure_time_copy(registry, from, &item);
            }
        }
    }
    for (enum registry_kind kind = REGISTRY_SERVICE; kind <= REGISTRY_CHECK; kind++) {
        for (item.id = REGISTRY_BYTES(""); registry_after(registry, kind, node, item.id, &item);
             count++) {
            if (has_stopped(registry, from, &item, was_host)) {
                (void)registry_deregister(registry, index, kind, node, item.id);
            }
        }
    }
    if (was_host && !is_present) {
        (void)registry_deregister(registry, index, REGISTRY_NODE, node, REGISTRY_BYTES(""));
    }
    return count;
}

/* Advances *row to the next one of the same table, which the first byte of its key names. */
static bool row_next(const struct omap_node *rows, struct omap_entry *row)
{
    const uint8_t table = *row->key.data;
    const struct omap_place next =
        omap_first_after(rows, (struct omap_cut){.key = row->key, .side = OMAP_AFTER});

    if (next.item != NULL) {
        omap_item_read(next.item, row);
    }
    return next.item != NULL && *row->key.data == table;
}

/* Whether the row belongs to a node that is not copied, and whose drains therefore stay with it. */
static bool stays(const struct registry *registry, const struct registry_root *from,
                  const struct omap_entry *row)
{
    const struct registry_root root = registry_view(registry);
    struct rk_bytes names = {.data = row->key.data + 1, .size = row->key.size - 1};
    const struct rk_bytes node = registry_key_take(&names);
    struct registry_item item;

    return *row->key.data == REGISTRY_ROW_KEPT && !registry_is_machine(from, node) &&
           registry_get(&root, REGISTRY_NODE, node, REGISTRY_BYTES(""), &item);
}

void registry_drains_copy(struct registry *registry, const struct registry_root *from)
{
    static const uint8_t tables[] = {REGISTRY_ROW_KEPT, REGISTRY_ROW_MAINTENANCE};

    for (size_t i = 0; i < sizeof(tables); i++) {
        const struct omap_entry start = {.key = {.data = &tables[i], .size = 1}};
        for (struct omap_entry row = start; row_next(registry->rows.root, &row);) {
            if (!stays(registry, from, &row)) {
                registry_end_remove(registry, row.key);
                (void)omap_delete(&registry->rows, row.key);
            }
        }
        for (struct omap_entry row = start; row_next(from->rows, &row);) {
            if (!stays(registry, from, &row)) {
                row_copy(registry, &row);
            }
        }
    }
}
