#include "statemachine/command/judge.h"

#include "registry/extra.h"
#include "statemachine/txn.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

bool sm_judge_name(const struct sm_judge *judge, enum acl_resource resource, struct rk_bytes name,
                   enum acl_level level)
{
    return acl_allows(judge->rights, resource, name, level) ||
           acl_refuse(judge->rights, resource, name, level, judge->why);
}

bool sm_judge_found(const struct sm_judge *judge, enum acl_resource resource, struct rk_bytes name,
                    struct rk_bytes asked, enum acl_level level)
{
    if (acl_allows(judge->rights, resource, name, level)) {
        return true;
    }
    const bool is_shown = acl_allows(judge->rights, resource, name, ACL_READ);
    return acl_refuse(judge->rights, resource, is_shown ? name : asked, level, judge->why);
}

bool sm_judge_unknown(const struct sm_judge *judge, enum acl_resource resource, struct rk_bytes id)
{
    return acl_allows_some(judge->rights, resource, nothing, ACL_WRITE) ||
           acl_refuse(judge->rights, resource, id, ACL_WRITE, judge->why);
}

static bool may_write(const struct sm_judge *judge, enum acl_resource resource,
                      struct rk_bytes name)
{
    return sm_judge_name(judge, resource, name, ACL_WRITE);
}

static bool may_write_all(const struct sm_judge *judge, enum acl_resource resource,
                          struct rk_bytes prefix)
{
    return acl_allows_all(judge->rights, resource, prefix, ACL_WRITE) ||
           acl_refuse(judge->rights, resource, prefix, ACL_WRITE, judge->why);
}

/* What a tree yields is judged key by key: sm_judge_result(). */
static bool op_judge(const struct sm_judge *judge, const struct sm_kv_op *op)
{
    if (op->verb >= SM_REGISTRY_GET) {
        return sm_judge_registry_op(judge, op);
    }
    if (op->verb == SM_KV_DELETE_TREE) {
        return may_write_all(judge, ACL_KEY, op->key);
    }
    if (op->verb == SM_KV_GET_TREE && acl_allows_some(judge->rights, ACL_KEY, op->key, ACL_READ)) {
        return true;
    }
    return sm_judge_name(judge, ACL_KEY, op->key,
                         sm_kv_verb_reads(op->verb) ? ACL_READ : ACL_WRITE);
}

static bool txn_judge(const struct sm_judge *judge, struct rk_bytes ops)
{
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        if (!op_judge(judge, &op)) {
            return false;
        }
    }
    return true;
}

static bool session_judge(const struct sm_judge *judge, const struct rk_uuid *id)
{
    char text[RK_UUID_TEXT_SIZE];
    const struct rk_bytes asked = {.data = (const uint8_t *)text, .size = sizeof(text) - 1};
    struct sm_session session;

    rk_uuid_format(id, text);
    return sm_session_get(judge->root, id, &session)
               ? sm_judge_found(judge, ACL_SESSION, session.record.node, asked, ACL_WRITE)
               : sm_judge_unknown(judge, ACL_SESSION, asked);
}

static bool event_judge(const struct sm_judge *judge, struct rk_bytes record)
{
    struct registry_record event;

    return registry_record_read(REGISTRY_EVENT, record, &event) &&
           may_write(judge, ACL_EVENT, registry_text(&event, REGISTRY_EVENT_NAME));
}

/* A template answers for all names that begin with its own. `id`: a stored query was found by it, and a refusal
 * must not reveal its name; NULL: the definition is the caller's. */
static bool definition_judge(const struct sm_judge *judge, const struct registry_record *query,
                             const struct rk_bytes *id)
{
    uint8_t room[REGISTRY_NAME_SIZE_MAX];
    const struct rk_bytes name = acl_query_name(registry_text(query, REGISTRY_QUERY_NAME), room);

    if (id != NULL && !sm_judge_found(judge, ACL_QUERY, name, *id, ACL_WRITE)) {
        return false;
    }
    return registry_text(query, REGISTRY_QUERY_TEMPLATE).size > 0
               ? may_write_all(judge, ACL_QUERY, name)
               : may_write(judge, ACL_QUERY, name);
}

static bool query_judge(const struct sm_judge *judge, const struct sm_command *command)
{
    struct registry_record query;
    struct registry_extra old;

    if (command->type != SM_COMMAND_QUERY_DELETE &&
        !(registry_record_read(REGISTRY_QUERY, command->extra.record, &query) &&
          definition_judge(judge, &query, NULL))) {
        return false;
    }
    return registry_extra_get(&judge->root->registry, REGISTRY_QUERY, command->extra.name, &old)
               ? definition_judge(judge, &old.record, &command->extra.name)
               : sm_judge_unknown(judge, ACL_QUERY, command->extra.name);
}

/* No default: a new command does not build until it is said here who may send it. */
bool sm_judge_command(const struct sm_judge *judge, const struct sm_command *command)
{
    switch (command->type) {
    case SM_COMMAND_KV_PUT:
    case SM_COMMAND_KV_PUT_TTL:
        return may_write(judge, ACL_KEY, command->put.key);
    case SM_COMMAND_KV_DELETE:
        return may_write(judge, ACL_KEY, command->delete.key);
    case SM_COMMAND_KV_DELETE_PREFIX:
        return may_write_all(judge, ACL_KEY, command->delete_prefix.prefix);
    case SM_COMMAND_KV_RENAME:
        return may_write(judge, ACL_KEY, command->rename.key) &&
               may_write(judge, ACL_KEY, command->rename.new_key);
    case SM_COMMAND_KV_OP:
        return op_judge(judge, &command->op);
    case SM_COMMAND_TXN:
    case SM_COMMAND_TXN_REGISTRY:
        return txn_judge(judge, command->txn.ops);
    case SM_COMMAND_SESSION_CREATE:
    case SM_COMMAND_SESSION_CREATE_TIED:
    case SM_COMMAND_SESSION_CREATE_REMOTE:
        return may_write(judge, ACL_SESSION, command->session.record.node);
    case SM_COMMAND_SESSION_DESTROY:
    case SM_COMMAND_SESSION_RENEW:
        return session_judge(judge, &command->session.id);
    case SM_COMMAND_REGISTER:
    case SM_COMMAND_REGISTER_DISPLACING:
        return sm_judge_registration(judge, &command->registration);
    case SM_COMMAND_DEREGISTER:
    case SM_COMMAND_DEREGISTER_IF:
        return sm_judge_deregistration(judge, &command->deregister);
    case SM_COMMAND_CHECK_SET:
        return sm_judge_registered(judge, REGISTRY_CHECK, command->check.node, command->check.id);
    case SM_COMMAND_MAINTENANCE:
        return may_write(judge, ACL_SERVICE, command->maintenance.service);
    case SM_COMMAND_EVENT_FIRE:
        return event_judge(judge, command->extra.record);
    case SM_COMMAND_COORDINATE_SET:
        return may_write(judge, ACL_NODE, command->extra.name);
    case SM_COMMAND_QUERY_CREATE:
    case SM_COMMAND_QUERY_UPDATE:
    case SM_COMMAND_QUERY_DELETE:
        return query_judge(judge, command);
    case SM_COMMAND_ACL_SET:
    case SM_COMMAND_ACL_DELETE:
        return may_write(judge, ACL_ACL, nothing);
    case SM_COMMAND_ONCE:
    case SM_COMMAND_GUARDED:
    case SM_COMMAND_ACL_BOOTSTRAP:
    case SM_COMMAND_EXPIRE:
    case SM_COMMAND_EXPIRE_KEYS:
    case SM_COMMAND_RESTORE_BEGIN:
    case SM_COMMAND_RESTORE_BEGIN_REGISTRY:
    case SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS:
    case SM_COMMAND_RESTORE_RECORD:
    case SM_COMMAND_RESTORE_END:
    case SM_COMMAND_FEATURE_LEVEL:
    case SM_COMMAND_NODE_SET:
    case SM_COMMAND_NODE_CLEAR:
    case SM_COMMAND_TTL_CLOCK:
    case SM_COMMAND_CHECK_REPORT:
        break;
    }
    rk_buf_append_text(judge->why, "Permission denied");
    return false;
}

/* A row of the registry comes of one operation, which was judged by it. */
void sm_judge_result(const struct acl_rights *rights, struct sm_result *result)
{
    struct rk_bytes rest = rk_buf_bytes(&result->body);
    struct sm_kv_entry entry;
    bool has_value = false;

    if (result->reason != SM_DONE) {
        return;
    }
    result->body.size = 0;
    for (struct rk_bytes from = rest; sm_txn_entry_next(&rest, &entry, &has_value); from = rest) {
        if (sm_txn_next_is_registered(from) || acl_allows(rights, ACL_KEY, entry.key, ACL_READ)) {
            memmove(result->body.data + result->body.size, from.data, from.size - rest.size);
            result->body.size += from.size - rest.size;
        } else {
            result->is_filtered = true;
        }
    }
}

bool sm_judge_next_key(const struct acl_rights *rights, struct sm_kv_cursor *cursor,
                       struct sm_kv_entry *ret)
{
    struct omap_entry next;

    while (sm_kv_cursor_next(cursor, ret)) {
        if (acl_allows(rights, ACL_KEY, ret->key, ACL_READ)) {
            return true;
        }
        const struct omap_item *item =
            omap_first_after(cursor->root->kv, acl_key_range_end(rights, ret->key)).item;
        if (item == NULL) {
            break;
        }
        omap_item_read(item, &next);
        sm_kv_cursor_seek(cursor, next.key);
    }
    return false;
}
