/* endpoint.c -- see endpoint.h.
 *
 * Each index entry follows from one row. An instance without an address is therefore indexed by its port alone, and
 * found through the nodes that have the address. */
#include "registry/endpoint.h"

#include "base/ascii.h"
#include "base/assert.h"
#include "registry/internal.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static struct rk_bytes own_address(const struct registry_item *item)
{
    return item->record.kind == REGISTRY_NODE
               ? registry_text(&item->record, REGISTRY_NODE_ADDRESS)
               : registry_text(&item->record, REGISTRY_SERVICE_ADDRESS);
}

static uint64_t port_of(const struct registry_item *instance)
{
    return registry_number(&instance->record, REGISTRY_SERVICE_PORT);
}

/* --- the index --- */

/* Host names and IPv6 addresses are case-insensitive. A node has port 0. */
static void endpoint_key(struct registry_key *key, struct rk_bytes address, uint64_t port)
{
    const uint8_t fixed[] = {(uint8_t)(port >> 8), (uint8_t)port, (uint8_t)address.size};

    registry_key_begin(key, REGISTRY_ORDER_ENDPOINT);
    registry_key_add(key, (struct rk_bytes){.data = fixed, .size = sizeof(fixed)});
    registry_key_add(key, address);
    for (uint32_t i = key->size - address.size; i < key->size; i++) {
        key->bytes[i] = rk_ascii_lower(key->bytes[i]);
    }
}

/* Returns false for an item that is not indexed. */
static bool item_key(struct registry_key *key, const struct registry_item *item)
{
    const enum registry_kind kind = item->record.kind;

    if (kind == REGISTRY_CHECK || (kind == REGISTRY_SERVICE && port_of(item) == 0)) {
        return false;
    }
    endpoint_key(key, own_address(item), kind == REGISTRY_NODE ? 0 : port_of(item));
    registry_key_add(key, item->node);
    registry_key_part(key);
    registry_key_add(key, item->id);
    return true;
}

void registry_endpoint_add(struct registry *registry, const struct registry_item *item)
{
    struct registry_key key;

    if (item_key(&key, item)) {
        omap_put(&registry->orders, &(struct omap_entry){.key = registry_key_bytes(&key)});
    }
}

void registry_endpoint_remove(struct registry *registry, const struct registry_item *item)
{
    struct registry_key key;

    if (item_key(&key, item)) {
        (void)omap_delete(&registry->orders, registry_key_bytes(&key));
    }
}

/* --- failed instances --- */

/* A check starts out critical. Only a result shows that the instance has failed. */
static bool has_result(const struct registry_item *check)
{
    const struct registry_record *record = &check->record;
    const bool has_output = registry_text(record, REGISTRY_CHECK_OUTPUT).size > 0;

    if (registry_check_is_script(record)) {
        return false;
    }
    if (registry_number(record, REGISTRY_CHECK_TTL) != 0) {
        return has_output || check->modify_index != check->create_index;
    }
    const bool is_run = registry_check_connects(record) ||
                        registry_text(record, REGISTRY_CHECK_ALIAS_NODE).size > 0 ||
                        registry_text(record, REGISTRY_CHECK_ALIAS_SERVICE).size > 0;
    return has_output || !is_run; /* if nobody runs the check, the client reports its status */
}

struct search {
    const struct registry_root *root;
    raft_index index;
    const struct registry_item *instance;
    struct rk_bytes node_address;
    enum registry_endpoint_filter filter;
    uint32_t budget;
    struct rk_buf *found;
};

static bool has_failed(const struct search *search, const struct registry_item *instance)
{
    struct registry_walk walk;
    struct registry_item check;

    registry_walk_checks(&walk, search->root, instance->node, instance->id);
    while (registry_walk_next(&walk, &check)) {
        if (registry_check_status(&check) == REGISTRY_CRITICAL && registry_check_is_vital(&check) &&
            check.modify_index < search->index && has_result(&check) &&
            !(search->filter == REGISTRY_ENDPOINT_FAILED &&
              registry_check_is_declined(&check.record))) {
            return true;
        }
    }
    /* A host failure says nothing about an instance that was registered after it. */
    return registry_host_check_get(search->root, instance->node, &check) &&
           registry_check_status(&check) == REGISTRY_CRITICAL &&
           check.modify_index > instance->modify_index && check.modify_index < search->index;
}

/* --- the search --- */

static struct rk_bytes node_address(const struct registry_root *root, struct rk_bytes name)
{
    struct registry_item node;

    return registry_get(root, REGISTRY_NODE, name, nothing, &node) ? own_address(&node) : nothing;
}

struct rk_bytes registry_endpoint_next_node(const struct registry_root *root,
                                            struct rk_bytes address, struct rk_bytes after)
{
    struct registry_key key;
    struct omap_entry entry;

    endpoint_key(&key, address, 0);
    const struct rk_bytes prefix = registry_key_bytes(&key);
    registry_key_add(&key, after);
    registry_key_part(&key);
    const struct omap_cut start = {.key = registry_key_bytes(&key), .side = OMAP_AFTER};
    for (struct omap_place at = omap_first_after(root->orders, start); at.item != NULL;
         at = omap_next(root->orders, at)) {
        omap_item_read(at.item, &entry);
        if (!rk_bytes_has_prefix(entry.key, prefix)) {
            break;
        }
        struct rk_bytes rest = {entry.key.data + prefix.size, entry.key.size - prefix.size};
        const struct rk_bytes name = registry_key_take(&rest);
        if (rk_bytes_compare(node_address(root, name), address) == 0) {
            return name;
        }
    }
    return nothing;
}

static bool is_loopback(struct rk_bytes address)
{
    return rk_bytes_has_prefix(address, REGISTRY_BYTES("127.")) ||
           rk_bytes_compare(address, REGISTRY_BYTES("::1")) == 0 ||
           rk_bytes_compare(address, REGISTRY_BYTES("[::1]")) == 0 ||
           rk_bytes_compare(address, REGISTRY_BYTES("localhost")) == 0;
}

static void instance_visit(struct search *search, struct rk_bytes node, struct rk_bytes id)
{
    struct registry_item other;
    const bool exists = registry_get(search->root, REGISTRY_SERVICE, node, id, &other);

    RK_ASSERT(exists); /* every index entry has a row */
    if (other.modify_index == search->index ||
        (search->filter != REGISTRY_ENDPOINT_ALL && !has_failed(search, &other))) {
        return;
    }
    /* Every machine has its own loopback addresses. */
    if ((is_loopback(own_address(&other)) || is_loopback(own_address(search->instance))) &&
        rk_bytes_compare(node_address(search->root, node), search->node_address) != 0) {
        return;
    }
    registry_part_put(search->found, node);
    registry_part_put(search->found, id);
}

typedef void visit_fn(struct search *search, struct rk_bytes node, struct rk_bytes id);

/* Visits the index entries at an address and port: those of one node, or of all if `node` is empty. */
static void scan(struct search *search, struct rk_bytes address, uint64_t port,
                 struct rk_bytes node, visit_fn *visit)
{
    const struct omap_node *orders = search->root->orders;
    struct registry_key prefix;
    struct omap_entry entry;

    endpoint_key(&prefix, address, port);
    const uint32_t names_at = prefix.size;
    if (node.size > 0) {
        registry_key_add(&prefix, node);
        registry_key_part(&prefix);
    }
    const struct omap_cut start = {.key = registry_key_bytes(&prefix), .side = OMAP_BEFORE};
    for (struct omap_place at = omap_first_after(orders, start);
         at.item != NULL && search->budget > 0; at = omap_next(orders, at)) {
        omap_item_read(at.item, &entry);
        if (!rk_bytes_has_prefix(entry.key, start.key)) {
            return;
        }
        struct rk_bytes id = {.data = entry.key.data + names_at, .size = entry.key.size - names_at};
        const struct rk_bytes name = registry_key_take(&id);
        search->budget--;
        visit(search, name, id);
    }
}

static void node_visit(struct search *search, struct rk_bytes node, struct rk_bytes id)
{
    (void)id;
    scan(search, nothing, port_of(search->instance), node, instance_visit);
}

void registry_endpoint_find(const struct registry_root *root, raft_index index,
                            const struct registry_item *instance,
                            enum registry_endpoint_filter filter, struct rk_buf *ret)
{
    if (port_of(instance) == 0) {
        return;
    }
    struct search search = {.root = root,
                            .index = index,
                            .instance = instance,
                            .node_address = node_address(root, instance->node),
                            .filter = filter,
                            .budget = REGISTRY_ENDPOINT_SEARCH_MAX,
                            .found = ret};
    const struct rk_bytes address =
        own_address(instance).size > 0 ? own_address(instance) : search.node_address;

    if (address.size > 0) {
        scan(&search, address, port_of(instance), nothing, instance_visit);
        scan(&search, address, 0, nothing, node_visit);
    }
}
