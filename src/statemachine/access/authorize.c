#include "statemachine/access/authorize.h"

#include "statemachine/command_kind.h"
#include "statemachine/txn.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

/* The denial must not reveal a name that the caller may not read. */
static bool refuse_alias(const struct sm_authorizer *auth)
{
    (void)acl_refuse(auth->rights, ACL_NODE, auth->node_alias, ACL_WRITE, auth->why);
    if (acl_allows(auth->rights, ACL_NODE, auth->node_alias, ACL_WRITE)) {
        rk_buf_append_text(auth->why,
                           ": for this address, the rule must have the name of its machine");
    }
    return false;
}

bool sm_authorize_name(const struct sm_authorizer *auth, enum acl_resource resource,
                       struct rk_bytes name, enum acl_level level)
{
    if (acl_allows(auth->rights, resource, name, level)) {
        return true;
    }
    const bool hides_name = auth->node_alias.size > 0 && resource == ACL_NODE &&
                            level == ACL_WRITE &&
                            !acl_allows(auth->rights, ACL_NODE, name, ACL_READ);
    return hides_name ? refuse_alias(auth)
                      : acl_refuse(auth->rights, resource, name, level, auth->why);
}

bool sm_authorize_found(const struct sm_authorizer *auth, enum acl_resource resource,
                        struct rk_bytes name, struct rk_bytes asked, enum acl_level level)
{
    if (acl_allows(auth->rights, resource, name, level)) {
        return true;
    }
    return acl_allows(auth->rights, resource, name, ACL_READ)
               ? acl_refuse(auth->rights, resource, name, level, auth->why)
               : acl_refuse_id(auth->rights, resource, asked, level, auth->why);
}

bool sm_authorize_unknown(const struct sm_authorizer *auth, enum acl_resource resource,
                          struct rk_bytes id)
{
    struct acl_app_cursor cursor = {.set = 0};

    return acl_allows_some(auth->rights, resource, nothing, ACL_WRITE) ||
           (resource == ACL_SERVICE && acl_app_identity_next(auth->rights, &cursor)) ||
           acl_refuse_id(auth->rights, resource, id, ACL_WRITE, auth->why);
}

bool sm_authorize_write(const struct sm_authorizer *auth, enum acl_resource resource,
                        struct rk_bytes name)
{
    return sm_authorize_name(auth, resource, name, ACL_WRITE);
}

bool sm_authorize_write_all(const struct sm_authorizer *auth, enum acl_resource resource,
                            struct rk_bytes prefix)
{
    return acl_allows_all(auth->rights, resource, prefix, ACL_WRITE) ||
           acl_refuse_prefix(auth->rights, resource, prefix, ACL_WRITE, auth->why);
}

bool sm_authorize_write_keys(const struct sm_authorizer *auth, struct rk_bytes key, bool is_prefix)
{
    return is_prefix ? sm_authorize_write_all(auth, ACL_KEY, key)
                     : sm_authorize_write(auth, ACL_KEY, key);
}

/* The keys that a get-tree returns are authorized one by one, in sm_authorize_result(). */
bool sm_authorize_op(const struct sm_authorizer *auth, const struct sm_kv_op *op)
{
    if (op->verb >= SM_REGISTRY_GET) {
        return sm_authorize_registry_op(auth, op);
    }
    if (op->verb == SM_KV_DELETE_TREE) {
        return sm_authorize_write_all(auth, ACL_KEY, op->key);
    }
    if (op->verb == SM_KV_GET_TREE && acl_allows_some(auth->rights, ACL_KEY, op->key, ACL_READ)) {
        return true;
    }
    return sm_authorize_name(auth, ACL_KEY, op->key,
                             sm_kv_verb_reads(op->verb) ? ACL_READ : ACL_WRITE);
}

bool sm_authorize_operator(const struct sm_authorizer *auth, const struct sm_command *command)
{
    (void)command;
    return sm_authorize_write(auth, ACL_OPERATOR, nothing);
}

bool sm_authorize_nobody(const struct sm_authorizer *auth, const struct sm_command *command)
{
    (void)command;
    rk_buf_append_text(auth->why, "Permission denied");
    return false;
}

bool sm_authorize_command(const struct sm_authorizer *auth, const struct sm_command *command)
{
    const struct sm_command_kind *kind = sm_kind_of(command);

    return kind->is_internal ? sm_authorize_nobody(auth, command) : kind->authorize(auth, command);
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

bool sm_authorize_next_key(struct acl_key_walk *walk, struct sm_kv_cursor *cursor,
                           struct sm_kv_entry *ret)
{
    struct omap_entry next;

    while (sm_kv_cursor_next(cursor, ret)) {
        if (acl_key_walk_to(walk, ret->key)) {
            return true;
        }
        const struct omap_item *item = omap_first_after(cursor->root->kv, walk->end).item;
        if (item == NULL) {
            break;
        }
        omap_item_read(item, &next);
        sm_kv_cursor_seek(cursor, next.key);
    }
    return false;
}
