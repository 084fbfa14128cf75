#include "statemachine/schemas.h"

#include "omap/omap.h"
#include "statemachine/versions/revert.h"

static bool schema_read(const struct omap_item *item, struct sm_schema *ret)
{
    struct omap_entry entry;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &entry);
    *ret = (struct sm_schema){.prefix = entry.key,
                              .text = entry.value,
                              .is_yaml = entry.flags != 0,
                              .create_index = entry.create_index,
                              .modify_index = entry.modify_index};
    return true;
}

bool sm_schema_get(const struct sm_root *root, struct rk_bytes prefix, struct sm_schema *ret)
{
    return schema_read(omap_find(root->schemas, prefix), ret);
}

bool sm_schema_next(const struct sm_root *root, struct rk_bytes after, struct sm_schema *ret)
{
    const struct omap_cut cut = {.key = after, .side = OMAP_AFTER};

    return schema_read(omap_first_after(root->schemas, cut).item, ret);
}

/* The last row up to `key` is either the longest prefix of the key, or begins with that prefix. */
static bool longest_prefix_find(const struct sm_root *root, struct rk_bytes key,
                                struct sm_schema *ret)
{
    struct omap_cut cut = {.key = key, .side = OMAP_AFTER};

    while (schema_read(omap_last_before(root->schemas, cut).item, ret)) {
        uint32_t shared = 0;
        while (shared < cut.key.size && shared < ret->prefix.size &&
               key.data[shared] == ret->prefix.data[shared]) {
            shared++;
        }
        if (shared == ret->prefix.size) {
            return true;
        }
        cut.key.size = shared;
    }
    return false;
}

bool sm_schema_value_is_folder(const struct sm_schema_value *value)
{
    return value->value.size == 0 && value->key.data[value->key.size - 1] == '/';
}

bool sm_schema_first_of(const struct sm_root *root, const struct sm_schema_value *value,
                        struct sm_schema *ret)
{
    return !sm_schema_value_is_folder(value) && longest_prefix_find(root, value->key, ret) &&
           (ret->modify_index >= value->written_index || sm_schema_next_of(root, value, ret));
}

bool sm_schema_next_of(const struct sm_root *root, const struct sm_schema_value *value,
                       struct sm_schema *schema)
{
    do {
        const struct rk_bytes shorter = {.data = value->key.data, .size = schema->prefix.size - 1};
        if (!longest_prefix_find(root, shorter, schema)) {
            return false;
        }
    } while (schema->modify_index < value->written_index);
    return true;
}

struct visitor {
    bool (*visit)(void *context, const struct sm_schema_value *value);
    void *context;
};

static bool value_visit(const struct visitor *visitor, struct rk_bytes key, struct rk_bytes value)
{
    return visitor->visit(visitor->context, &(struct sm_schema_value){.key = key, .value = value});
}

static bool op_visit(const struct visitor *visitor, const struct sm_kv_op *op)
{
    const bool stores = op->verb == SM_KV_SET || op->verb == SM_KV_CAS || op->verb == SM_KV_LOCK ||
                        op->verb == SM_KV_UNLOCK;

    return !stores || value_visit(visitor, op->key, op->value);
}

static bool txn_visit(const struct visitor *visitor, struct rk_bytes ops)
{
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        if (!op_visit(visitor, &op)) {
            return false;
        }
    }
    return true;
}

static bool revert_visit(const struct visitor *visitor, const struct sm_root *root,
                         const struct sm_command_revert *revert)
{
    struct sm_revert_plan plan;
    struct sm_revert_change change;

    if (sm_revert_plan_init(&plan, root, revert) != SM_VERSIONS_AVAILABLE) {
        return true;
    }
    while (sm_revert_plan_next(&plan, &change)) {
        const struct sm_schema_value value = {
            .key = change.key, .value = change.value, .written_index = change.index};
        const bool stores = change.action == SM_REVERT_CREATE || change.action == SM_REVERT_UPDATE;
        if (stores && !visitor->visit(visitor->context, &value)) {
            return false;
        }
    }
    return true;
}

static bool revert_batch_visit(const struct visitor *visitor, struct rk_bytes changes)
{
    struct sm_revert_change change;

    while (sm_revert_change_next(&changes, &change)) {
        if (change.action != SM_REVERT_DELETE && !value_visit(visitor, change.key, change.value)) {
            return false;
        }
    }
    return true;
}

bool sm_command_visit_values(const struct sm_root *root, const struct sm_command *command,
                             bool (*visit)(void *context, const struct sm_schema_value *value),
                             void *context)
{
    const struct visitor visitor = {.visit = visit, .context = context};
    struct sm_kv_entry source;

    switch ((uint8_t)command->type) {
    case SM_COMMAND_KV_PUT:
    case SM_COMMAND_KV_PUT_TTL:
        return value_visit(&visitor, command->put.key, command->put.value);
    case SM_COMMAND_KV_OP:
        return op_visit(&visitor, &command->op);
    case SM_COMMAND_TXN:
    case SM_COMMAND_TXN_REGISTRY:
    case SM_COMMAND_TXN_NODES:
        return txn_visit(&visitor, command->txn.ops);
    case SM_COMMAND_KV_RENAME:
        return !sm_kv_get(root, command->rename.key, &source) ||
               value_visit(&visitor, command->rename.new_key, source.value);
    case SM_COMMAND_KV_REVERT:
        return revert_visit(&visitor, root, &command->revert);
    case SM_COMMAND_KV_REVERT_BATCH:
        return revert_batch_visit(&visitor, command->revert.changes);
    default:
        return true;
    }
}

struct validation {
    const struct sm_root *root;
    raft_index index;
};

static bool schemas_are_unchanged(void *context, const struct sm_schema_value *value)
{
    const struct validation *validation = context;
    struct sm_schema schema;

    for (bool exists = sm_schema_first_of(validation->root, value, &schema); exists;
         exists = sm_schema_next_of(validation->root, value, &schema)) {
        if (schema.modify_index > validation->index) {
            return false;
        }
    }
    return true;
}

/* Returns the index of the state from which the command takes its values, or 0 if it contains them. */
static raft_index source_index(const struct sm_root *root, const struct sm_command *command)
{
    if (command->type == SM_COMMAND_KV_REVERT) {
        return command->revert.guard; /* a later write to its keys makes the revert fail */
    }
    return command->type == SM_COMMAND_KV_RENAME ? sm_kv_index_of_key(root, command->rename.key)
                                                 : 0;
}

bool sm_validation_is_outdated(const struct sm_root *root, const struct sm_command *command,
                               raft_index validated_index)
{
    /* If the source has changed, other values were validated. */
    struct validation validation = {
        .root = root, .index = source_index(root, command) > validated_index ? 0 : validated_index};

    return omap_total(root->schemas).index_max > validation.index &&
           !sm_command_visit_values(root, command, schemas_are_unchanged, &validation);
}
