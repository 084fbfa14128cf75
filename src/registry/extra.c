#include "registry/extra.h"

#include "base/ascii.h"
#include "base/le.h"
#include "registry/internal.h"

enum { NUMBER_SIZE = 8 };

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

bool registry_extra_read(const struct omap_entry *row, struct registry_extra *ret)
{
    const uint8_t letter = *row->key.data;
    const enum registry_kind kind = letter == REGISTRY_ROW_EVENT   ? REGISTRY_EVENT
                                    : letter == REGISTRY_ROW_QUERY ? REGISTRY_QUERY
                                                                   : REGISTRY_COORDINATE;

    if (kind == REGISTRY_COORDINATE && letter != REGISTRY_ROW_COORDINATE) {
        return false;
    }
    ret->name = (struct rk_bytes){.data = row->key.data + 1, .size = row->key.size - 1};
    ret->create_index = row->create_index;
    ret->modify_index = row->modify_index;
    return (kind == REGISTRY_EVENT ? ret->name.size == NUMBER_SIZE
                                   : registry_name_is_legal(ret->name)) &&
           registry_record_read(kind, row->value, &ret->record);
}

static bool item_read(const struct omap_item *item, enum registry_kind kind,
                      struct registry_extra *ret)
{
    struct omap_entry row;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &row);
    return registry_extra_read(&row, ret) && ret->record.kind == kind;
}

static struct rk_bytes row_key(struct registry_key *key, enum registry_kind kind,
                               struct rk_bytes name)
{
    registry_key_of(key, kind, name, nothing);
    return registry_key_bytes(key);
}

bool registry_extra_get(const struct registry_root *root, enum registry_kind kind,
                        struct rk_bytes name, struct registry_extra *ret)
{
    struct registry_key key;

    return name.size <= REGISTRY_NAME_SIZE_MAX &&
           item_read(omap_find(root->rows, row_key(&key, kind, name)), kind, ret);
}

bool registry_extra_next(const struct registry_root *root, enum registry_kind kind,
                         struct rk_bytes name, struct registry_extra *ret)
{
    struct registry_key key;
    const struct omap_cut cut = {.key = row_key(&key, kind, name), .side = OMAP_AFTER};

    return item_read(omap_first_after(root->rows, cut).item, kind, ret);
}

bool registry_extra_previous(const struct registry_root *root, enum registry_kind kind,
                             struct rk_bytes name, struct registry_extra *ret)
{
    struct registry_key key;
    const struct omap_cut cut = {.key = row_key(&key, kind, name),
                                 .side = name.size == 0 ? OMAP_AFTER_PREFIX : OMAP_BEFORE};

    return item_read(omap_last_before(root->rows, cut).item, kind, ret);
}

uint64_t registry_extras_count(const struct registry_root *root, enum registry_kind kind)
{
    struct registry_key key;

    return omap_prefix_total(root->rows, row_key(&key, kind, nothing)).count;
}

bool registry_query_is_extended(const struct registry_record *query)
{
    for (uint32_t tag = REGISTRY_QUERY_REGEXP; tag < REGISTRY_FIELDS_MAX; tag++) {
        if (query->fields[tag].data != NULL) {
            return true;
        }
    }
    return false;
}

bool registry_query_keeps_token(const struct registry_record *query)
{
    const struct rk_bytes hidden = {.data = (const uint8_t *)REGISTRY_QUERY_TOKEN_HIDDEN,
                                    .size = sizeof(REGISTRY_QUERY_TOKEN_HIDDEN) - 1};

    return rk_bytes_compare(registry_text(query, REGISTRY_QUERY_TOKEN), hidden) == 0;
}

/* --- queries by name and by session --- */

static void order_begin(struct registry_key *key, uint8_t tag, struct rk_bytes text)
{
    const uint8_t head[] = {tag, (uint8_t)text.size};

    registry_key_begin(key, REGISTRY_ORDER_QUERY);
    registry_key_add(key, (struct rk_bytes){.data = head, .size = sizeof(head)});
    registry_key_add(key, text);
    for (uint32_t i = key->size - text.size; i < key->size; i++) {
        key->bytes[i] = rk_ascii_lower(key->bytes[i]);
    }
}

/* Returns the suffix of the first key that has the prefix, or empty bytes if there is none. */
static struct rk_bytes order_first(const struct registry_root *root, struct rk_bytes prefix)
{
    const struct omap_cut cut = {.key = prefix, .side = OMAP_BEFORE};
    const struct omap_item *item = omap_first_after(root->orders, cut).item;
    struct omap_entry entry = {.key = nothing};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    if (item == NULL || !rk_bytes_has_prefix(entry.key, prefix)) {
        return nothing;
    }
    return (struct rk_bytes){.data = entry.key.data + prefix.size,
                             .size = entry.key.size - prefix.size};
}

bool registry_query_find(const struct registry_root *root, uint8_t tag, struct rk_bytes text,
                         struct registry_extra *ret)
{
    struct registry_key prefix;

    if (text.size > REGISTRY_NAME_SIZE_MAX) {
        return false;
    }
    order_begin(&prefix, tag, text);
    return registry_extra_get(root, REGISTRY_QUERY, order_first(root, registry_key_bytes(&prefix)),
                              ret);
}

static void order_set(struct registry *registry, const struct registry_extra *query, uint8_t tag,
                      bool is_there)
{
    struct registry_key key;

    order_begin(&key, tag, registry_text(&query->record, tag));
    registry_key_add(&key, query->name);
    if (is_there) {
        omap_put(&registry->orders, &(struct omap_entry){.key = registry_key_bytes(&key)});
    } else {
        (void)omap_delete(&registry->orders, registry_key_bytes(&key));
    }
}

static void orders_set(struct registry *registry, const struct registry_extra *extra, bool is_there)
{
    if (extra->record.kind != REGISTRY_QUERY) {
        return;
    }
    order_set(registry, extra, REGISTRY_QUERY_SESSION, is_there);
    if (registry_query_is_named(&extra->record)) {
        order_set(registry, extra, REGISTRY_QUERY_NAME, is_there);
    }
}

void registry_extra_follow(struct registry *registry, const struct omap_entry *row)
{
    struct registry_extra extra;

    if (registry_extra_read(row, &extra)) {
        orders_set(registry, &extra, true);
    }
}

/* --- writing --- */

void registry_extra_put(struct registry *registry, raft_index index, enum registry_kind kind,
                        struct rk_bytes name, struct rk_bytes record)
{
    const struct registry_root root = registry_view(registry);
    struct registry_extra old;
    struct registry_key key;
    struct omap_entry row = {.key = row_key(&key, kind, name),
                             .value = record,
                             .create_index = index,
                             .modify_index = index};

    if (registry_extra_get(&root, kind, name, &old)) {
        row.create_index = old.create_index;
        orders_set(registry, &old, false);
    }
    omap_put(&registry->rows, &row);
    registry_extra_follow(registry, &row);
}

void registry_extra_remove(struct registry *registry, raft_index index,
                           const struct registry_extra *extra)
{
    struct registry_key key;

    orders_set(registry, extra, false);
    (void)omap_delete(&registry->rows, row_key(&key, extra->record.kind, extra->name));
    registry_record_deletion(registry, index, key.bytes[0]);
}

/* --- events; their numbers are big-endian, so that the keys sort numerically --- */

uint64_t registry_event_number(const struct registry_extra *event)
{
    return __builtin_bswap64(rk_le_u64(event->name.data));
}

void registry_event_append(struct registry *registry, raft_index index, struct rk_bytes record)
{
    const struct registry_root root = registry_view(registry);
    struct registry_extra event;
    uint8_t name[NUMBER_SIZE];

    const bool has_last = registry_extra_previous(&root, REGISTRY_EVENT, nothing, &event);
    rk_le_put_u64(name, __builtin_bswap64(has_last ? registry_event_number(&event) + 1 : 1));
    if (registry_extras_count(&root, REGISTRY_EVENT) >= REGISTRY_EVENTS_MAX &&
        registry_extra_next(&root, REGISTRY_EVENT, nothing, &event)) {
        registry_extra_remove(registry, index, &event);
    }
    registry_extra_put(registry, index, REGISTRY_EVENT,
                       (struct rk_bytes){.data = name, .size = sizeof(name)}, record);
}
