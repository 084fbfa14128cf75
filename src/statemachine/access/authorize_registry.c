/* authorize_registry.c -- the ACL rules for catalog nodes, service instances and checks.
 *
 * An instance is governed by the rule for its service, or by an app identity. A check is governed like its instance or,
 * if it has none, like its node. Replacing an item under the same ID requires access to both the old and the new item.
 */
#include "base/equal.h"
#include "registry/check.h"
#include "registry/sidecar.h"
#include "statemachine/access/app_identity.h"
#include "statemachine/access/authorize.h"
#include "statemachine/catalog.h"
#include "statemachine/lookup.h"

/* `asked` is the ID in the request, or NULL if the request names the service. */
static bool authorize_service(const struct sm_authorizer *auth, const struct rk_bytes *asked,
                              const struct registry_record *service, enum acl_level level)
{
    const struct rk_bytes name = registry_text(service, REGISTRY_SERVICE_NAME);

    if (acl_allows(auth->rights, ACL_SERVICE, name, level) ||
        sm_app_identity_has_service(auth->root, auth->rights, name)) {
        return true;
    }
    (void)(asked == NULL ? sm_authorize_name(auth, ACL_SERVICE, name, level)
                         : sm_authorize_found(auth, ACL_SERVICE, name, *asked, level));
    /* For any other ID, the explanation would reveal its service. */
    if (asked == NULL || rk_bytes_equal(name, *asked)) {
        sm_app_identity_explain(auth->root, auth->rights, name, auth->why);
    }
    return false;
}

/* When an app's service changes, its identity must be able to move the instances, although it has lost their service. */
static bool is_moved_by_its_app(const struct sm_authorizer *auth,
                                const struct registry_item *instance)
{
    return auth->registration != NULL && rk_bytes_equal(auth->registration->node, instance->node) &&
           rk_bytes_equal(auth->registration->service_id, instance->id) &&
           sm_app_identity_owns(auth->rights, &instance->record);
}

/* If a check names an instance that does not exist, either the same command registers that instance, which
 * is authorized separately, or the command fails. */
static bool authorize_record(const struct sm_authorizer *auth, struct rk_bytes node,
                             struct rk_bytes asked, const struct registry_record *record,
                             enum acl_level level)
{
    struct registry_item item;

    if (record->kind == REGISTRY_SERVICE) {
        return authorize_service(auth, &asked, record, level);
    }
    const struct rk_bytes instance = registry_text(record, REGISTRY_CHECK_SERVICE_ID);
    if (record->kind == REGISTRY_NODE || instance.size == 0) {
        return sm_authorize_name(auth, ACL_NODE, node, level);
    }
    if (registry_get(&auth->root->registry, REGISTRY_SERVICE, node, instance, &item)) {
        return is_moved_by_its_app(auth, &item) ||
               authorize_service(auth, &asked, &item.record, level);
    }
    return level == ACL_READ || sm_authorize_unknown(auth, ACL_SERVICE, asked);
}

/* Also returns true if no such item is stored. */
static bool authorize_stored(const struct sm_authorizer *auth, enum registry_kind kind,
                             struct rk_bytes node, struct rk_bytes id, enum acl_level level)
{
    struct registry_item item;

    return !registry_get(&auth->root->registry, kind, node, id, &item) ||
           (kind == REGISTRY_SERVICE && is_moved_by_its_app(auth, &item)) ||
           authorize_record(auth, node, id, &item.record, level);
}

bool sm_authorize_registered(const struct sm_authorizer *auth, enum registry_kind kind,
                             struct rk_bytes node, struct rk_bytes id)
{
    struct registry_item item;

    if (kind == REGISTRY_NODE) {
        return sm_authorize_name(auth, ACL_NODE, node, ACL_WRITE);
    }
    if (registry_get(&auth->root->registry, kind, node, id, &item)) {
        /* A check of a node that the token may not read is denied in the same way as a missing check. */
        const bool is_hidden = kind == REGISTRY_CHECK &&
                               registry_text(&item.record, REGISTRY_CHECK_SERVICE_ID).size == 0 &&
                               !acl_allows(auth->rights, ACL_NODE, node, ACL_READ);
        return (!is_hidden || sm_authorize_unknown(auth, ACL_SERVICE, id)) &&
               authorize_record(auth, node, id, &item.record, ACL_WRITE);
    }
    return acl_allows(auth->rights, ACL_NODE, node, ACL_WRITE) ||
           sm_authorize_unknown(auth, ACL_SERVICE, id);
}

/* A caller that took a reserved check ID could keep its owner from entering maintenance or from being
 * reported as failed. */
static bool authorize_reserved_id(const struct sm_authorizer *auth, struct rk_bytes node,
                                  struct rk_bytes id)
{
    const struct rk_bytes prefix = REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE ":");

    if (rk_bytes_has_prefix(id, prefix)) {
        const struct rk_bytes instance = {.data = id.data + prefix.size,
                                          .size = id.size - prefix.size};
        return authorize_stored(auth, REGISTRY_SERVICE, node, instance, ACL_WRITE);
    }
    return (rk_bytes_compare(id, REGISTRY_BYTES(REGISTRY_NODE_MAINTENANCE)) != 0 &&
            rk_bytes_compare(id, REGISTRY_BYTES(REGISTRY_HOST_CHECK)) != 0) ||
           sm_authorize_name(auth, ACL_NODE, node, ACL_WRITE);
}

static bool authorize_all_services(const struct sm_authorizer *auth, struct rk_bytes asked,
                                   enum acl_level level)
{
    return acl_allows_all(auth->rights, ACL_SERVICE, REGISTRY_BYTES(""), level) ||
           acl_refuse_id(auth->rights, ACL_SERVICE, asked, level, auth->why);
}

/* A maintenance check attached to anything but the instance in its ID would obstruct a later instance with
 * that ID. */
static bool authorize_maintenance(const struct sm_authorizer *auth, struct rk_bytes id,
                                  const struct registry_record *check)
{
    const struct rk_bytes prefix = REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE ":");

    if (!rk_bytes_has_prefix(id, prefix)) {
        return true;
    }
    const struct rk_bytes named = {.data = id.data + prefix.size, .size = id.size - prefix.size};
    return rk_bytes_compare(named, registry_text(check, REGISTRY_CHECK_SERVICE_ID)) == 0 ||
           authorize_all_services(auth, named, ACL_WRITE);
}

static bool comes_along(const struct registry_registration *it, struct rk_bytes node,
                        struct rk_bytes id)
{
    return it != NULL && rk_bytes_compare(it->node, node) == 0 &&
           (rk_bytes_compare(it->service_id, id) == 0 || rk_bytes_compare(it->sidecar.id, id) == 0);
}

/* Any service may later take an unused ID, so an alias to one requires read access to all services. */
static bool authorize_target(const struct sm_authorizer *auth, struct rk_bytes node,
                             struct rk_bytes id)
{
    struct registry_item item;

    if (id.size == 0 || comes_along(auth->registration, node, id)) {
        return true;
    }
    return registry_get(&auth->root->registry, REGISTRY_SERVICE, node, id, &item)
               ? authorize_record(auth, node, id, &item.record, ACL_READ)
               : authorize_all_services(auth, id, ACL_READ);
}

/* An alias check reveals the health of its target, so it requires read access to the target. */
static bool authorize_alias(const struct sm_authorizer *auth, struct rk_bytes node,
                            const struct registry_record *check)
{
    const struct rk_bytes other = registry_text(check, REGISTRY_CHECK_ALIAS_NODE);

    return (other.size == 0 || sm_authorize_name(auth, ACL_NODE, other, ACL_READ)) &&
           authorize_target(auth, other.size > 0 ? other : node,
                            registry_text(check, REGISTRY_CHECK_ALIAS_SERVICE));
}

static bool authorize_put(const struct sm_authorizer *auth, enum registry_kind kind,
                          struct rk_bytes node, struct rk_bytes id, struct rk_bytes bytes)
{
    struct registry_record record;

    if (!registry_record_read(kind, bytes, &record)) {
        return false;
    }
    const struct rk_bytes asked = registry_text(&record, REGISTRY_CHECK_SERVICE_ID);
    return (kind == REGISTRY_SERVICE ? authorize_service(auth, NULL, &record, ACL_WRITE)
                                     : authorize_record(auth, node, asked, &record, ACL_WRITE)) &&
           authorize_stored(auth, kind, node, id, ACL_WRITE) &&
           (kind != REGISTRY_CHECK ||
            (authorize_reserved_id(auth, node, id) && authorize_maintenance(auth, id, &record) &&
             authorize_alias(auth, node, &record)));
}

static bool authorize_parts(const struct sm_authorizer *auth, struct registry_registration it)
{
    struct rk_bytes record;
    struct rk_bytes id;
    bool may = it.service_id.size == 0 ||
               authorize_put(auth, REGISTRY_SERVICE, it.node, it.service_id, it.service_record);

    while (may && registry_check_next(&it.checks, &id, &record)) {
        may = authorize_put(auth, REGISTRY_CHECK, it.node, id, record);
    }
    return may;
}

/* A host is created with its first service and needs no node rule for that, but an explicit deny applies. */
static bool makes_denied_node(const struct sm_authorizer *auth, struct rk_bytes node)
{
    struct acl_rights unless_denied = *auth->rights;
    struct registry_item item;

    unless_denied.allows_by_default = true;
    return !acl_allows(&unless_denied, ACL_NODE, node, ACL_READ) &&
           !registry_get(&auth->root->registry, REGISTRY_NODE, node, REGISTRY_BYTES(""), &item);
}

/* A rename removes the node that had the ID. A denial names the ID if the token may not read that node. */
static bool authorize_holder(const struct sm_authorizer *auth, struct rk_bytes holder,
                             struct rk_bytes id)
{
    return holder.size == 0 || sm_authorize_found(auth, ACL_NODE, holder, id, ACL_WRITE);
}

/* Changing a node requires write access to it, because its address is also that of every service on it that
 * has none of its own. */
bool sm_authorize_registration(const struct sm_authorizer *auth, const struct sm_command *command)
{
    const struct sm_node_claim claim = sm_lookup_claim(auth->root, command);
    const struct registry_registration *it = &claim.registration;
    struct registry_registration placed = *it;
    struct sm_authorizer whole = *auth;
    struct sm_node member;

    whole.registration = it;
    if (sm_node_get(auth->root, it->node, &member)) {
        placed.member_address = sm_node_registry_address(&member);
    }
    const bool is_of_node = (it->service_id.size == 0 && it->checks.size == 0) ||
                            registry_defines_node(&auth->root->registry, &placed) ||
                            makes_denied_node(auth, it->node);
    return authorize_parts(&whole, *it) &&
           (it->sidecar.id.size == 0 || authorize_parts(&whole, registry_sidecar_of(it))) &&
           (!is_of_node || sm_authorize_name(auth, ACL_NODE, it->node, ACL_WRITE)) &&
           authorize_holder(auth, claim.renamed,
                            sm_lookup_claimed_id(auth->root, it->node, it->node_record));
}

bool sm_authorize_deregistration(const struct sm_authorizer *auth, const struct sm_command *command)
{
    const struct sm_command_deregister *it = &command->deregister;
    struct registry_item sidecar;

    return sm_authorize_registered(auth, it->kind, it->node, it->id) &&
           (it->kind != REGISTRY_CHECK || authorize_reserved_id(auth, it->node, it->id)) &&
           (it->kind != REGISTRY_SERVICE ||
            !registry_sidecar_find(&auth->root->registry, it->node, it->id, &sidecar) ||
            authorize_record(auth, it->node, it->id, &sidecar.record, ACL_WRITE));
}

/* A get of a missing ID fails anyway. It is denied like a get of an unreadable item, unless the token may
 * read every service. */
static bool authorize_get(const struct sm_authorizer *auth, enum registry_kind kind,
                          struct rk_bytes node, struct rk_bytes id)
{
    struct registry_item item;

    if (registry_get(&auth->root->registry, kind, node, id, &item)) {
        return authorize_record(auth, node, id, &item.record, ACL_READ);
    }
    return !auth->rights->is_strict || kind == REGISTRY_NODE ||
           authorize_all_services(auth, id, ACL_READ);
}

bool sm_authorize_registry_op(const struct sm_authorizer *auth, const struct sm_kv_op *op)
{
    const enum registry_kind kind = *op->key.data == REGISTRY_ROW_NODE      ? REGISTRY_NODE
                                    : *op->key.data == REGISTRY_ROW_SERVICE ? REGISTRY_SERVICE
                                                                            : REGISTRY_CHECK;
    struct rk_bytes id = {.data = op->key.data + 1, .size = op->key.size - 1};
    const struct rk_bytes node = registry_key_take(&id);

    if (op->verb == SM_REGISTRY_GET) {
        return sm_authorize_name(auth, ACL_NODE, node, ACL_READ) &&
               authorize_get(auth, kind, node, id);
    }
    if (op->verb == SM_REGISTRY_SET || op->verb == SM_REGISTRY_CAS) {
        return authorize_put(auth, kind, node, id, op->value);
    }
    return sm_authorize_registered(auth, kind, node, id);
}

/* The state before the transaction suffices: an earlier operation that changed another node's ID or
 * address already required write access to that node. */
bool sm_authorize_node_op(const struct sm_authorizer *auth, const struct sm_kv_op *op)
{
    const struct rk_bytes node = {.data = op->key.data + 1, .size = op->key.size - 1};

    if (op->verb == SM_REGISTRY_SET || op->verb == SM_REGISTRY_CAS) {
        const struct rk_bytes id = sm_lookup_claimed_id(auth->root, node, op->value);
        return sm_authorize_registry_op(auth, op) &&
               authorize_holder(auth, sm_lookup_renamed(auth->root, node, op->value), id);
    }
    const struct rk_bytes holder = sm_lookup_id_holder(auth->root, node);
    if (op->verb != SM_REGISTRY_GET || holder.size == 0) {
        return sm_authorize_registry_op(auth, op);
    }
    return sm_authorize_found(auth, ACL_NODE, holder, node, ACL_READ) &&
           authorize_stored(auth, REGISTRY_NODE, node, REGISTRY_BYTES(""), ACL_READ);
}
