#include "statemachine/access/authorize.h"

#include "registry/extra.h"
#include "statemachine/txn.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

bool sm_authorize_name(const struct sm_authorizer *auth, enum acl_resource resource,
                       struct rk_bytes name, enum acl_level level)
{
    return acl_allows(auth->rights, resource, name, level) ||
           acl_refuse(auth->rights, resource, name, level, auth->why);
}

bool sm_authorize_found(const struct sm_authorizer *auth, enum acl_resource resource,
                        struct rk_bytes name, struct rk_bytes asked, enum acl_level level)
{
    if (acl_allows(auth->rights, resource, name, level)) {
        return true;
    }
    const bool is_shown = acl_allows(auth->rights, resource, name, ACL_READ);
    return acl_refuse(auth->rights, resource, is_shown ? name : asked, level, auth->why);
}

bool sm_authorize_unknown(const struct sm_authorizer *auth, enum acl_resource resource,
                          struct rk_bytes id)
{
    return acl_allows_some(auth->rights, resource, nothing, ACL_WRITE) ||
           acl_refuse(auth->rights, resource, id, ACL_WRITE, auth->why);
}

static bool may_write(const struct sm_authorizer *auth, enum acl_resource resource,
                      struct rk_bytes name)
{
    return sm_authorize_name(auth, resource, name, ACL_WRITE);
}

static bool may_write_all(const struct sm_authorizer *auth, enum acl_resource resource,
                          struct rk_bytes prefix)
{
    return acl_allows_all(auth->rights, resource, prefix, ACL_WRITE) ||
           acl_refuse(auth->rights, resource, prefix, ACL_WRITE, auth->why);
}

static bool may_write_keys(const struct sm_authorizer *auth, struct rk_bytes key, bool is_prefix)
{
    return is_prefix ? may_write_all(auth, ACL_KEY, key) : may_write(auth, ACL_KEY, key);
}

/* The keys that a get-tree returns are authorized one by one, in sm_authorize_result(). */
static bool authorize_op(const struct sm_authorizer *auth, const struct sm_kv_op *op)
{
    if (op->verb >= SM_REGISTRY_GET) {
        return sm_authorize_registry_op(auth, op);
    }
    if (op->verb == SM_KV_DELETE_TREE) {
        return may_write_all(auth, ACL_KEY, op->key);
    }
    if (op->verb == SM_KV_GET_TREE && acl_allows_some(auth->rights, ACL_KEY, op->key, ACL_READ)) {
        return true;
    }
    return sm_authorize_name(auth, ACL_KEY, op->key,
                             sm_kv_verb_reads(op->verb) ? ACL_READ : ACL_WRITE);
}

static bool authorize_txn(const struct sm_authorizer *auth, const struct sm_command_txn *txn)
{
    struct rk_bytes ops = txn->ops;
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        const bool may_use_id = txn->identifies_nodes && op.verb >= SM_REGISTRY_GET &&
                                *op.key.data == REGISTRY_ROW_NODE;
        if (!(may_use_id ? sm_authorize_node_op(auth, &op) : authorize_op(auth, &op))) {
            return false;
        }
    }
    return true;
}

static bool authorize_session(const struct sm_authorizer *auth, const struct rk_uuid *id)
{
    char text[RK_UUID_TEXT_SIZE];
    const struct rk_bytes asked = {.data = (const uint8_t *)text, .size = sizeof(text) - 1};
    struct sm_session session;

    rk_uuid_format(id, text);
    return sm_session_get(auth->root, id, &session)
               ? sm_authorize_found(auth, ACL_SESSION, session.record.node, asked, ACL_WRITE)
               : sm_authorize_unknown(auth, ACL_SESSION, asked);
}

static bool authorize_event(const struct sm_authorizer *auth, struct rk_bytes record)
{
    struct registry_record event;

    return registry_record_read(REGISTRY_EVENT, record, &event) &&
           may_write(auth, ACL_EVENT, registry_text(&event, REGISTRY_EVENT_NAME));
}

/* A query template matches every name that starts with its own name. `id` is NULL for a definition from the
 * caller. Otherwise it is the ID by which a stored query was found, and a denial must not reveal that
 * query's name. */
static bool authorize_definition(const struct sm_authorizer *auth,
                                 const struct registry_record *query, const struct rk_bytes *id)
{
    uint8_t room[REGISTRY_NAME_SIZE_MAX];
    const struct rk_bytes name = acl_query_name(registry_text(query, REGISTRY_QUERY_NAME), room);

    if (id != NULL && !sm_authorize_found(auth, ACL_QUERY, name, *id, ACL_WRITE)) {
        return false;
    }
    return registry_text(query, REGISTRY_QUERY_TEMPLATE).size > 0
               ? may_write_all(auth, ACL_QUERY, name)
               : may_write(auth, ACL_QUERY, name);
}

static bool authorize_query(const struct sm_authorizer *auth, const struct sm_command *command)
{
    struct registry_record query;
    struct registry_extra old;

    if (command->type != SM_COMMAND_QUERY_DELETE &&
        !(registry_record_read(REGISTRY_QUERY, command->extra.record, &query) &&
          authorize_definition(auth, &query, NULL))) {
        return false;
    }
    /* Keeping the token in a new definition is as good as knowing its secret. */
    if (command->type == SM_COMMAND_QUERY_UPDATE_EXTENDED && registry_query_keeps_token(&query) &&
        !may_write(auth, ACL_ACL, nothing)) {
        return false;
    }
    return registry_extra_get(&auth->root->registry, REGISTRY_QUERY, command->extra.name, &old)
               ? authorize_definition(auth, &old.record, &command->extra.name)
               : sm_authorize_unknown(auth, ACL_QUERY, command->extra.name);
}

static bool is_logout(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return command->type == SM_COMMAND_ACL_REMOVE && command->acl.table == ACL_TOKENS &&
           rk_uuid_equal(&command->acl.id, &auth->rights->accessor) &&
           !rk_uuid_equal(&command->acl.id, &acl_anonymous_id);
}

#define CASES_OF_ACL_OBJECTS           \
    case SM_COMMAND_ACL_SET:           \
    case SM_COMMAND_ACL_DELETE:        \
    case SM_COMMAND_ACL_PUT_BASIC:     \
    case SM_COMMAND_ACL_PUT:           \
    case SM_COMMAND_ACL_PUT_TEMPLATED: \
    case SM_COMMAND_ACL_REMOVE:

/* Wrappers, and the commands that no token may send. */
#define CASES_WITHOUT_TOKEN                    \
    case SM_COMMAND_ONCE:                      \
    case SM_COMMAND_GUARDED:                   \
    case SM_COMMAND_ANNOTATED:                 \
    case SM_COMMAND_VERSIONS_TRIM:             \
    case SM_COMMAND_RESTORE_BEGIN_7:           \
    case SM_COMMAND_RESTORE_BEGIN_7_KEEP:      \
    case SM_COMMAND_RESTORE_BEGIN_N:           \
    case SM_COMMAND_RESTORE_BEGIN_N_KEEP:      \
    case SM_COMMAND_ACL_BOOTSTRAP:             \
    case SM_COMMAND_ACL_LOGIN:                 \
    case SM_COMMAND_ACL_PURGE:                 \
    case SM_COMMAND_EXPIRE:                    \
    case SM_COMMAND_EXPIRE_KEYS:               \
    case SM_COMMAND_RESTORE_BEGIN:             \
    case SM_COMMAND_RESTORE_BEGIN_REGISTRY:    \
    case SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS: \
    case SM_COMMAND_RESTORE_BEGIN_6:           \
    case SM_COMMAND_RESTORE_BEGIN_6_KEEP:      \
    case SM_COMMAND_RESTORE_RECORD:            \
    case SM_COMMAND_RESTORE_END:               \
    case SM_COMMAND_FEATURE_LEVEL:             \
    case SM_COMMAND_NODE_SET:                  \
    case SM_COMMAND_NODE_CLEAR:                \
    case SM_COMMAND_TTL_CLOCK:                 \
    case SM_COMMAND_REMOVAL_CLOCK:             \
    case SM_COMMAND_CHECK_REPORT:

/* There is no default, so that a new command does not compile until it has an ACL rule here. */
bool sm_authorize_command(const struct sm_authorizer *auth, const struct sm_command *command)
{
    switch (command->type) {
    case SM_COMMAND_KV_PUT:
    case SM_COMMAND_KV_PUT_TTL:
        return may_write(auth, ACL_KEY, command->put.key);
    case SM_COMMAND_KV_DELETE:
        return may_write(auth, ACL_KEY, command->delete.key);
    case SM_COMMAND_KV_DELETE_PREFIX:
        return may_write_all(auth, ACL_KEY, command->delete_prefix.prefix);
    case SM_COMMAND_KV_RENAME:
        return may_write(auth, ACL_KEY, command->rename.key) &&
               may_write(auth, ACL_KEY, command->rename.new_key);
    case SM_COMMAND_KV_FORGET:
        return may_write_keys(auth, command->forget.key, command->forget.is_prefix);
    case SM_COMMAND_KV_REVERT:
    case SM_COMMAND_KV_REVERT_BATCH:
        return may_write_keys(auth, command->revert.key, command->revert.is_prefix);
    case SM_COMMAND_VERSIONS_CONFIG:
    case SM_COMMAND_SCHEMA:
        return may_write(auth, ACL_OPERATOR, nothing);
    case SM_COMMAND_KV_OP:
        return authorize_op(auth, &command->op);
    case SM_COMMAND_TXN:
    case SM_COMMAND_TXN_REGISTRY:
    case SM_COMMAND_TXN_NODES:
        return authorize_txn(auth, &command->txn);
    case SM_COMMAND_SESSION_CREATE:
    case SM_COMMAND_SESSION_CREATE_TIED:
    case SM_COMMAND_SESSION_CREATE_REMOTE:
        return may_write(auth, ACL_SESSION, command->session.record.node);
    case SM_COMMAND_SESSION_DESTROY:
    case SM_COMMAND_SESSION_RENEW:
        return authorize_session(auth, &command->session.id);
    case SM_COMMAND_REGISTER:
    case SM_COMMAND_REGISTER_DISPLACING:
    case SM_COMMAND_CATALOG_REGISTER:
        return sm_authorize_registration(auth, command);
    case SM_COMMAND_DEREGISTER:
    case SM_COMMAND_DEREGISTER_IF:
        return sm_authorize_deregistration(auth, &command->deregister);
    case SM_COMMAND_CATALOG_DEREGISTER:
        return acl_allows(auth->rights, ACL_NODE, command->deregister.node, ACL_WRITE) ||
               sm_authorize_deregistration(auth, &command->deregister);
    case SM_COMMAND_CHECK_SET:
        return sm_authorize_registered(auth, REGISTRY_CHECK, command->check.node,
                                       command->check.id);
    case SM_COMMAND_MAINTENANCE:
        return may_write(auth, ACL_SERVICE, command->maintenance.service);
    case SM_COMMAND_EVENT_FIRE:
        return authorize_event(auth, command->extra.record);
    case SM_COMMAND_COORDINATE_SET:
        return may_write(auth, ACL_NODE, command->extra.name);
    case SM_COMMAND_QUERY_CREATE:
    case SM_COMMAND_QUERY_UPDATE:
    case SM_COMMAND_QUERY_CREATE_EXTENDED:
    case SM_COMMAND_QUERY_UPDATE_EXTENDED:
    case SM_COMMAND_QUERY_DELETE:
        return authorize_query(auth, command);
        CASES_OF_ACL_OBJECTS
        return is_logout(auth, command) || may_write(auth, ACL_ACL, nothing);
        CASES_WITHOUT_TOKEN
        break;
    }
    rk_buf_append_text(auth->why, "Permission denied");
    return false;
}

/* Registry rows are not filtered: each is the result of one operation, which was authorized for that row. */
void sm_authorize_result(const struct acl_rights *rights, struct sm_result *result)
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

bool sm_authorize_next_key(const struct acl_rights *rights, struct sm_kv_cursor *cursor,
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
