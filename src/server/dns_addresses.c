/* dns_addresses.c -- see dns_addresses.h.
 *
 * The key of an entry is the address, the kind of the item and the key of the item's row. The registry reports the
 * rows that changed but not those that were deleted, so a sweep finds the outdated entries. */
#include "server/dns_addresses.h"

#include "base/heap.h"
#include "omap/omap.h"

enum {
    ROW_KEY_OFFSET = RK_IP_SIZE + 1,
    /* More than one, so that outdated entries are removed faster than they can arise. */
    SWEEPS_PER_ENTRY = 2,
    RECLAIMED_MAX = 16 * DNS_ADDRESSES_SLICE,
};

struct key {
    uint32_t size;
    uint8_t bytes[OMAP_KEY_SIZE_MAX];
};

struct dns_addresses {
    struct omap_heap heap;
    struct omap map;
    uint64_t lineage;
    bool was_complete;
    raft_index indexed;    /* all changes up to this index are in the map */
    raft_index pass_index; /* the value of `indexed` after the current pass */
    struct key last_row;   /* cursor of the current pass; empty: no pass is in progress */
    struct key last_swept;
};

static struct rk_bytes key_bytes(const struct key *key)
{
    return (struct rk_bytes){.data = key->bytes, .size = key->size};
}

static void key_set(struct key *key, struct rk_bytes bytes)
{
    rk_bytes_copy(key->bytes, bytes);
    key->size = bytes.size;
}

/* Returns false unless the row is a node or an instance with an IP address. */
static bool read_row(const struct omap_entry *row, struct registry_item *ret_item,
                     uint8_t ret_address[RK_IP_SIZE])
{
    if (!registry_item_read(row, ret_item) || ret_item->record.kind == REGISTRY_CHECK) {
        return false;
    }
    const struct rk_bytes text = ret_item->record.kind == REGISTRY_NODE
                                     ? registry_text(&ret_item->record, REGISTRY_NODE_ADDRESS)
                                     : registry_text(&ret_item->record, REGISTRY_SERVICE_ADDRESS);
    return text.size > 0 && rk_ip_parse((const char *)text.data, text.size, ret_address);
}

/* Moves `key` to the next entry. Returns false at the end of the map. */
static bool advance(const struct dns_addresses *addresses, struct key *key)
{
    const struct omap_cut cut = {.key = key_bytes(key), .side = OMAP_AFTER};
    const struct omap_item *item = omap_first_after(addresses->map.root, cut).item;
    struct omap_entry entry = {.key = {.size = 0}};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    key_set(key, entry.key);
    return item != NULL;
}

/* Reads the item of an entry. If the item is gone or has moved, it deletes the entry and returns false. */
static bool verify(struct dns_addresses *addresses, const struct sm_root *root,
                   const struct key *key, struct registry_item *ret)
{
    const struct rk_bytes row_key = {.data = key->bytes + ROW_KEY_OFFSET,
                                     .size = key->size - ROW_KEY_OFFSET};
    const struct omap_item *item = omap_find(root->registry.rows, row_key);
    uint8_t address[RK_IP_SIZE];
    struct omap_entry row;

    if (item != NULL) {
        omap_item_read(item, &row);
        if (read_row(&row, ret, address) && memcmp(address, key->bytes, RK_IP_SIZE) == 0) {
            return true;
        }
    }
    (void)omap_delete(&addresses->map, key_bytes(key));
    return false;
}

static void sweep(struct dns_addresses *addresses, const struct sm_root *root, uint32_t count)
{
    struct registry_item item;

    for (uint32_t i = 0; i < count && advance(addresses, &addresses->last_swept); i++) {
        (void)verify(addresses, root, &addresses->last_swept, &item);
    }
}

static void add(struct dns_addresses *addresses, const struct sm_root *root,
                const struct omap_entry *row)
{
    struct registry_item item;
    struct key key;

    if (read_row(row, &item, key.bytes)) {
        key.bytes[RK_IP_SIZE] = item.record.kind != REGISTRY_NODE;
        rk_bytes_copy(key.bytes + ROW_KEY_OFFSET, row->key);
        key.size = ROW_KEY_OFFSET + row->key.size;
        omap_put(&addresses->map, &(struct omap_entry){.key = key_bytes(&key)});
        sweep(addresses, root, SWEEPS_PER_ENTRY);
    }
}

/* Returns false once all changes of this root are indexed. A pass may continue at a later root. The next pass
 * then finds the rows that changed behind it. */
static bool index_next(struct dns_addresses *addresses, const struct sm_root *root)
{
    const struct omap_cut cut = {.key = key_bytes(&addresses->last_row), .side = OMAP_AFTER};
    struct omap_entry row;

    if (addresses->last_row.size == 0) {
        addresses->pass_index = omap_total(root->registry.rows).index_max;
        if (addresses->pass_index <= addresses->indexed) {
            addresses->was_complete = true;
            return false;
        }
    }
    const struct omap_item *item = omap_next_change(root->registry.rows, cut, addresses->indexed);
    if (item == NULL) {
        addresses->indexed = addresses->pass_index;
        addresses->last_row.size = 0;
        addresses->was_complete = true;
        return true;
    }
    omap_item_read(item, &row);
    key_set(&addresses->last_row, row.key);
    add(addresses, root, &row);
    return true;
}

/* Returns true if more work is left. */
static bool index_slice(struct dns_addresses *addresses, const struct sm_root *root)
{
    bool has_more = true;

    if (addresses->lineage != root->lineage) {
        omap_clear(&addresses->map);
        addresses->lineage = root->lineage;
        addresses->was_complete = false;
        addresses->indexed = 0;
        addresses->last_row.size = 0;
    }
    for (uint32_t i = 0; i < DNS_ADDRESSES_SLICE && has_more; i++) {
        has_more = index_next(addresses, root);
    }
    return omap_heap_reclaim(&addresses->heap, addresses->heap.version, RECLAIMED_MAX) || has_more;
}

bool dns_addresses_maintain(struct dns_addresses *addresses, const struct sm_root *root)
{
    sweep(addresses, root, DNS_ADDRESSES_SLICE);
    return index_slice(addresses, root);
}

enum rk_status dns_addresses_find(struct dns_addresses *addresses, const struct sm_root *root,
                                  const uint8_t address[RK_IP_SIZE],
                                  bool (*accepts)(void *context, const struct registry_item *item),
                                  void *context, struct registry_item *ret)
{
    struct key key;

    (void)index_slice(addresses, root);
    key_set(&key, (struct rk_bytes){.data = address, .size = RK_IP_SIZE});
    for (uint32_t i = 0; i < DNS_ADDRESSES_VISITS_MAX && advance(addresses, &key) &&
                         memcmp(key.bytes, address, RK_IP_SIZE) == 0;
         i++) {
        if (verify(addresses, root, &key, ret) && accepts(context, ret)) {
            return RK_OK;
        }
    }
    return addresses->was_complete ? RK_NOT_FOUND : RK_BUSY;
}

uint64_t dns_addresses_count(const struct dns_addresses *addresses)
{
    return omap_total(addresses->map.root).count;
}

struct dns_addresses *dns_addresses_new(void)
{
    struct dns_addresses *addresses = rk_heap_zalloc(1, sizeof(*addresses));

    omap_heap_init(&addresses->heap, 1);
    omap_init(&addresses->map, &addresses->heap);
    return addresses;
}

void dns_addresses_free(struct dns_addresses *addresses)
{
    omap_clear(&addresses->map);
    omap_heap_done(&addresses->heap);
    rk_heap_free(addresses);
}
