#include <string.h>

#include "acl/secret_prefixes.h"
#include "acl/store.h"
#include "base/assert.h"
#include "base/min.h"
#include "registry/internal.h"
#include "registry/kept.h"
#include "registry/quota_row.h"

/* Also accepts an empty name, which callers use to build a key prefix. */
static bool may_be_name(struct rk_bytes name)
{
    return name.size == 0 || registry_name_is_legal(name);
}

static bool kind_of(uint8_t row, enum registry_kind *ret)
{
    *ret = row == REGISTRY_ROW_NODE      ? REGISTRY_NODE
           : row == REGISTRY_ROW_SERVICE ? REGISTRY_SERVICE
                                         : REGISTRY_CHECK;
    return row == REGISTRY_ROW_NODE || row == REGISTRY_ROW_SERVICE || row == REGISTRY_ROW_CHECK;
}

bool registry_item_read(const struct omap_entry *row, struct registry_item *ret)
{
    struct rk_bytes rest = {.data = row->key.data + 1, .size = row->key.size - 1};
    enum registry_kind kind = REGISTRY_NODE;

    if (row->key.size == 0 || !kind_of(*row->key.data, &kind) ||
        !registry_record_read(kind, row->value, &ret->record)) {
        return false;
    }
    ret->node = registry_key_take(&rest);
    ret->id = rest;
    ret->create_index = row->create_index;
    ret->modify_index = row->modify_index;
    ret->stamp_ms = row->lock_index;
    return true;
}

static bool item_is_legal(const struct omap_entry *row)
{
    struct registry_item item;
    struct registry_extra extra;

    return registry_key_is_legal(row->key) ? registry_item_read(row, &item)
                                           : registry_extra_read(row, &extra);
}

static bool index_is_legal(const struct omap_entry *row)
{
    const struct rk_bytes name = {.data = row->key.data + 1, .size = row->key.size - 1};

    if (row->value.size > 0 || row->create_index != row->modify_index) {
        return false;
    }
    return *row->key.data == REGISTRY_ROW_INDEX || *row->key.data == REGISTRY_ROW_DOUBT
               ? registry_name_is_legal(name)
               : *row->key.data == REGISTRY_ROW_GONE && name.size == 1 &&
                     memchr("ceinoqs", *name.data, 7) != NULL;
}

static bool maintenance_is_legal(const struct omap_entry *row)
{
    const struct rk_bytes name = {.data = row->key.data + 1, .size = row->key.size - 1};
    struct registry_record record;

    return *row->key.data == REGISTRY_ROW_MAINTENANCE && registry_name_is_legal(name) &&
           registry_record_read(REGISTRY_CHECK, row->value, &record);
}

bool registry_row_may_end(const struct omap_entry *row)
{
    return *row->key.data == REGISTRY_ROW_CHECK || *row->key.data == REGISTRY_ROW_MAINTENANCE ||
           *row->key.data == REGISTRY_ROW_KEPT;
}

bool registry_row_is_legal(const struct omap_entry *row)
{
    return row->key.size > 1 && (row->flags == 0 || registry_row_may_end(row)) &&
           (row->lock_index == 0 || *row->key.data == REGISTRY_ROW_SERVICE ||
            *row->key.data == REGISTRY_ROW_CHECK) &&
           (index_is_legal(row) || item_is_legal(row) || maintenance_is_legal(row) ||
            registry_kept_row_is_legal(row) || acl_row_is_legal(row) ||
            secret_prefixes_row_is_legal(row) || quota_row_is_legal(row));
}

static void item_read(const struct omap_item *item, struct registry_item *ret)
{
    struct omap_entry row;

    omap_item_read(item, &row);
    const bool is_legal = registry_item_read(&row, ret);
    RK_ASSERT(is_legal); /* validated on input */
}

bool registry_get(const struct registry_root *root, enum registry_kind kind, struct rk_bytes node,
                  struct rk_bytes id, struct registry_item *ret)
{
    struct registry_key key;

    if (!registry_name_is_legal(node) ||
        (kind != REGISTRY_NODE && !registry_id_is_legal(kind, id))) {
        return false;
    }
    registry_key_of(&key, kind, node, id);
    const struct omap_item *item = omap_find(root->rows, registry_key_bytes(&key));
    if (item != NULL) {
        item_read(item, ret);
    }
    return item != NULL;
}

/* --- walks --- */

static void walk_begin(struct registry_walk *walk)
{
    const struct omap_cut cut = {.key = registry_key_bytes(&walk->prefix), .side = OMAP_BEFORE};

    walk->place = omap_first_after(walk->map, cut);
}

void registry_walk_all(struct registry_walk *walk, const struct registry_root *root,
                       enum registry_kind kind, struct rk_bytes node)
{
    const struct rk_bytes none = {.data = NULL, .size = 0};

    walk->root = *root;
    walk->map = may_be_name(node) ? root->rows : NULL;
    registry_key_of(&walk->prefix, kind, walk->map == NULL ? none : node, none);
    if (node.size == 0) {
        walk->prefix.size = 1;
    }
    walk_begin(walk);
}

void registry_walk_nodes(struct registry_walk *walk, const struct registry_root *root,
                         struct rk_bytes after)
{
    struct registry_key key;

    registry_walk_all(walk, root, REGISTRY_NODE, (struct rk_bytes){.data = NULL, .size = 0});
    registry_key_begin(&key, REGISTRY_ROW_NODE);
    registry_key_add(&key, after);
    walk->place = omap_first_after(
        walk->map, (struct omap_cut){.key = registry_key_bytes(&key), .side = OMAP_AFTER});
}

static void order_begin(struct registry_walk *walk, const struct registry_root *root, uint8_t order,
                        struct rk_bytes name)
{
    walk->root = *root;
    walk->map = may_be_name(name) ? root->orders : NULL;
    registry_key_begin(&walk->prefix, order);
    if (walk->map != NULL) {
        registry_key_add(&walk->prefix, name);
        registry_key_part(&walk->prefix);
    }
}

void registry_walk_service(struct registry_walk *walk, const struct registry_root *root,
                           struct rk_bytes service)
{
    order_begin(walk, root, REGISTRY_ORDER_SERVICE, service);
    walk_begin(walk);
}

void registry_walk_service_seek(struct registry_walk *walk, struct rk_bytes node,
                                struct rk_bytes id)
{
    struct registry_key key = walk->prefix;

    registry_key_add(&key, node);
    registry_key_part(&key);
    registry_key_add(&key, id);
    walk->place = omap_first_after(
        walk->map, (struct omap_cut){.key = registry_key_bytes(&key), .side = OMAP_AFTER});
}

/* Returns the first item of the walk after the key `start` that has changed since the index, or NULL. */
static const struct omap_item *change_after(const struct registry_walk *walk,
                                            const struct registry_key *start, raft_index since)
{
    const struct omap_cut cut = {.key = registry_key_bytes(start), .side = OMAP_AFTER};
    const struct omap_item *changed = omap_next_change(walk->map, cut, since);

    return changed != NULL &&
                   rk_bytes_has_prefix(omap_item_key(changed), registry_key_bytes(&walk->prefix))
               ? changed
               : NULL;
}

static struct rk_bytes position_of(const struct registry_walk *walk, const struct omap_item *item)
{
    const uint32_t skipped = registry_key_bytes(&walk->prefix).size;
    const struct rk_bytes key = omap_item_key(item);

    return (struct rk_bytes){.data = key.data + skipped, .size = key.size - skipped};
}

bool registry_walk_service_unchanged(const struct registry_walk *walk, struct rk_bytes position,
                                     raft_index since, struct rk_bytes *ret)
{
    struct omap_cut end = {.key = registry_key_bytes(&walk->prefix), .side = OMAP_AFTER_PREFIX};
    struct registry_key start = walk->prefix;

    registry_key_add(&start, position);
    const struct omap_item *changed = change_after(walk, &start, since);
    if (changed != NULL) {
        end = (struct omap_cut){.key = omap_item_key(changed), .side = OMAP_BEFORE};
    }
    const struct omap_item *last = omap_last_before(walk->map, end).item;
    if (last == NULL || rk_bytes_compare(omap_item_key(last), registry_key_bytes(&start)) <= 0) {
        return false;
    }
    *ret = position_of(walk, last);
    return true;
}

bool registry_service_next_change(const struct registry_root *root, struct rk_bytes service,
                                  raft_index since, struct rk_bytes *position)
{
    struct registry_walk walk;

    order_begin(&walk, root, REGISTRY_ORDER_SERVICE, service);
    struct registry_key start = walk.prefix;
    registry_key_add(&start, *position);
    const struct omap_item *changed = change_after(&walk, &start, since);
    if (changed != NULL) {
        *position = position_of(&walk, changed);
    }
    return changed != NULL;
}

void registry_walk_on_node(struct registry_walk *walk, const struct registry_root *root,
                           struct rk_bytes service, struct rk_bytes node)
{
    order_begin(walk, root, REGISTRY_ORDER_SERVICE, service);
    if (walk->map != NULL && registry_name_is_legal(node)) {
        registry_key_add(&walk->prefix, node);
        registry_key_part(&walk->prefix);
    } else {
        walk->map = NULL;
    }
    walk_begin(walk);
}

void registry_walk_checks(struct registry_walk *walk, const struct registry_root *root,
                          struct rk_bytes node, struct rk_bytes id)
{
    order_begin(walk, root, REGISTRY_ORDER_CHECK, node);
    if (walk->map != NULL && may_be_name(id)) {
        registry_key_add(&walk->prefix, id);
        registry_key_part(&walk->prefix);
    } else {
        walk->map = NULL;
    }
    walk_begin(walk);
}

void registry_walk_failing(struct registry_walk *walk, const struct registry_root *root,
                           enum registry_status status)
{
    RK_ASSERT(status != REGISTRY_PASSING);
    walk->root = *root;
    walk->map = root->orders;
    registry_order_key_of_failing(&walk->prefix, status);
    walk_begin(walk);
}

/* Reads the item that a secondary index key refers to. */
static void order_read(const struct registry_walk *walk, struct rk_bytes key,
                       struct registry_item *ret)
{
    const uint8_t order = *key.data;
    const uint32_t head_size = order == REGISTRY_ORDER_FAILING ? walk->prefix.size : 1;
    struct rk_bytes rest = {.data = key.data + head_size, .size = key.size - head_size};
    struct rk_bytes node = registry_key_take(&rest);

    if (order == REGISTRY_ORDER_SERVICE) {
        node = registry_key_take(&rest);
    } else if (order == REGISTRY_ORDER_CHECK) {
        (void)registry_key_take(&rest);
    }
    const bool is_there = registry_get(
        &walk->root, order == REGISTRY_ORDER_SERVICE ? REGISTRY_SERVICE : REGISTRY_CHECK, node,
        rest, ret);
    RK_ASSERT(is_there); /* every index entry has a row */
}

bool registry_walk_next(struct registry_walk *walk, struct registry_item *ret)
{
    struct omap_entry entry;

    if (walk->place.item == NULL) {
        return false;
    }
    omap_item_read(walk->place.item, &entry);
    if (!rk_bytes_has_prefix(entry.key, registry_key_bytes(&walk->prefix))) {
        return false;
    }
    if (walk->map == walk->root.rows) {
        item_read(walk->place.item, ret);
    } else {
        order_read(walk, entry.key, ret);
    }
    walk->place = omap_next(walk->map, walk->place);
    return true;
}

/* --- services --- */

bool registry_service_next(const struct registry_root *root, struct rk_bytes after,
                           struct rk_bytes *ret)
{
    struct registry_key key;
    struct omap_entry entry;

    registry_key_begin(&key, REGISTRY_ROW_INDEX);
    registry_key_add(&key, after);
    const struct omap_cut cut = {.key = registry_key_bytes(&key), .side = OMAP_AFTER};
    const struct omap_place place = omap_first_after(root->rows, cut);
    if (place.item == NULL) {
        return false;
    }
    omap_item_read(place.item, &entry);
    *ret = (struct rk_bytes){.data = entry.key.data + 1, .size = entry.key.size - 1};
    return *entry.key.data == REGISTRY_ROW_INDEX;
}

/* --- indexes --- */

static raft_index gone_index(const struct registry_root *root, uint8_t row)
{
    const uint8_t key[2] = {REGISTRY_ROW_GONE, row};
    const struct omap_item *item =
        omap_find(root->rows, (struct rk_bytes){.data = key, .size = sizeof(key)});
    struct omap_entry entry = {.modify_index = 0};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    return entry.modify_index;
}

raft_index registry_check_removal_index(const struct registry_root *root)
{
    return gone_index(root, REGISTRY_ROW_CHECK);
}

raft_index registry_index(const struct registry_root *root, enum registry_kind kind)
{
    const struct rk_bytes none = {.data = NULL, .size = 0};
    struct registry_key key;

    registry_key_of(&key, kind, none, none);
    const uint8_t row = key.bytes[0];
    const raft_index gone = gone_index(root, row);
    const raft_index there =
        omap_prefix_total(root->rows, (struct rk_bytes){.data = &row, .size = 1}).index_max;
    return there > gone ? there : gone;
}

raft_index registry_service_index(const struct registry_root *root, struct rk_bytes service,
                                  bool *ret_is_absent)
{
    struct registry_key key;
    struct omap_entry entry;
    const struct omap_item *item = NULL;

    if (registry_name_is_legal(service)) {
        registry_key_begin(&key, REGISTRY_ROW_INDEX);
        registry_key_add(&key, service);
        item = omap_find(root->rows, registry_key_bytes(&key));
    }
    *ret_is_absent = item == NULL;
    if (item == NULL) {
        return gone_index(root, REGISTRY_ROW_INDEX);
    }
    omap_item_read(item, &entry);
    return entry.modify_index;
}

struct omap_total registry_node_total(const struct registry_root *root, struct rk_bytes node,
                                      bool with_checks)
{
    static const enum registry_kind kinds[] = {REGISTRY_NODE, REGISTRY_SERVICE, REGISTRY_CHECK};
    struct omap_total total = {.count = 0};
    struct registry_key key;

    for (uint32_t i = 0; i < (with_checks ? 3 : 2); i++) {
        registry_key_of(&key, kinds[i], node, rk_bytes_of(NULL));
        const struct omap_cut low = {.key = registry_key_bytes(&key), .side = OMAP_BEFORE};
        const struct omap_cut high = {
            .key = low.key, .side = kinds[i] == REGISTRY_NODE ? OMAP_AFTER : OMAP_AFTER_PREFIX};
        const struct omap_total part = omap_range_total(root->rows, low, high);
        total.count += part.count;
        /* The rows' own digests also change with their stamps (life.h), which no response shows. */
        total.digest = omap_entry_hash(&(struct omap_entry){
            .flags = total.digest, .create_index = part.count, .modify_index = part.index_max});
        total.index_max = rk_max_u64(total.index_max,
                                     rk_max_u64(part.index_max, gone_index(root, *low.key.data)));
    }
    if (with_checks) { /* finding the node's own services among those in maintenance would cost a lookup for each */
        registry_key_begin(&key, REGISTRY_ROW_MAINTENANCE);
        total.digest += omap_prefix_total(root->rows, registry_key_bytes(&key)).digest;
    }
    return total;
}

static uint64_t rows_count(const struct registry_root *root, uint8_t row)
{
    return omap_prefix_total(root->rows, (struct rk_bytes){.data = &row, .size = 1}).count;
}

struct registry_counts registry_counts(const struct registry_root *root)
{
    return (struct registry_counts){
        .nodes = rows_count(root, REGISTRY_ROW_NODE),
        .services = rows_count(root, REGISTRY_ROW_INDEX),
        .instances = rows_count(root, REGISTRY_ROW_SERVICE),
    };
}

enum registry_change registry_change_of(const struct omap_entry *row, struct rk_bytes *ret_name)
{
    struct rk_bytes rest = {.data = row->key.data + 1, .size = row->key.size - 1};
    enum registry_kind kind = REGISTRY_NODE;

    if (*row->key.data == REGISTRY_ROW_INDEX) {
        *ret_name = rest;
        return REGISTRY_ONE_SERVICE;
    }
    if (kind_of(*row->key.data, &kind)) {
        *ret_name = registry_key_take(&rest);
        return REGISTRY_ONE_NODE;
    }
    if (*row->key.data != REGISTRY_ROW_GONE) {
        return REGISTRY_NO_SERVICE;
    }
    if (kind_of(*rest.data, &kind)) {
        return REGISTRY_ANY_NODE;
    }
    return *rest.data == REGISTRY_ROW_INDEX ? REGISTRY_SERVICE_WENT : REGISTRY_NO_SERVICE;
}
