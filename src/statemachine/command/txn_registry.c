#include "statemachine/command/txn_registry.h"

#include <string.h>

#include "base/assert.h"
#include "registry/check.h"
#include "registry/kept.h"
#include "registry/names.h"
#include "statemachine/catalog.h"
#include "statemachine/command/txn_check.h"
#include "statemachine/levels.h"
#include "statemachine/lookup.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

/* A row as seen by the current operation. */
struct row_state {
    bool exists;
    bool was_cut; /* deleted earlier in the transaction, with its dependents */
    raft_index modify_index;
    uint32_t new_count;    /* instances or checks that the transaction added to it */
    struct rk_bytes value; /* borrowed from the state or the command */
};

/* A decoded row key. */
struct row {
    enum registry_kind kind;
    struct rk_bytes node;
    struct rk_bytes id;
};

static struct row row_of(struct rk_bytes key)
{
    struct rk_bytes rest = {.data = key.data + 1, .size = key.size - 1};
    struct row row = {.kind = *key.data == REGISTRY_ROW_NODE      ? REGISTRY_NODE
                              : *key.data == REGISTRY_ROW_SERVICE ? REGISTRY_SERVICE
                                                                  : REGISTRY_CHECK};

    row.node = registry_key_take(&rest);
    row.id = rest;
    return row;
}

/* Returns the ID of the check's instance, or empty bytes for a node check. */
static struct rk_bytes service_of(struct rk_bytes check)
{
    struct registry_record record;
    const bool is_legal = registry_record_read(REGISTRY_CHECK, check, &record);

    RK_ASSERT(is_legal); /* validated on input */
    return registry_text(&record, REGISTRY_CHECK_SERVICE_ID);
}

/* --- the overlay --- */

static bool overlay_get(const struct txn_registry *registry, struct rk_bytes key,
                        struct row_state *ret)
{
    const struct omap_item *item = omap_find(registry->overlay.root, key);
    struct omap_entry made;

    if (item != NULL) {
        omap_item_read(item, &made);
        memcpy(ret, made.value.data, sizeof(*ret));
    }
    return item != NULL;
}

static void overlay_set(struct txn_registry *registry, struct rk_bytes key,
                        const struct row_state *state)
{
    omap_put(&registry->overlay,
             &(struct omap_entry){
                 .key = key, .value = {.data = (const uint8_t *)state, .size = sizeof(*state)}});
}

static bool is_cut(const struct txn_registry *registry, enum registry_kind kind,
                   struct rk_bytes node, struct rk_bytes id)
{
    struct row_state state = {.exists = false};
    struct registry_key key;

    registry_key_of(&key, kind, node, id);
    return overlay_get(registry, registry_key_bytes(&key), &state) && state.was_cut;
}

static struct row_state state_of(const struct txn_registry *registry, struct rk_bytes key)
{
    const struct row row = row_of(key);
    struct row_state state = {.exists = false};
    struct omap_entry entry;

    if (overlay_get(registry, key, &state)) {
        return state;
    }
    const struct omap_item *item = omap_find(registry->root->registry.rows, key);
    if (item == NULL ||
        (row.kind != REGISTRY_NODE && is_cut(registry, REGISTRY_NODE, row.node, nothing))) {
        return state;
    }
    omap_item_read(item, &entry);
    const struct rk_bytes service = row.kind == REGISTRY_CHECK ? service_of(entry.value) : nothing;
    if (service.size > 0 && is_cut(registry, REGISTRY_SERVICE, row.node, service)) {
        return state;
    }
    return (struct row_state){
        .exists = true, .modify_index = entry.modify_index, .value = entry.value};
}

static struct row_state state_at(const struct txn_registry *registry, enum registry_kind kind,
                                 struct rk_bytes node, struct rk_bytes id,
                                 struct registry_key *ret_key)
{
    registry_key_of(ret_key, kind, node, id);
    return state_of(registry, registry_key_bytes(ret_key));
}

/* --- deletions --- */

/* Removes the checks that this transaction added to an instance that it now deletes. */
static void checks_cut(struct txn_registry *registry, const struct row *service)
{
    const struct row_state gone = {.exists = false};
    struct registry_key key;
    struct omap_entry entry;
    struct row_state state;

    registry_key_of(&key, REGISTRY_CHECK, service->node, nothing);
    struct omap_cut after = {.key = registry_key_bytes(&key), .side = OMAP_BEFORE};
    for (;;) {
        const struct omap_place place = omap_first_after(registry->overlay.root, after);
        if (place.item == NULL) {
            return;
        }
        omap_item_read(place.item, &entry);
        if (entry.key.size < key.size || memcmp(entry.key.data, key.bytes, key.size) != 0) {
            return;
        }
        memcpy(&state, entry.value.data, sizeof(state));
        after = (struct omap_cut){.key = entry.key, .side = OMAP_AFTER};
        if (state.exists && rk_bytes_compare(service_of(state.value), service->id) == 0) {
            overlay_set(registry, entry.key, &gone);
        }
    }
}

static void cut(struct txn_registry *registry, struct rk_bytes key)
{
    const struct row_state gone = {.exists = false, .was_cut = true};
    const struct row row = row_of(key);
    struct registry_key below;

    if (row.kind == REGISTRY_NODE) {
        registry_key_of(&below, REGISTRY_SERVICE, row.node, nothing);
        (void)omap_delete_prefix(&registry->overlay, registry_key_bytes(&below));
        registry_key_of(&below, REGISTRY_CHECK, row.node, nothing);
        (void)omap_delete_prefix(&registry->overlay, registry_key_bytes(&below));
    } else if (row.kind == REGISTRY_SERVICE) {
        checks_cut(registry, &row);
    }
    overlay_set(registry, key, &gone);
}

/* --- node IDs --- */

static bool is_node_op(const struct sm_kv_op *op)
{
    return op->verb >= SM_REGISTRY_GET && *op->key.data == REGISTRY_ROW_NODE;
}

static bool sets(const struct sm_kv_op *op)
{
    return op->verb == SM_REGISTRY_SET || op->verb == SM_REGISTRY_CAS;
}

static struct rk_bytes id_of(const struct txn_registry *registry, struct rk_bytes node)
{
    struct registry_key key;
    const struct row_state state = state_at(registry, REGISTRY_NODE, node, nothing, &key);

    return state.exists ? sm_lookup_claimed_id(registry->root, node, state.value) : nothing;
}

/* Builds the overlay key that maps a node ID to the node that last received it in this transaction. */
static struct rk_bytes id_key(struct registry_key *key, struct rk_bytes id)
{
    registry_key_begin(key, REGISTRY_ORDER_NODE_ID);
    registry_key_add_folded(key, id);
    return registry_key_bytes(key);
}

/* Returns the node that has the ID at this point of the transaction, or an empty name. */
static struct rk_bytes holder_of(const struct txn_registry *registry, struct rk_bytes id)
{
    struct registry_key key;
    struct row_state given;
    const struct rk_bytes holder = overlay_get(registry, id_key(&key, id), &given)
                                       ? given.value
                                       : sm_lookup_id_holder(registry->root, id);

    return holder.size > 0 && registry_equal_in_any_case(id, id_of(registry, holder)) ? holder
                                                                                      : nothing;
}

struct rk_bytes sm_txn_registry_holder(const struct txn_registry *registry,
                                       const struct sm_kv_op *op)
{
    struct registry_key key;

    if (!is_node_op(op)) {
        return nothing;
    }
    const struct rk_bytes node = row_of(op->key).node;
    const bool gets_missing = op->verb == SM_REGISTRY_GET && !state_of(registry, op->key).exists;
    const struct rk_bytes id = sets(op) ? sm_lookup_claimed_id(registry->root, node, op->value)
                               : gets_missing ? node
                                              : nothing;
    if (id.size == 0 || registry_equal_in_any_case(id, id_of(registry, node))) {
        return nothing;
    }
    const struct rk_bytes holder = holder_of(registry, id);
    if (holder.size == 0 || gets_missing) {
        return holder;
    }
    const struct row_state held = state_at(registry, REGISTRY_NODE, holder, nothing, &key);
    return sm_lookup_is_same_host(op->value, held.value) ? holder : nothing;
}

void sm_txn_registry_redirect(struct sm_kv_op *op, struct rk_bytes holder,
                              struct registry_key *room)
{
    if (op->verb == SM_REGISTRY_GET && holder.size > 0) {
        registry_key_of(room, REGISTRY_NODE, holder, nothing);
        op->key = registry_key_bytes(room);
    }
}

void sm_txn_registry_retire(struct sm *sm, raft_index index, const struct sm_kv_op *op,
                            struct rk_bytes holder)
{
    if (!is_node_op(op) || op->verb == SM_REGISTRY_GET) {
        return;
    }
    if (!sets(op)) {
        sm_ties_lose_node(sm, row_of(op->key).node);
    } else if (holder.size > 0) {
        (void)registry_deregister(&sm->registry, index, REGISTRY_NODE, holder, nothing);
        sm_ties_lose_node(sm, holder);
    }
}

/* Returns false if the name that the operation sets is reserved by another node. */
static bool id_claim(struct txn_registry *registry, const struct sm_kv_op *op)
{
    const struct rk_bytes node = row_of(op->key).node;
    const struct rk_bytes id = sm_lookup_claimed_id(registry->root, node, op->value);
    const struct rk_bytes stored_id = id_of(registry, node);
    struct registry_key key;

    if (id.size == 0 || registry_equal_in_any_case(id, stored_id)) {
        return true;
    }
    const struct rk_bytes holder = sm_txn_registry_holder(registry, op);
    const struct row_state serf_health =
        state_at(registry, REGISTRY_CHECK, node, REGISTRY_BYTES(REGISTRY_HOST_CHECK), &key);
    if (sm_lookup_name_is_reserved(stored_id, serf_health.value,
                                   holder_of(registry, id).size > 0)) {
        return false;
    }
    if (holder.size > 0) {
        registry_key_of(&key, REGISTRY_NODE, holder, nothing);
        cut(registry, registry_key_bytes(&key));
    }
    overlay_set(registry, id_key(&key, id), &(struct row_state){.value = node});
    return true;
}

/* --- set operations --- */

/* Counts one more child of `holder`, which has `count` stored ones. Returns false above the limit. */
static bool holder_takes(struct txn_registry *registry, const struct registry_key *key,
                         struct row_state *holder, uint64_t count, uint64_t count_max)
{
    holder->new_count++;
    overlay_set(registry, registry_key_bytes(key), holder);
    return count + holder->new_count <= count_max;
}

static uint64_t count_below(const struct omap_node *map, const struct registry_key *key)
{
    return omap_prefix_total(map, registry_key_bytes(key)).count;
}

static enum sm_reason place_check(struct txn_registry *registry, const struct row *row,
                                  struct rk_bytes record, bool is_new)
{
    const struct registry_root *root = &registry->root->registry;
    struct registry_key key;
    struct registry_key below;
    struct sm_node member;
    struct row_state holder = state_at(registry, REGISTRY_NODE, row->node, nothing, &key);

    if (!holder.exists && !sm_node_get(registry->root, row->node, &member)) {
        return SM_NODE_UNKNOWN;
    }
    if (row->kind == REGISTRY_SERVICE) {
        registry_key_of(&below, REGISTRY_SERVICE, row->node, nothing);
        return !is_new || holder_takes(registry, &key, &holder, count_below(root->rows, &below),
                                       REGISTRY_NODE_SERVICES_MAX)
                   ? SM_DONE
                   : SM_TOO_MANY_SERVICES;
    }
    const struct rk_bytes service = service_of(record);
    if (service.size > 0) {
        holder = state_at(registry, REGISTRY_SERVICE, row->node, service, &key);
        if (!holder.exists) {
            return SM_SERVICE_UNKNOWN;
        }
    }
    registry_order_key_of_checks(&below, row->node, service);
    return !is_new || holder_takes(registry, &key, &holder, count_below(root->orders, &below),
                                   REGISTRY_CHECKS_MAX)
               ? SM_DONE
               : SM_TOO_MANY_SERVICES;
}

/* A check that moves from another instance also counts as new. */
static bool is_newcomer(enum registry_kind kind, const struct row_state *before,
                        struct rk_bytes record)
{
    return !before->exists || (kind == REGISTRY_CHECK && rk_bytes_compare(service_of(before->value),
                                                                          service_of(record)) != 0);
}

/* Counts one more row of this kind. Returns false above the global limit. */
static bool has_room(struct txn_registry *registry, enum registry_kind kind, struct rk_bytes key)
{
    static const uint64_t most[REGISTRY_KINDS_COUNT] = {[REGISTRY_NODE] = REGISTRY_NODES_MAX,
                                                        [REGISTRY_SERVICE] = REGISTRY_SERVICES_MAX,
                                                        [REGISTRY_CHECK] = UINT64_MAX};
    const struct rk_bytes of_kind = {.data = key.data, .size = 1};

    registry->new_count[kind]++;
    return omap_prefix_total(registry->root->registry.rows, of_kind).count +
               registry->new_count[kind] <=
           most[kind];
}

static enum sm_reason set_check(struct txn_registry *registry, const struct sm_kv_op *op,
                                const struct row_state *before)
{
    const struct row row = row_of(op->key);
    struct row_state after = *before;

    if (!before->exists && !has_room(registry, row.kind, op->key)) {
        return SM_TOO_MANY_SERVICES;
    }
    /* See registry/check_owner.h. A transaction that means to move a check can delete it first. */
    if (before->exists && is_newcomer(row.kind, before, op->value) &&
        registry->root->feature_level >= SM_LIFE_LEVEL) {
        return SM_CHECK_TAKEN;
    }
    if (row.kind != REGISTRY_NODE) {
        const enum sm_reason reason =
            place_check(registry, &row, op->value, is_newcomer(row.kind, before, op->value));
        if (reason != SM_DONE) {
            return reason;
        }
    } else if (registry->identifies_nodes && !id_claim(registry, op)) {
        return SM_KEY_EXISTS;
    }
    const bool is_same = before->exists && rk_bytes_compare(before->value, op->value) == 0;
    after.exists = true;
    after.modify_index = is_same ? before->modify_index : registry->index;
    after.value = op->value;
    overlay_set(registry, op->key, &after);
    return SM_DONE;
}

enum sm_reason sm_txn_registry_check(struct txn_registry *registry, const struct sm_kv_op *op)
{
    const struct row_state state = state_of(registry, op->key);
    const bool is_as_seen = state.exists && state.modify_index == op->index;

    if (op->verb == SM_REGISTRY_GET) {
        return state.exists ? SM_DONE : SM_KEY_MISSING;
    }
    if ((op->verb == SM_REGISTRY_DELETE_CAS && !is_as_seen) ||
        (op->verb == SM_REGISTRY_CAS && (op->index == 0 ? state.exists : !is_as_seen))) {
        return SM_STALE_INDEX;
    }
    if (sets(op)) {
        return set_check(registry, op, &state);
    }
    cut(registry, op->key);
    return SM_DONE;
}

/* --- applying --- */

static void set(struct sm *sm, raft_index index, const struct row *row, struct rk_bytes record)
{
    struct registry_registration it = {.node = row->node, .is_node_known = true};
    const struct sm_root root = sm_view(sm);
    struct registry_fault fault;
    struct sm_node member;
    struct rk_buf check;

    if (sm_node_get(&root, row->node, &member)) {
        it.member_address = sm_node_registry_address(&member);
    }
    rk_buf_init(&check, REGISTRY_RECORD_SIZE_MAX + REGISTRY_KEY_SIZE_MAX);
    if (row->kind == REGISTRY_NODE) {
        it.has_node = true;
        it.node_record = record;
    } else if (row->kind == REGISTRY_SERVICE) {
        it.service_id = row->id;
        it.service_record = record;
    } else {
        registry_check_put(&check, row->id, record);
        it.checks = rk_buf_bytes(&check);
    }
    (void)registry_register(&sm->registry, index, &it, &fault); /* already validated */
    registry_kept_discard(&sm->registry, it.node, it.service_id);
    rk_buf_done(&check);
}

void sm_txn_registry_do(struct sm *sm, raft_index index, const struct sm_kv_op *op)
{
    const struct row row = row_of(op->key);

    if (sets(op)) {
        set(sm, index, &row, op->value);
    } else if (op->verb != SM_REGISTRY_GET) {
        (void)registry_deregister(&sm->registry, index, row.kind, row.node, row.id);
    }
}

void sm_txn_registry_yield(const struct sm_root *root, const struct sm_kv_op *op,
                           struct rk_buf *body)
{
    const struct omap_item *item = omap_find(root->registry.rows, op->key);
    struct omap_entry row;

    if (item == NULL || op->verb == SM_REGISTRY_DELETE || op->verb == SM_REGISTRY_DELETE_CAS) {
        return;
    }
    omap_item_read(item, &row);
    const struct sm_kv_entry entry = {.key = row.key,
                                      .value = row.value,
                                      .create_index = row.create_index,
                                      .modify_index = row.modify_index};
    sm_txn_registered_append(&entry, body);
}
