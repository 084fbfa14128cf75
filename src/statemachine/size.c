#include "statemachine/size.h"

#include "base/assert.h"
#include "statemachine/command.h"
#include "statemachine/lookup.h"
#include "statemachine/result.h"
#include "statemachine/tables.h"
#include "statemachine/versions/revert.h"

enum {
    /* Every table but that of the keys has indexes, of about its own size. */
    INDEXED = 2,
    /* A registered instance is in several indexes. */
    REGISTERED = 3,
    /* A release also sets the value. A short one, such as a holder's name, must not block it. */
    RELEASE_VALUE_SIZE = 1024,
    /* The fingerprint and the result that are kept with an idempotency key. */
    ONCE_RECORD_SIZE = 64,
};

/* -- the state -- */

static uint64_t table_weight(uint32_t type)
{
    switch (type) {
    case SM_IMAGE_KV:
    case SM_IMAGE_SCHEMAS:
        return 1;
    case SM_IMAGE_LOCKS:
    case SM_IMAGE_DELAYS:
    case SM_IMAGE_SESSIONS:
    case SM_IMAGE_TOKENS:
    case SM_IMAGE_TTLS:
        return INDEXED;
    case SM_IMAGE_REGISTRY:
        return REGISTERED;
    default:
        return 0;
    }
}

static uint64_t excess(uint64_t size, uint64_t allowed)
{
    return size > allowed ? size - allowed : 0;
}

uint64_t sm_size(const struct sm_root *root)
{
    struct omap_total totals[SM_IMAGE_TABLE_TYPE_MAX + 1];

    sm_table_totals(root, totals);
    return sm_size_of_image(totals) +
           excess(totals[SM_IMAGE_TOMBSTONES].size + totals[SM_IMAGE_TOMBSTONES_OLD].size,
                  SM_SIZE_FREE_TOMBSTONES);
}

uint64_t sm_size_of_image(const struct omap_total *totals)
{
    uint64_t size = 0;

    for (uint32_t type = 0; type <= SM_IMAGE_TABLE_TYPE_MAX; type++) {
        size += table_weight(type) * totals[type].size;
    }
    return size;
}

/* -- rows -- */

/* Returns 0 if there is no such row. */
static uint64_t row_size(const struct omap_node *table, struct rk_bytes key)
{
    const struct omap_item *item = omap_find(table, key);
    struct omap_entry entry;

    if (item == NULL) {
        return 0;
    }
    omap_item_read(item, &entry);
    return omap_size_of(key.size, entry.value.size);
}

static uint64_t row_growth(const struct omap_node *table, struct rk_bytes key, uint32_t value_size)
{
    return excess(omap_size_of(key.size, value_size), row_size(table, key));
}

/* -- keys -- */

static uint64_t put_growth(const struct sm_root *root, const struct sm_command_put *put)
{
    return row_growth(root->kv, put->key, put->value.size) +
           (put->ttl_ms > 0 ? INDEXED * row_growth(root->ttls, put->key, 0) : 0);
}

static uint64_t revert_growth(const struct sm_root *root, const struct sm_command_revert *revert)
{
    struct sm_revert_change change;
    struct sm_revert_plan plan;
    int64_t growth = 0;

    if (sm_revert_plan_init(&plan, root, revert) != SM_VERSIONS_AVAILABLE) {
        return 0;
    }
    while (sm_revert_plan_next(&plan, &change)) {
        growth += sm_revert_change_growth(root, &change);
    }
    return growth > 0 ? (uint64_t)growth : 0;
}

static uint64_t op_growth(const struct sm_root *root, const struct sm_kv_op *op)
{
    if (op->verb == SM_KV_SET || op->verb == SM_KV_CAS ||
        (op->verb == SM_KV_UNLOCK && op->value.size > RELEASE_VALUE_SIZE)) {
        return row_growth(root->kv, op->key, op->value.size);
    }
    if (op->verb == SM_KV_LOCK) {
        return row_growth(root->kv, op->key, op->value.size) +
               INDEXED * row_growth(root->locks, op->key, sizeof(op->session));
    }
    if (op->verb == SM_REGISTRY_SET || op->verb == SM_REGISTRY_CAS) {
        return REGISTERED * row_growth(root->registry.rows, op->key, op->value.size);
    }
    return 0;
}

static uint64_t read_size(const struct sm_root *root, const struct sm_kv_op *op)
{
    if (op->verb == SM_KV_GET_TREE) {
        return omap_prefix_total(root->kv, op->key).size;
    }
    if (op->verb == SM_REGISTRY_GET) {
        return row_size(root->registry.rows, op->key);
    }
    return op->verb == SM_KV_GET || op->verb == SM_KV_GET_OR_EMPTY ? row_size(root->kv, op->key)
                                                                   : 0;
}

static uint64_t txn_sum(const struct sm_root *root, const struct sm_command_txn *txn,
                        uint64_t (*measure)(const struct sm_root *, const struct sm_kv_op *))
{
    struct rk_bytes rest = txn->ops;
    struct sm_kv_op op;
    uint64_t sum = 0;

    while (sm_kv_op_next(&rest, &op)) {
        sum += measure(root, &op);
    }
    return sum;
}

/* -- registrations -- */

static uint64_t item_growth(const struct sm_root *root, enum registry_kind kind,
                            struct rk_bytes node, struct rk_bytes id, struct rk_bytes record)
{
    struct registry_key key;

    registry_key_of(&key, kind, node, id);
    return REGISTERED * row_growth(root->registry.rows, registry_key_bytes(&key), record.size);
}

static uint64_t instance_growth(const struct sm_root *root, struct rk_bytes node,
                                struct rk_bytes id, struct rk_bytes record, struct rk_bytes checks)
{
    uint64_t growth = id.size > 0 ? item_growth(root, REGISTRY_SERVICE, node, id, record) : 0;

    while (registry_check_next(&checks, &id, &record)) {
        growth += item_growth(root, REGISTRY_CHECK, node, id, record);
    }
    return growth;
}

/* A registration that leaves its node as it is, or only moves a host, is not charged for the node. */
static uint64_t registration_growth(const struct sm_root *root, const struct sm_command *command)
{
    const struct sm_node_claim claim = sm_lookup_claim(root, command);
    const struct registry_registration *it = &claim.registration;
    const struct rk_bytes none = {.data = NULL, .size = 0};
    const bool defines_node = registry_defines_node(&root->registry, it);

    return item_growth(root, REGISTRY_NODE, it->node, none, defines_node ? it->node_record : none) +
           instance_growth(root, it->node, it->service_id, it->service_record, it->checks) +
           instance_growth(root, it->node, it->sidecar.id, it->sidecar.record, it->sidecar.checks);
}

/* -- commands -- */

static void decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum rk_status status = sm_command_decode(bytes, ret);

    RK_ASSERT(status == RK_OK);
}

/* Wrappers and the commands that must work in a full cluster. Restores are measured before they begin. */
#define CASES_WITHOUT_GROWTH                   \
    case SM_COMMAND_KV_DELETE:                 \
    case SM_COMMAND_KV_DELETE_PREFIX:          \
    case SM_COMMAND_SESSION_DESTROY:           \
    case SM_COMMAND_SESSION_RENEW:             \
    case SM_COMMAND_DEREGISTER:                \
    case SM_COMMAND_DEREGISTER_IF:             \
    case SM_COMMAND_CATALOG_DEREGISTER:        \
    case SM_COMMAND_CHECK_SET:                 \
    case SM_COMMAND_CHECK_REPORT:              \
    case SM_COMMAND_TTL_CLOCK:                 \
    case SM_COMMAND_REMOVAL_CLOCK:             \
    case SM_COMMAND_QUERY_DELETE:              \
    case SM_COMMAND_ACL_BOOTSTRAP:             \
    case SM_COMMAND_ACL_SET:                   \
    case SM_COMMAND_ACL_DELETE:                \
    case SM_COMMAND_ACL_PUT_BASIC:             \
    case SM_COMMAND_ACL_PUT_TEMPLATED:         \
    case SM_COMMAND_ACL_PUT:                   \
    case SM_COMMAND_ACL_REMOVE:                \
    case SM_COMMAND_ACL_PURGE:                 \
    case SM_COMMAND_EXPIRE:                    \
    case SM_COMMAND_EXPIRE_KEYS:               \
    case SM_COMMAND_FEATURE_LEVEL:             \
    case SM_COMMAND_NODE_SET:                  \
    case SM_COMMAND_NODE_CLEAR:                \
    case SM_COMMAND_RESTORE_BEGIN:             \
    case SM_COMMAND_RESTORE_BEGIN_REGISTRY:    \
    case SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS: \
    case SM_COMMAND_RESTORE_BEGIN_6:           \
    case SM_COMMAND_RESTORE_BEGIN_6_KEEP:      \
    case SM_COMMAND_RESTORE_RECORD:            \
    case SM_COMMAND_RESTORE_END:               \
    case SM_COMMAND_RESTORE_BEGIN_7:           \
    case SM_COMMAND_RESTORE_BEGIN_7_KEEP:      \
    case SM_COMMAND_RESTORE_BEGIN_N:           \
    case SM_COMMAND_RESTORE_BEGIN_N_KEEP:      \
    case SM_COMMAND_VERSIONS_CONFIG:           \
    case SM_COMMAND_VERSIONS_TRIM:             \
    case SM_COMMAND_KV_FORGET:                 \
    case SM_COMMAND_ANNOTATED:                 \
    case SM_COMMAND_ONCE:                      \
    case SM_COMMAND_GUARDED:

/* A rename counts, or a put of the old name after it would pass as an overwrite. Commands with a growth of 0 are
 * never refused. The switch has no default, so that a new command must be classified. */
static uint64_t command_growth(const struct sm_root *root, const struct sm_command *command,
                               uint32_t encoded_size)
{
    const uint64_t new_row = INDEXED * omap_size_of(0, encoded_size);

    switch (command->type) {
    case SM_COMMAND_KV_PUT:
    case SM_COMMAND_KV_PUT_TTL:
        return put_growth(root, &command->put);
    case SM_COMMAND_KV_REVERT:
    case SM_COMMAND_KV_REVERT_BATCH:
        return revert_growth(root, &command->revert);
    case SM_COMMAND_KV_OP:
        return op_growth(root, &command->op);
    case SM_COMMAND_TXN:
    case SM_COMMAND_TXN_REGISTRY:
    case SM_COMMAND_TXN_NODES:
        return txn_sum(root, &command->txn, op_growth);
    case SM_COMMAND_REGISTER:
    case SM_COMMAND_REGISTER_DISPLACING:
    case SM_COMMAND_CATALOG_REGISTER:
        return registration_growth(root, command);
    case SM_COMMAND_SCHEMA:
        return command->schema.text.size > 0
                   ? row_growth(root->schemas, command->schema.prefix, command->schema.text.size)
                   : 0;
    case SM_COMMAND_MAINTENANCE:
        return command->maintenance.record.size > 0 ? new_row : 0;
    case SM_COMMAND_KV_RENAME:
    case SM_COMMAND_SESSION_CREATE:
    case SM_COMMAND_SESSION_CREATE_TIED:
    case SM_COMMAND_SESSION_CREATE_REMOTE:
    case SM_COMMAND_ACL_LOGIN:
    case SM_COMMAND_EVENT_FIRE:
    case SM_COMMAND_COORDINATE_SET:
    case SM_COMMAND_QUERY_CREATE:
    case SM_COMMAND_QUERY_UPDATE:
    case SM_COMMAND_QUERY_CREATE_EXTENDED:
    case SM_COMMAND_QUERY_UPDATE_EXTENDED:
        return new_row;
        CASES_WITHOUT_GROWTH
        break;
    }
    return 0;
}

/* The record alone refuses no write: clients send idempotency keys with deletions too. */
static uint64_t once_growth(const struct sm_root *root, const struct sm_command_once *once)
{
    struct sm_command inner;

    /* The retry of a write that was done must get its recorded result, not a refusal. */
    if (sm_once_is_recorded(root, once->token)) {
        return 0;
    }
    decode(once->command, &inner);
    uint64_t growth = command_growth(root, &inner, once->command.size);
    if (inner.type == SM_COMMAND_TXN || inner.type == SM_COMMAND_TXN_REGISTRY ||
        inner.type == SM_COMMAND_TXN_NODES) {
        const uint64_t read = txn_sum(root, &inner.txn, read_size);
        growth += INDEXED * (read < SM_ONCE_BODY_SIZE_MAX ? read : SM_ONCE_BODY_SIZE_MAX);
    }
    return growth > 0 ? growth + INDEXED * omap_size_of(once->token.size, ONCE_RECORD_SIZE) : 0;
}

uint64_t sm_size_growth(const struct sm_root *root, struct rk_bytes command)
{
    const struct rk_bytes unguarded = sm_command_unguarded(command);
    struct sm_command decoded;

    decode(unguarded, &decoded);
    return decoded.type == SM_COMMAND_ONCE ? once_growth(root, &decoded.once)
                                           : command_growth(root, &decoded, unguarded.size);
}
