#include "statemachine/growth.h"

#include "base/min.h"
#include "statemachine/command_kind.h"
#include "statemachine/size.h"

/* The fingerprint and the result that are kept with an idempotency key. */
enum { ONCE_RECORD_SIZE = 64 };

/* The changes of one command by table. Each row counts once, however often the command changes it. In both maps,
 * `flags` is the signed change in bytes, and `lock_index` is an enum sm_usage. */
struct sm_ledger {
    struct omap rows[SM_IMAGE_TABLE_TYPE_MAX + 1];
    struct omap trees[SM_IMAGE_TABLE_TYPE_MAX + 1]; /* removed prefixes, never nested */
    bool writes;
};

/* -- rows -- */

static const struct omap_node *table_of(const struct sm_root *root, enum sm_image_type table)
{
    switch ((uint8_t)table) {
    case SM_IMAGE_KV:
        return root->kv;
    case SM_IMAGE_LOCKS:
        return root->locks;
    case SM_IMAGE_TTLS:
        return root->ttls;
    case SM_IMAGE_SESSIONS:
        return root->sessions;
    case SM_IMAGE_SCHEMAS:
        return root->schemas;
    case SM_IMAGE_APPS:
        return root->apps.rows;
    default:
        RK_ASSERT(table == SM_IMAGE_REGISTRY);
        return root->registry.rows;
    }
}

/* Returns the size of a stored row. If there is none, the size and *ret are zero. */
static uint64_t row_find(const struct omap_node *table, struct rk_bytes key, struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(table, key);

    if (item == NULL) {
        *ret = (struct omap_entry){.flags = 0};
        return 0;
    }
    omap_item_read(item, ret);
    return omap_size_of(key.size, ret->value.size);
}

static bool is_covered(const struct omap *trees, struct rk_bytes key)
{
    const struct omap_item *item =
        omap_last_before(trees->root, (struct omap_cut){.key = key, .side = OMAP_AFTER}).item;

    return item != NULL && rk_bytes_has_prefix(key, omap_item_key(item));
}

static enum sm_usage usage_of(enum sm_image_type table, struct rk_bytes key)
{
    if (table == SM_IMAGE_REGISTRY) {
        const uint8_t row = *key.data;
        return row == REGISTRY_ROW_QUERY || row == REGISTRY_ROW_EVENT ? SM_USAGE_DATA
                                                                      : SM_USAGE_SERVICE;
    }
    return table == SM_IMAGE_SESSIONS ? SM_USAGE_HANDOVER : SM_USAGE_DATA;
}

/* A `size` of 0 removes the row. */
static void row_resize(struct sm_growth *growth, enum sm_image_type table, struct rk_bytes key,
                       uint64_t size, enum sm_usage usage)
{
    struct sm_ledger *ledger = growth->ledger;
    struct omap_entry old;
    uint64_t old_size = row_find(table_of(growth->root, table), key, &old);

    if (ledger == NULL) {
        growth->added += size > old_size ? sm_size_weight(table) * (size - old_size) : 0;
        return;
    }
    if (is_covered(&ledger->trees[table], key)) {
        old_size = 0;
        usage = usage == SM_USAGE_HANDOVER ? SM_USAGE_NEW_LOCK : usage;
    } else if (size > 0 && size < old_size && old.lock_index > 0 &&
               old.value.size <= SM_LOCK_VALUE_SIZE) {
        usage = SM_USAGE_HANDOVER; /* the next holder may use these bytes again */
    }
    ledger->writes |= size > 0;
    omap_put(&ledger->rows[table],
             &(struct omap_entry){.key = key, .flags = size - old_size, .lock_index = usage});
}

void sm_growth_write(struct sm_growth *growth, enum sm_image_type table, struct rk_bytes key,
                     uint32_t value_size)
{
    row_resize(growth, table, key, omap_size_of(key.size, value_size), usage_of(table, key));
}

static void row_remove(struct sm_growth *growth, enum sm_image_type table, struct rk_bytes key)
{
    if (growth->ledger != NULL &&
        (table_of(growth->root, table) != NULL || growth->ledger->rows[table].root != NULL)) {
        row_resize(growth, table, key, 0, usage_of(table, key));
    }
}

static void tree_remove(struct sm_growth *growth, enum sm_image_type table, struct rk_bytes prefix)
{
    struct sm_ledger *ledger = growth->ledger;

    if (ledger == NULL) {
        return;
    }
    (void)omap_delete_prefix(&ledger->rows[table], prefix);
    if (!is_covered(&ledger->trees[table], prefix)) {
        const uint64_t size = omap_prefix_total(table_of(growth->root, table), prefix).size;
        (void)omap_delete_prefix(&ledger->trees[table], prefix);
        omap_put(&ledger->trees[table],
                 &(struct omap_entry){
                     .key = prefix, .flags = 0 - size, .lock_index = usage_of(table, prefix)});
    }
}

/* -- keys -- */

void sm_growth_put(struct sm_growth *growth, const struct sm_command_put *put)
{
    row_resize(growth, SM_IMAGE_KV, put->key, omap_size_of(put->key.size, put->value.size),
               put->flags == SM_SEMAPHORE_FLAGS ? SM_USAGE_NEW_LOCK : SM_USAGE_DATA);
    if (put->ttl_ms > 0) {
        sm_growth_write(growth, SM_IMAGE_TTLS, put->key, 0);
    } else {
        row_remove(growth, SM_IMAGE_TTLS, put->key);
    }
}

void sm_growth_delete(struct sm_growth *growth, struct rk_bytes key)
{
    row_remove(growth, SM_IMAGE_KV, key);
    row_remove(growth, SM_IMAGE_LOCKS, key);
    row_remove(growth, SM_IMAGE_TTLS, key);
}

/* A release frees nothing, because the next holder needs the space. */
static void lock_measure(struct sm_growth *growth, const struct sm_kv_op *op)
{
    struct omap_entry old;
    const uint64_t old_size = row_find(growth->root->kv, op->key, &old);
    const enum sm_usage usage = old.lock_index > 0 ? SM_USAGE_HANDOVER : SM_USAGE_NEW_LOCK;
    const bool is_short = op->value.size <= SM_LOCK_VALUE_SIZE;
    uint64_t size = omap_size_of(op->key.size, op->value.size);

    if (op->verb == SM_KV_LOCK) {
        row_resize(growth, SM_IMAGE_LOCKS, op->key, omap_size_of(op->key.size, RK_UUID_SIZE),
                   usage);
    } else if (is_short && usage == SM_USAGE_HANDOVER) {
        size = rk_min_u64(size, old_size);
    }
    row_resize(growth, SM_IMAGE_KV, op->key, size, is_short ? usage : SM_USAGE_DATA);
}

/* -- the catalog -- */

void sm_growth_register(struct sm_growth *growth, enum registry_kind kind, struct rk_bytes node,
                        struct rk_bytes id, uint32_t record_size)
{
    struct registry_key key;

    registry_key_of(&key, kind, node, id);
    sm_growth_write(growth, SM_IMAGE_REGISTRY, registry_key_bytes(&key), record_size);
}

/* Counts the instance's checks as removed, except those that this command wrote, which may have moved. */
static void checks_remove(struct sm_growth *growth, struct rk_bytes node, struct rk_bytes service)
{
    struct registry_walk walk;
    struct registry_item check;
    struct registry_key key;

    registry_walk_checks(&walk, &growth->root->registry, node, service);
    while (registry_walk_next(&walk, &check)) {
        registry_key_of(&key, REGISTRY_CHECK, node, check.id);
        if (omap_find(growth->ledger->rows[SM_IMAGE_REGISTRY].root, registry_key_bytes(&key)) ==
            NULL) {
            row_remove(growth, SM_IMAGE_REGISTRY, registry_key_bytes(&key));
        }
    }
}

void sm_growth_deregister(struct sm_growth *growth, enum registry_kind kind, struct rk_bytes node,
                          struct rk_bytes id)
{
    static const uint8_t rows_of_node[] = {REGISTRY_ROW_SERVICE, REGISTRY_ROW_CHECK};
    struct registry_key key;

    registry_key_of(&key, kind, node, id);
    row_remove(growth, SM_IMAGE_REGISTRY, registry_key_bytes(&key));
    if (kind == REGISTRY_SERVICE && growth->ledger != NULL) {
        checks_remove(growth, node, id);
    }
    for (size_t i = 0; kind == REGISTRY_NODE && i < sizeof(rows_of_node); i++) {
        registry_key_begin(&key, rows_of_node[i]);
        registry_key_add(&key, node);
        registry_key_part(&key);
        tree_remove(growth, SM_IMAGE_REGISTRY, registry_key_bytes(&key));
    }
}

static void registry_row_remove(struct sm_growth *growth, struct rk_bytes key)
{
    struct omap_entry row;
    struct registry_item item;

    if (row_find(growth->root->registry.rows, key, &row) > 0 && registry_item_read(&row, &item)) {
        sm_growth_deregister(growth, item.record.kind, item.node, item.id);
    } else {
        row_remove(growth, SM_IMAGE_REGISTRY, key);
    }
}

/* -- commands -- */

void sm_growth_op(struct sm_growth *growth, const struct sm_kv_op *op)
{
    struct omap_entry row;

    switch (op->verb) {
    case SM_KV_SET:
    case SM_KV_CAS:
        sm_growth_put(growth, &(struct sm_command_put){
                                  .key = op->key, .value = op->value, .flags = op->flags});
        break;
    case SM_KV_LOCK:
    case SM_KV_UNLOCK:
        lock_measure(growth, op);
        break;
    case SM_KV_DELETE:
    case SM_KV_DELETE_CAS:
        sm_growth_delete(growth, op->key);
        break;
    case SM_KV_DELETE_TREE:
        tree_remove(growth, SM_IMAGE_KV, op->key);
        tree_remove(growth, SM_IMAGE_LOCKS, op->key);
        tree_remove(growth, SM_IMAGE_TTLS, op->key);
        break;
    case SM_REGISTRY_SET:
    case SM_REGISTRY_CAS:
        sm_growth_write(growth, SM_IMAGE_REGISTRY, op->key, op->value.size);
        break;
    case SM_REGISTRY_DELETE:
    case SM_REGISTRY_DELETE_CAS:
        registry_row_remove(growth, op->key);
        break;
    case SM_KV_GET:
    case SM_KV_GET_OR_EMPTY:
        growth->read += row_find(growth->root->kv, op->key, &row);
        break;
    case SM_KV_GET_TREE:
        growth->read += omap_prefix_total(growth->root->kv, op->key).size;
        break;
    case SM_REGISTRY_GET:
        growth->read += row_find(growth->root->registry.rows, op->key, &row);
        break;
    case SM_KV_CHECK_INDEX:
    case SM_KV_CHECK_SESSION:
    case SM_KV_CHECK_NOT_EXISTS:
        break;
    }
}

void sm_measure_nothing(struct sm_growth *growth, const struct sm_command *command)
{
    (void)growth;
    (void)command;
}

/* The retry of an idempotent write adds nothing: it must get the recorded result. */
static void measure(struct sm_growth *growth, struct rk_bytes bytes)
{
    struct sm_command command;
    const enum rk_status status = sm_command_decode(bytes, &command);

    RK_ASSERT(status == RK_OK);
    const struct sm_command_kind *kind = sm_kind_of(&command);
    if (!kind->is_internal) {
        growth->encoded_size = bytes.size;
        kind->measure(growth, &command);
    } else if (command.type == SM_COMMAND_ONCE &&
               !sm_once_is_recorded(growth->root, command.once.token)) {
        measure(growth, command.once.command);
        if (growth->added + growth->read > 0) {
            growth->added += sm_size_weight(SM_IMAGE_TOKENS) *
                             (omap_size_of(command.once.token.size,
                                           ONCE_RECORD_SIZE + command.once.client.size) +
                              rk_min_u64(growth->read, SM_ONCE_BODY_SIZE_MAX));
        }
    }
}

uint64_t sm_size_growth(const struct sm_root *root, struct rk_bytes command)
{
    struct sm_growth growth = {.root = root};

    measure(&growth, sm_command_unguarded(command));
    return growth.added;
}

/* Adds the changes to the balance, and empties the map. */
static void settle(struct omap *changes, uint64_t weight, struct sm_balance *balance)
{
    struct omap_entry change;

    for (struct omap_place at =
             omap_first_after(changes->root, (struct omap_cut){.side = OMAP_BEFORE});
         at.item != NULL; at = omap_next(changes->root, at)) {
        omap_item_read(at.item, &change);
        balance->bytes[change.lock_index] += (int64_t)weight * (int64_t)change.flags;
        balance->frees |= (int64_t)change.flags < 0;
    }
    omap_clear(changes);
}

struct sm_balance sm_size_balance(const struct sm_root *root, struct rk_bytes command)
{
    struct sm_ledger ledger = {.writes = false};
    struct sm_growth growth = {.root = root, .ledger = &ledger};
    struct omap_heap heap;

    omap_heap_init(&heap, 1);
    for (uint32_t table = 0; table <= SM_IMAGE_TABLE_TYPE_MAX; table++) {
        omap_init(&ledger.rows[table], &heap);
        omap_init(&ledger.trees[table], &heap);
    }
    measure(&growth, sm_command_unguarded(command));
    struct sm_balance balance = {.bytes = {[SM_USAGE_DATA] = (int64_t)growth.added},
                                 .writes = ledger.writes};
    for (uint32_t table = 0; table <= SM_IMAGE_TABLE_TYPE_MAX; table++) {
        settle(&ledger.rows[table], sm_size_weight(table), &balance);
        settle(&ledger.trees[table], sm_size_weight(table), &balance);
    }
    omap_heap_done(&heap);
    return balance;
}
