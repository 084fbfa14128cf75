/* An instance is its service's; a check is its instance's, or else its node's. What takes the place of
 * something under the same ID needs the right to both. */
#include "registry/check.h"
#include "registry/sidecar.h"
#include "statemachine/catalog.h"
#include "statemachine/command/judge.h"

static bool service_judge(const struct sm_judge *judge, struct rk_bytes asked,
                          const struct registry_record *service, enum acl_level level)
{
    return sm_judge_found(judge, ACL_SERVICE, registry_text(service, REGISTRY_SERVICE_NAME), asked,
                          level);
}

/* An instance that a check names and that is not there comes with the same command and is judged by itself, or
 * the command fails. */
static bool record_judge(const struct sm_judge *judge, struct rk_bytes node, struct rk_bytes asked,
                         const struct registry_record *record, enum acl_level level)
{
    struct registry_item item;

    if (record->kind == REGISTRY_SERVICE) {
        return service_judge(judge, asked, record, level);
    }
    const struct rk_bytes instance = registry_text(record, REGISTRY_CHECK_SERVICE_ID);
    if (record->kind == REGISTRY_NODE || instance.size == 0) {
        return sm_judge_name(judge, ACL_NODE, node, level);
    }
    if (registry_get(&judge->root->registry, REGISTRY_SERVICE, node, instance, &item)) {
        return service_judge(judge, asked, &item.record, level);
    }
    return level == ACL_READ || sm_judge_unknown(judge, ACL_SERVICE, asked);
}

/* True also where there is none. */
static bool stored_judge(const struct sm_judge *judge, enum registry_kind kind,
                         struct rk_bytes node, struct rk_bytes id, enum acl_level level)
{
    struct registry_item item;

    return !registry_get(&judge->root->registry, kind, node, id, &item) ||
           record_judge(judge, node, id, &item.record, level);
}

bool sm_judge_registered(const struct sm_judge *judge, enum registry_kind kind,
                         struct rk_bytes node, struct rk_bytes id)
{
    struct registry_item item;

    if (kind == REGISTRY_NODE) {
        return sm_judge_name(judge, ACL_NODE, node, ACL_WRITE);
    }
    if (registry_get(&judge->root->registry, kind, node, id, &item)) {
        /* A hidden node's own check is first refused as a missing one would be. */
        const bool is_hidden = kind == REGISTRY_CHECK &&
                               registry_text(&item.record, REGISTRY_CHECK_SERVICE_ID).size == 0 &&
                               !acl_allows(judge->rights, ACL_NODE, node, ACL_READ);
        return (!is_hidden || sm_judge_unknown(judge, ACL_SERVICE, id)) &&
               record_judge(judge, node, id, &item.record, ACL_WRITE);
    }
    return acl_allows(judge->rights, ACL_NODE, node, ACL_WRITE) ||
           sm_judge_unknown(judge, ACL_SERVICE, id);
}

/* Who took such an ID first would keep its owner from maintenance, or from being seen to fail. */
static bool reserved_id_judge(const struct sm_judge *judge, struct rk_bytes node,
                              struct rk_bytes id)
{
    const struct rk_bytes prefix = REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE ":");

    if (registry_begins_with(id, prefix)) {
        const struct rk_bytes instance = {.data = id.data + prefix.size,
                                          .size = id.size - prefix.size};
        return stored_judge(judge, REGISTRY_SERVICE, node, instance, ACL_WRITE);
    }
    return (omap_bytes_compare(id, REGISTRY_BYTES(REGISTRY_NODE_MAINTENANCE)) != 0 &&
            omap_bytes_compare(id, REGISTRY_BYTES(REGISTRY_HOST_CHECK)) != 0) ||
           sm_judge_name(judge, ACL_NODE, node, ACL_WRITE);
}

static bool all_services_judge(const struct sm_judge *judge, struct rk_bytes asked,
                               enum acl_level level)
{
    return acl_allows_all(judge->rights, ACL_SERVICE, REGISTRY_BYTES(""), level) ||
           acl_refuse(judge->rights, ACL_SERVICE, asked, level, judge->why);
}

/* On anything but the instance that it names, such a check would be in the way of whoever gets that ID later. */
static bool maintenance_judge(const struct sm_judge *judge, struct rk_bytes id,
                              const struct registry_record *check)
{
    const struct rk_bytes prefix = REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE ":");

    if (!registry_begins_with(id, prefix)) {
        return true;
    }
    const struct rk_bytes named = {.data = id.data + prefix.size, .size = id.size - prefix.size};
    return omap_bytes_compare(named, registry_text(check, REGISTRY_CHECK_SERVICE_ID)) == 0 ||
           all_services_judge(judge, named, ACL_WRITE);
}

static bool comes_along(const struct registry_registration *it, struct rk_bytes node,
                        struct rk_bytes id)
{
    return it != NULL && omap_bytes_compare(it->node, node) == 0 &&
           (omap_bytes_compare(it->service_id, id) == 0 ||
            omap_bytes_compare(it->sidecar.id, id) == 0);
}

/* An ID that is free may become any service's. */
static bool target_judge(const struct sm_judge *judge, struct rk_bytes node, struct rk_bytes id)
{
    struct registry_item item;

    if (id.size == 0 || comes_along(judge->registration, node, id)) {
        return true;
    }
    return registry_get(&judge->root->registry, REGISTRY_SERVICE, node, id, &item)
               ? record_judge(judge, node, id, &item.record, ACL_READ)
               : all_services_judge(judge, id, ACL_READ);
}

/* An alias shows how something else is. */
static bool alias_judge(const struct sm_judge *judge, struct rk_bytes node,
                        const struct registry_record *check)
{
    const struct rk_bytes other = registry_text(check, REGISTRY_CHECK_ALIAS_NODE);

    return (other.size == 0 || sm_judge_name(judge, ACL_NODE, other, ACL_READ)) &&
           target_judge(judge, other.size > 0 ? other : node,
                        registry_text(check, REGISTRY_CHECK_ALIAS_SERVICE));
}

static bool put_judge(const struct sm_judge *judge, enum registry_kind kind, struct rk_bytes node,
                      struct rk_bytes id, struct rk_bytes bytes)
{
    struct registry_record record;

    if (!registry_record_read(kind, bytes, &record)) {
        return false;
    }
    const struct rk_bytes asked = registry_text(
        &record, kind == REGISTRY_SERVICE ? REGISTRY_SERVICE_NAME : REGISTRY_CHECK_SERVICE_ID);
    return record_judge(judge, node, asked, &record, ACL_WRITE) &&
           stored_judge(judge, kind, node, id, ACL_WRITE) &&
           (kind != REGISTRY_CHECK ||
            (reserved_id_judge(judge, node, id) && maintenance_judge(judge, id, &record) &&
             alias_judge(judge, node, &record)));
}

static bool parts_judge(const struct sm_judge *judge, struct registry_registration it)
{
    struct rk_bytes record;
    struct rk_bytes id;
    bool may = it.service_id.size == 0 ||
               put_judge(judge, REGISTRY_SERVICE, it.node, it.service_id, it.service_record);

    while (may && registry_check_next(&it.checks, &id, &record)) {
        may = put_judge(judge, REGISTRY_CHECK, it.node, id, record);
    }
    return may;
}

/* A host comes into being with its first service and needs no rule for that, but a deny counts. */
static bool makes_denied_node(const struct sm_judge *judge, struct rk_bytes node)
{
    struct acl_rights unless_denied = *judge->rights;
    struct registry_item item;

    unless_denied.allows_by_default = true;
    return !acl_allows(&unless_denied, ACL_NODE, node, ACL_READ) &&
           !registry_get(&judge->root->registry, REGISTRY_NODE, node, REGISTRY_BYTES(""), &item);
}

/* Who moves a node moves every service on it that has no address of its own. */
bool sm_judge_registration(const struct sm_judge *judge, const struct registry_registration *it)
{
    struct registry_registration placed = *it;
    struct sm_judge whole = *judge;
    struct sm_node member;

    whole.registration = it;
    if (sm_node_get(judge->root, it->node, &member)) {
        placed.member_address = sm_node_registry_address(&member);
    }
    const bool is_of_node = (it->service_id.size == 0 && it->checks.size == 0) ||
                            registry_defines_node(&judge->root->registry, &placed) ||
                            makes_denied_node(judge, it->node);
    return parts_judge(&whole, *it) &&
           (it->sidecar.id.size == 0 || parts_judge(&whole, registry_sidecar_of(it))) &&
           (!is_of_node || sm_judge_name(judge, ACL_NODE, it->node, ACL_WRITE));
}

bool sm_judge_deregistration(const struct sm_judge *judge, const struct sm_command_deregister *it)
{
    struct registry_item sidecar;

    return sm_judge_registered(judge, it->kind, it->node, it->id) &&
           (it->kind != REGISTRY_CHECK || reserved_id_judge(judge, it->node, it->id)) &&
           (it->kind != REGISTRY_SERVICE ||
            !registry_sidecar_find(&judge->root->registry, it->node, it->id, &sidecar) ||
            record_judge(judge, it->node, it->id, &sidecar.record, ACL_WRITE));
}

/* A get fails for a missing ID anyway. It fails as for a hidden one, unless nothing can be hidden. */
static bool get_judge(const struct sm_judge *judge, enum registry_kind kind, struct rk_bytes node,
                      struct rk_bytes id)
{
    struct registry_item item;

    if (registry_get(&judge->root->registry, kind, node, id, &item)) {
        return record_judge(judge, node, id, &item.record, ACL_READ);
    }
    return !judge->rights->is_strict || kind == REGISTRY_NODE ||
           all_services_judge(judge, id, ACL_READ);
}

bool sm_judge_registry_op(const struct sm_judge *judge, const struct sm_kv_op *op)
{
    const enum registry_kind kind = *op->key.data == REGISTRY_ROW_NODE      ? REGISTRY_NODE
                                    : *op->key.data == REGISTRY_ROW_SERVICE ? REGISTRY_SERVICE
                                                                            : REGISTRY_CHECK;
    struct rk_bytes id = {.data = op->key.data + 1, .size = op->key.size - 1};
    const struct rk_bytes node = registry_key_take(&id);

    if (op->verb == SM_REGISTRY_GET) {
        return sm_judge_name(judge, ACL_NODE, node, ACL_READ) && get_judge(judge, kind, node, id);
    }
    if (op->verb == SM_REGISTRY_SET || op->verb == SM_REGISTRY_CAS) {
        return put_judge(judge, kind, node, id, op->value);
    }
    return sm_judge_registered(judge, kind, node, id);
}
