/* command_txn.c -- operations on keys, all of them or none.
 *
 *    4 u32 count
 *    8 the operations: kv_op.c
 */
#include "base/heap.h"
#include "registry/ports.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command/txn_check.h"
#include "statemachine/command/txn_registry.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/key_visitor.h"
#include "statemachine/once.h"
#include "statemachine/quota_check.h"

enum { FIXED_SIZE = 8 };

_Static_assert(SM_ANNOTATED_FIXED_SIZE + SM_GUARDED_FIXED_SIZE + SM_ONCE_FIXED_SIZE +
                       SM_TOKEN_SIZE_MAX + SM_ONCE_CLIENT_SIZE + FIXED_SIZE + SM_TXN_SIZE_MAX <=
                   RK_COMMAND_SIZE_MAX,
               "the largest transaction fits in a command with all wrappers");

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_txn *txn = &command->txn;
    uint8_t fixed[FIXED_SIZE];

    RK_ASSERT(txn->count <= RK_TXN_OPS_MAX);
    sm_command_head(fixed, command->type, 0);
    rk_le_put_u32(&fixed[4], txn->count);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, txn->ops.data, txn->ops.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum sm_command_type type = (enum sm_command_type)bytes.data[0];
    struct rk_bytes rest = sm_command_part(bytes, FIXED_SIZE, bytes.size - FIXED_SIZE);
    const struct rk_bytes ops = rest;
    const uint32_t count = rk_le_u32(&bytes.data[4]);
    struct sm_kv_op op;
    uint32_t trees = 0;

    if (count > RK_TXN_OPS_MAX) {
        return RK_CORRUPT;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (sm_kv_op_decode(&rest, &op) != RK_OK) {
            return RK_CORRUPT;
        }
        if (op.verb >= SM_REGISTRY_GET && type == SM_COMMAND_TXN) {
            return RK_CORRUPT;
        }
        trees += sm_kv_op_is_tree(op.verb) ? 1 : 0;
    }
    if (rest.size > 0 || trees > SM_TXN_TREES_MAX) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = type};
    ret->txn = (struct sm_command_txn){
        .count = count, .ops = ops, .identifies_nodes = type == SM_COMMAND_TXN_NODES};
    return RK_OK;
}

static void entry_yield(const struct sm_root *root, struct rk_bytes key, bool has_value,
                        struct rk_buf *body)
{
    struct sm_kv_entry entry = {.key = key};

    (void)sm_kv_get(root, key, &entry);
    sm_txn_entry_append(&entry, has_value, body);
}

static void tree_yield(const struct sm_root *root, struct rk_bytes prefix, struct rk_buf *body)
{
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;

    sm_kv_cursor_init(&cursor, root, prefix);
    while (sm_kv_cursor_next(&cursor, &entry)) {
        sm_txn_entry_append(&entry, true, body);
    }
}

static void op_yield(const struct sm_root *root, const struct sm_kv_op *op, struct rk_buf *body)
{
    switch (op->verb) {
    case SM_KV_SET:
    case SM_KV_CAS:
    case SM_KV_LOCK:
    case SM_KV_UNLOCK:
    case SM_KV_CHECK_INDEX:
    case SM_KV_CHECK_SESSION:
        entry_yield(root, op->key, false, body);
        break;
    case SM_KV_GET:
    case SM_KV_GET_OR_EMPTY:
        entry_yield(root, op->key, true, body);
        break;
    case SM_KV_GET_TREE:
        tree_yield(root, op->key, body);
        break;
    case SM_KV_CHECK_NOT_EXISTS:
    case SM_KV_DELETE:
    case SM_KV_DELETE_TREE:
    case SM_KV_DELETE_CAS:
        break;
    case SM_REGISTRY_GET:
    case SM_REGISTRY_SET:
    case SM_REGISTRY_CAS:
    case SM_REGISTRY_DELETE:
    case SM_REGISTRY_DELETE_CAS:
        sm_txn_registry_yield(root, op, body);
        break;
    }
}

/* The result is made from the key's previous state, which saves a second search. */
static void set_apply(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                      struct rk_buf *body)
{
    const struct sm_command_put put = {.key = op->key, .value = op->value, .flags = op->flags};
    struct omap_entry old;
    raft_index acquire_index = 0;
    const bool exists = sm_kv_find(sm, op->key, &old);
    struct sm_kv_entry entry = {.key = op->key,
                                .flags = op->flags,
                                .create_index = exists ? old.create_index : place->index,
                                .modify_index = sm_kv_write(sm, place, &put, &old),
                                .lock_index = old.lock_index};

    entry.is_locked =
        old.lock_index > 0 && sm_lock_holder(sm, op->key, &entry.session, &acquire_index);
    sm_txn_entry_append(&entry, false, body);
}

static void op_apply(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                     struct rk_buf *body)
{
    const raft_index index = place->index;
    const struct sm_command_delete gone = {.key = op->key};
    struct sm_result result = {.reason = SM_DONE};

    switch (op->verb) {
    case SM_KV_SET:
    case SM_KV_CAS:
        set_apply(sm, place, op, body);
        return;
    case SM_KV_LOCK:
        sm_lock_take(sm, place, op, &result);
        break;
    case SM_KV_UNLOCK:
        sm_lock_give_back(sm, place, op, &result);
        break;
    case SM_KV_DELETE:
    case SM_KV_DELETE_CAS:
        sm_kv_apply_delete(sm, index, &gone, &result);
        break;
    case SM_KV_DELETE_TREE:
        sm_kv_apply_delete_prefix(sm, index, &(struct sm_command_delete_prefix){.prefix = op->key});
        break;
    case SM_KV_GET:
    case SM_KV_GET_OR_EMPTY:
    case SM_KV_GET_TREE:
    case SM_KV_CHECK_INDEX:
    case SM_KV_CHECK_SESSION:
    case SM_KV_CHECK_NOT_EXISTS:
        break;
    case SM_REGISTRY_GET:
    case SM_REGISTRY_SET:
    case SM_REGISTRY_CAS:
    case SM_REGISTRY_DELETE:
    case SM_REGISTRY_DELETE_CAS:
        sm_txn_registry_do(sm, index, op);
        break;
    }
    RK_ASSERT(result.reason == SM_DONE);
    const struct sm_root root = sm_view(sm);
    op_yield(&root, op, body);
}

/* Returns zeroed room for the `holders` of sm_txn_check(), or NULL if the transaction needs none. */
static struct rk_bytes *holders_new(const struct sm_command_txn *txn)
{
    return txn->identifies_nodes && txn->count > 0
               ? rk_heap_zalloc(txn->count, sizeof(struct rk_bytes))
               : NULL;
}

/* Only the whole transaction shows which locks will be handed over. */
static void indexes_correct(const struct sm *sm, struct rk_buf *body)
{
    struct rk_bytes rest = rk_buf_bytes(body);
    struct sm_kv_entry entry;
    bool has_value = false;

    for (struct rk_bytes from = rest; sm_txn_entry_next(&rest, &entry, &has_value); from = rest) {
        if (!sm_txn_next_is_registered(from)) {
            sm_txn_entry_set_index(body, body->size - from.size,
                                   sm_queue_reported_index(sm, entry.key, entry.modify_index));
        }
    }
}

static bool fits_quotas(const struct sm *sm, struct rk_bytes ops, struct sm_result *ret)
{
    struct sm_quota_check check;
    struct sm_kv_op op;

    sm_quota_check_begin(&check, sm);
    while (sm_kv_op_next(&ops, &op)) {
        sm_quota_check_op(&check, &op);
    }
    return sm_quota_check_end(&check, false, ret);
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_txn *txn = &command->txn;
    struct rk_bytes *holders = holders_new(txn);
    const struct sm_root root = sm_view(sm);
    struct rk_bytes rest = txn->ops;
    struct registry_key key;
    struct sm_kv_op op;

    if (!sm_txn_check(&root, sm, place, txn, holders, &ret->body)) {
        ret->reason = SM_ROLLED_BACK;
        rk_heap_free(holders);
        return;
    }
    if (sm->registry.has_quotas && !fits_quotas(sm, txn->ops, ret)) {
        rk_heap_free(holders);
        return;
    }
    for (uint32_t i = 0; sm_kv_op_next(&rest, &op); i++) {
        if (holders != NULL) {
            sm_txn_registry_redirect(&op, holders[i], &key);
            sm_txn_registry_retire(sm, place->index, &op, holders[i]);
        }
        op_apply(sm, place, &op, &ret->body);
    }
    rk_heap_free(holders);
    RK_ASSERT(!ret->body.overflowed);
    if (sm->queues.root != NULL) {
        indexes_correct(sm, &ret->body);
    }
}

void sm_txn_read(const struct sm_root *root, const struct sm_command_txn *txn,
                 struct sm_result *ret)
{
    const struct sm_place place = {.index = root->last_applied, .time_ms = root->time_ms};
    struct rk_bytes *holders = holders_new(txn);
    struct rk_bytes rest = txn->ops;
    struct registry_key key;
    struct sm_kv_op op;

    if (!sm_txn_check(root, NULL, &place, txn, holders, &ret->body)) {
        ret->reason = SM_ROLLED_BACK;
        ret->accepted = false;
        rk_heap_free(holders);
        return;
    }
    for (uint32_t i = 0; sm_kv_op_next(&rest, &op); i++) {
        RK_ASSERT(sm_kv_verb_reads(op.verb));
        if (holders != NULL) {
            sm_txn_registry_redirect(&op, holders[i], &key);
        }
        op_yield(root, &op, &ret->body);
    }
    rk_heap_free(holders);
    RK_ASSERT(!ret->body.overflowed);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    struct rk_bytes rest = command->txn.ops;
    struct sm_kv_op op;

    rk_json_name(json, "operations");
    rk_json_array_begin(json);
    while (sm_kv_op_next(&rest, &op)) {
        rk_json_object_begin(json);
        sm_kv_op_show(&op, json);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    struct rk_bytes ops = command->txn.ops;
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        const bool may_use_id = command->txn.identifies_nodes && op.verb >= SM_REGISTRY_GET &&
                                *op.key.data == REGISTRY_ROW_NODE;
        if (!(may_use_id ? sm_authorize_node_op(auth, &op) : sm_authorize_op(auth, &op))) {
            return false;
        }
    }
    return true;
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    struct rk_bytes ops = command->txn.ops;
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        sm_audit_op(texts, &op);
    }
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    struct rk_bytes ops = command->txn.ops;
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        sm_growth_op(growth, &op);
    }
}

static bool visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    struct rk_bytes ops = command->txn.ops;
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        if (!sm_visit_op(visitor, &op)) {
            return false;
        }
    }
    return true;
}

#define TXN(name_)           \
    {.name = (name_),        \
     .may_be_once = true,    \
     .cause = SM_CAUSE_TXN,  \
     .encode = encode,       \
     .decode = decode,       \
     .apply = apply,         \
     .show = show,           \
     .keys = SM_KEYS_STORED, \
     .authorize = authorize, \
     .audit = audit,         \
     .measure = measure,     \
     .visit_keys = visit_keys}
const struct sm_command_kind sm_kind_txn = TXN("txn");
/* With operations on nodes, services and checks too. */
const struct sm_command_kind sm_kind_txn_registry = TXN("txn-registry");
/* Also, node IDs identify nodes, and the sessions of a deleted node end. */
const struct sm_command_kind sm_kind_txn_nodes = TXN("txn-nodes");
