#include "statemachine/key_visitor.h"

#include "statemachine/command_kind.h"

bool sm_command_visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command)
{
    const struct sm_command_kind *kind = sm_kind_of(command);
    const bool has_changes = kind->keys == SM_KEYS_STORED ||
                             (kind->keys == SM_KEYS_DELETED && visitor->on_delete != NULL);

    return !has_changes || kind->visit_keys(visitor, command);
}

bool sm_visit_value(const struct sm_key_visitor *visitor, struct rk_bytes key,
                    struct rk_bytes value)
{
    return visitor->on_store(visitor->context,
                             &(struct sm_schema_value){.key = key, .value = value});
}

bool sm_visit_deletion(const struct sm_key_visitor *visitor, struct rk_bytes key,
                       enum sm_deletion deletion)
{
    return visitor->on_delete == NULL || visitor->on_delete(visitor->context, key, deletion);
}

bool sm_visit_op(const struct sm_key_visitor *visitor, const struct sm_kv_op *op)
{
    const enum sm_kv_verb verb = op->verb;

    if (verb == SM_KV_SET || verb == SM_KV_CAS || verb == SM_KV_LOCK || verb == SM_KV_UNLOCK) {
        return sm_visit_value(visitor, op->key, op->value);
    }
    if (verb == SM_KV_DELETE || verb == SM_KV_DELETE_CAS) {
        return sm_visit_deletion(visitor, op->key, SM_DELETION_KEY);
    }
    return verb != SM_KV_DELETE_TREE || sm_visit_deletion(visitor, op->key, SM_DELETION_PREFIX);
}
