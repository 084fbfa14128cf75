#include "registry/maintenance.h"

#include "base/assert.h"
#include "base/time_units.h"
#include "registry/internal.h"
#include "registry/report.h"

enum { TIME_SIZE = 8 };

/* --- expiry --- */

uint64_t registry_end_ms(struct rk_bytes check, uint64_t time_ms)
{
    struct registry_record record;
    const bool is_legal = registry_record_read(REGISTRY_CHECK, check, &record);

    RK_ASSERT(is_legal); /* validated on input */
    const uint64_t lasts_ns = registry_number(&record, REGISTRY_CHECK_LASTS);
    return lasts_ns > 0 ? time_ms + (lasts_ns + NS_PER_MS - 1) / NS_PER_MS : 0;
}

static struct rk_bytes end_key(struct registry_key *key, const struct omap_entry *row)
{
    uint8_t time[TIME_SIZE]; /* big-endian, so that keys sort by time */

    for (int i = 0; i < TIME_SIZE; i++) {
        time[i] = (uint8_t)(row->flags >> (8 * (TIME_SIZE - 1 - i)));
    }
    registry_key_begin(key, REGISTRY_ORDER_END);
    registry_key_add(key, (struct rk_bytes){.data = time, .size = sizeof(time)});
    registry_key_add(key, row->key);
    return registry_key_bytes(key);
}

void registry_end_add(struct registry *registry, const struct omap_entry *row)
{
    struct registry_key key;

    /* The end of a kept row matters only when its instance returns. */
    if (row->flags > 0 && registry_row_may_end(row) && *row->key.data != REGISTRY_ROW_KEPT) {
        omap_put(&registry->orders, &(struct omap_entry){.key = end_key(&key, row),
                                                         .flags = row->flags,
                                                         .modify_index = row->modify_index});
    }
}

void registry_end_remove(struct registry *registry, struct rk_bytes row_key)
{
    const struct omap_item *item = omap_find(registry->rows.root, row_key);
    struct omap_entry row = {.flags = 0};
    struct registry_key key;

    if (item != NULL) {
        omap_item_read(item, &row);
    }
    if (row.flags > 0) {
        (void)omap_delete(&registry->orders, end_key(&key, &row));
    }
}

static bool end_after(const struct registry_root *root, struct rk_bytes key, struct omap_entry *ret)
{
    const struct omap_place place =
        omap_first_after(root->orders, (struct omap_cut){.key = key, .side = OMAP_AFTER});

    if (place.item != NULL) {
        omap_item_read(place.item, ret);
    }
    return place.item != NULL && *ret->key.data == REGISTRY_ORDER_END;
}

static bool end_first(const struct registry_root *root, struct omap_entry *ret)
{
    static const uint8_t order = REGISTRY_ORDER_END;

    return root->orders != NULL &&
           end_after(root, (struct rk_bytes){.data = &order, .size = 1}, ret);
}

uint64_t registry_maintenance_next_ms(const struct registry_root *root)
{
    struct omap_entry first;

    return end_first(root, &first) ? first.flags : UINT64_MAX;
}

static void end_report(const struct omap_entry *end, struct rk_buf *items)
{
    enum { NAMES_AT = 1 + TIME_SIZE + 1 };
    struct registry_report report = {
        .verb = REGISTRY_REPORT_OVER,
        .id = {.data = end->key.data + NAMES_AT, .size = end->key.size - NAMES_AT},
        .modify_index = end->modify_index,
    };

    report.node = registry_key_take(&report.id);
    registry_report_put(items, &report);
}

void registry_maintenance_find_over(const struct registry_root *root, uint64_t time_ms,
                                    struct rk_buf *items)
{
    struct omap_entry end;
    bool is_there = end_first(root, &end);

    for (uint32_t i = 0; i < REGISTRY_REPORT_ITEMS_MAX && is_there && end.flags <= time_ms; i++) {
        end_report(&end, items);
        is_there = end_after(root, end.key, &end);
    }
}

/* --- service-wide maintenance --- */

static struct rk_bytes row_key(struct registry_key *key, struct rk_bytes service)
{
    registry_key_begin(key, REGISTRY_ROW_MAINTENANCE);
    registry_key_add(key, service);
    return registry_key_bytes(key);
}

static bool row_find(const struct omap_node *rows, struct rk_bytes service, struct omap_entry *ret)
{
    struct registry_key key;
    const struct omap_item *item = omap_find(rows, row_key(&key, service));

    if (item != NULL) {
        omap_item_read(item, ret);
    }
    return item != NULL;
}

bool registry_maintenance_of(const struct registry_root *root, const struct registry_item *instance,
                             struct registry_item *ret)
{
    struct omap_entry row;

    if (!row_find(root->rows, registry_text(&instance->record, REGISTRY_SERVICE_NAME), &row) ||
        !registry_record_read(REGISTRY_CHECK, row.value, &ret->record)) {
        return false;
    }
    ret->node = instance->node;
    ret->id = REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE);
    ret->record.fields[REGISTRY_CHECK_SERVICE_ID] = instance->id;
    ret->create_index = row.create_index;
    ret->modify_index = row.modify_index;
    return true;
}

raft_index registry_maintenance_index(const struct registry_root *root, struct rk_bytes service)
{
    struct omap_entry row;

    return registry_name_is_legal(service) && row_find(root->rows, service, &row) ? row.modify_index
                                                                                  : 0;
}

bool registry_maintenance_next(const struct registry_root *root, struct rk_bytes after,
                               struct rk_bytes *ret_service)
{
    struct registry_key key;
    struct omap_entry row;
    const struct omap_cut cut = {.key = row_key(&key, after), .side = OMAP_AFTER};
    const struct omap_item *item = omap_first_after(root->rows, cut).item;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &row);
    if (*row.key.data != REGISTRY_ROW_MAINTENANCE) {
        return false;
    }
    *ret_service = (struct rk_bytes){.data = row.key.data + 1, .size = row.key.size - 1};
    return true;
}

static void touch(struct registry *registry, raft_index index, struct rk_bytes service)
{
    registry_service_changed(registry, index, service);
    /* Wakes listings of all instances. */
    registry_record_deletion(registry, index, REGISTRY_ROW_CHECK);
}

void registry_maintenance_end(struct registry *registry, raft_index index, struct rk_bytes service,
                              raft_index begun_by)
{
    struct omap_entry row;

    if (row_find(registry->rows.root, service, &row) && row.modify_index <= begun_by) {
        registry_end_remove(registry, row.key);
        (void)omap_delete(&registry->rows, row.key);
        touch(registry, index, service);
    }
}

static bool may_begin(const struct registry *registry, struct rk_bytes service,
                      enum registry_refusal *ret_refusal)
{
    const struct registry_root root = registry_view(registry);
    struct registry_key all;
    bool is_absent = false;

    (void)registry_service_index(&root, service, &is_absent);
    *ret_refusal = is_absent ? REGISTRY_SERVICE_UNKNOWN : REGISTRY_TOO_MANY;
    return !is_absent && omap_prefix_total(root.rows, row_key(&all, REGISTRY_BYTES(""))).count <
                             REGISTRY_MAINTENANCES_MAX;
}

static void begin(struct registry *registry, raft_index index, uint64_t time_ms,
                  const struct registry_maintenance *maintenance)
{
    struct registry_key key;
    const struct omap_entry row = {.key = row_key(&key, maintenance->service),
                                   .value = maintenance->record,
                                   .flags = registry_end_ms(maintenance->record, time_ms),
                                   .create_index = index,
                                   .modify_index = index};

    registry_end_remove(registry, row.key);
    omap_put(&registry->rows, &row);
    registry_end_add(registry, &row);
    touch(registry, index, maintenance->service);
}

bool registry_maintain(struct registry *registry, raft_index index, uint64_t time_ms,
                       const struct registry_maintenance *maintenance,
                       enum registry_refusal *ret_refusal)
{
    struct omap_entry row;

    if (maintenance->record.size == 0) {
        registry_maintenance_end(registry, index, maintenance->service, index);
    } else if (!row_find(registry->rows.root, maintenance->service, &row)) {
        if (!may_begin(registry, maintenance->service, ret_refusal)) {
            return false;
        }
        begin(registry, index, time_ms, maintenance);
    } else if (registry_end_ms(maintenance->record, time_ms) > 0) {
        begin(registry, index, time_ms, maintenance);
    }
    return true;
}
