#include "registry/names.h"

#include "base/ascii.h"
#include "registry/internal.h"

bool registry_equal_in_any_case(struct rk_bytes a, struct rk_bytes b)
{
    uint32_t i = 0;

    while (i < a.size && a.size == b.size &&
           rk_ascii_lower(a.data[i]) == rk_ascii_lower(b.data[i])) {
        i++;
    }
    return a.size == b.size && i == a.size;
}

void registry_key_add_folded(struct registry_key *key, struct rk_bytes name)
{
    const uint32_t begin = key->size;

    registry_key_add(key, name);
    for (uint32_t i = begin; i < key->size; i++) {
        key->bytes[i] = rk_ascii_lower(key->bytes[i]);
    }
    registry_key_part(key);
}

static uint8_t order_of(enum registry_kind kind)
{
    return kind == REGISTRY_NODE ? REGISTRY_ORDER_NODE_NAME : REGISTRY_ORDER_SERVICE_NAME;
}

/* --- maintaining the indexes --- */

static void entry_set(struct registry *registry, uint8_t order, struct rk_bytes folded,
                      struct rk_bytes name, bool is_present)
{
    struct registry_key key;

    registry_key_begin(&key, order);
    registry_key_add_folded(&key, folded);
    /* The name is in the key only to make the key unique. Inverting it sorts lower case first. */
    const uint32_t begin = key.size;
    registry_key_add(&key, name);
    for (uint32_t i = begin; i < key.size; i++) {
        key.bytes[i] = (uint8_t)~key.bytes[i];
    }
    if (is_present) {
        omap_put(&registry->orders,
                 &(struct omap_entry){.key = registry_key_bytes(&key), .value = name});
    } else {
        (void)omap_delete(&registry->orders, registry_key_bytes(&key));
    }
}

void registry_names_set_service(struct registry *registry, struct rk_bytes name, bool is_present)
{
    entry_set(registry, REGISTRY_ORDER_SERVICE_NAME, name, name, is_present);
}

void registry_names_set_node(struct registry *registry, const struct registry_item *node,
                             bool is_present)
{
    const struct rk_bytes id = registry_text(&node->record, REGISTRY_NODE_ID);

    entry_set(registry, REGISTRY_ORDER_NODE_NAME, node->node, node->node, is_present);
    if (id.size > 0) {
        entry_set(registry, REGISTRY_ORDER_NODE_ID, id, node->node, is_present);
    }
}

/* --- lookups --- */

static struct omap_place first_with(const struct omap_node *orders, const struct registry_key *key)
{
    return omap_first_after(orders,
                            (struct omap_cut){.key = registry_key_bytes(key), .side = OMAP_BEFORE});
}

void registry_spellings_begin(struct registry_spellings *spellings,
                              const struct registry_root *root, enum registry_kind kind,
                              struct rk_bytes name)
{
    spellings->orders = root->orders;
    spellings->place = (struct omap_place){.item = NULL};
    spellings->count = 0;
    if (registry_name_is_legal(name)) {
        registry_key_begin(&spellings->prefix, order_of(kind));
        registry_key_add_folded(&spellings->prefix, name);
        spellings->place = first_with(root->orders, &spellings->prefix);
    }
}

bool registry_spellings_next(struct registry_spellings *spellings, struct rk_bytes *ret)
{
    struct omap_entry entry;

    if (spellings->place.item == NULL || spellings->count == REGISTRY_SPELLINGS_MAX) {
        return false;
    }
    omap_item_read(spellings->place.item, &entry);
    if (!rk_bytes_has_prefix(entry.key, registry_key_bytes(&spellings->prefix))) {
        return false;
    }
    spellings->place = omap_next(spellings->orders, spellings->place);
    spellings->count++;
    *ret = entry.value;
    return true;
}

struct rk_bytes registry_node_by_id(const struct registry_root *root, struct rk_bytes prefix)
{
    struct omap_entry entry = {.value = {.size = 0}};
    struct registry_key key;

    if (!registry_name_is_legal(prefix)) {
        return entry.value;
    }
    registry_key_begin(&key, REGISTRY_ORDER_NODE_ID);
    registry_key_add_folded(&key, prefix);
    key.size--; /* the 0 that ends a complete ID */
    if (omap_prefix_total(root->orders, registry_key_bytes(&key)).count == 1) {
        omap_item_read(first_with(root->orders, &key).item, &entry);
    }
    return entry.value;
}
