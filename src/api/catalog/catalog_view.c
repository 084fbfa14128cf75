#include "api/catalog/catalog_view.h"

#include <string.h>

#include "base/buf.h"
#include "base/le.h"
#include "base/text/parse.h"
#include "registry/check.h"

#define TEXT(text) {.data = (const uint8_t *)(text), .size = sizeof(text) - 1}

/* --- nodes --- */

/* If clients have also registered a member, the member's own address and ID take precedence. */
static void member_show(struct catalog_node *node)
{
    const struct sm_node *member = &node->member;
    struct registry_item *item = &node->item;

    item->node = member->name;
    item->create_index = member->create_index;
    item->modify_index =
        member->modify_index > item->modify_index ? member->modify_index : item->modify_index;
    item->record.fields[REGISTRY_NODE_ADDRESS] = sm_node_host(member, &node->port);
    item->record.fields[REGISTRY_NODE_ID] = (struct rk_bytes){
        .data = (const uint8_t *)node->id, .size = rk_u64_write(member->id, node->id)};
}

bool catalog_node_get(const struct sm_root *root, struct rk_bytes name, struct catalog_node *ret)
{
    const struct rk_bytes none = {.data = NULL, .size = 0};

    ret->item = (struct registry_item){.record = {.kind = REGISTRY_NODE}};
    const bool is_registered = registry_get(&root->registry, REGISTRY_NODE, name, none, &ret->item);
    ret->is_member = sm_node_get(root, name, &ret->member);
    if (ret->is_member) {
        member_show(ret);
    }
    return is_registered || ret->is_member;
}

/* Finds the name of the first registered node that sorts after `after`. */
static bool registered_next(const struct sm_root *root, struct rk_bytes after, struct rk_bytes *ret)
{
    struct registry_walk walk;
    struct registry_item item;

    registry_walk_nodes(&walk, &root->registry, after);
    const bool is_there = registry_walk_next(&walk, &item);
    *ret = is_there ? item.node : after;
    return is_there;
}

bool catalog_node_next(const struct sm_root *root, struct rk_bytes after, struct catalog_node *ret)
{
    struct rk_bytes name;
    struct sm_node member;

    const bool is_registered = registered_next(root, after, &name);
    if (sm_node_next(root, after, &member) &&
        (!is_registered || rk_bytes_compare(member.name, name) < 0)) {
        name = member.name;
    } else if (!is_registered) {
        return false;
    }
    return catalog_node_get(root, name, ret);
}

/* --- a member's built-in service and check --- */

void catalog_member_service(const struct catalog_node *node, struct catalog_own *ret)
{
    static const struct rk_bytes name = TEXT(SM_SERVICE_OF_MEMBERS);
    const struct sm_node *member = &node->member;

    rk_le_put_u16(ret->number, node->port);
    ret->item = (struct registry_item){
        .node = member->name,
        .id = name,
        .record = {.kind = REGISTRY_SERVICE,
                   .fields = {[REGISTRY_SERVICE_NAME] = name,
                              [REGISTRY_SERVICE_PORT] = {.data = ret->number, .size = 2}}},
        .create_index = member->create_index,
        .modify_index = member->modify_index,
    };
}

void catalog_member_check(const struct sm_node *member, struct catalog_own *ret)
{
    static const struct rk_bytes id = TEXT("serfHealth");
    static const struct rk_bytes name = TEXT("Serf Health Status");
    static const struct rk_bytes alive = TEXT(REGISTRY_HOST_ALIVE_TEXT);
    static const struct rk_bytes gone = TEXT(REGISTRY_HOST_SILENT_TEXT);

    ret->number[0] = (uint8_t)member->status;
    ret->item = (struct registry_item){
        .node = member->name,
        .id = id,
        .record = {.kind = REGISTRY_CHECK,
                   .fields = {[REGISTRY_CHECK_NAME] = name,
                              [REGISTRY_CHECK_STATUS] = {.data = ret->number, .size = 1},
                              [REGISTRY_CHECK_OUTPUT] =
                                  member->status == SM_CHECK_PASSING ? alive : gone}},
        .create_index = member->create_index,
        .modify_index = member->check_modify_index,
    };
}

/* --- instances --- */

void catalog_instances_begin(struct catalog_instances *instances, const struct sm_root *root,
                             struct rk_bytes service)
{
    static const struct rk_bytes of_members = TEXT(SM_SERVICE_OF_MEMBERS);

    registry_walk_service(&instances->walk, &root->registry, service);
    instances->has_next = registry_walk_next(&instances->walk, &instances->next);
    instances->has_members = rk_bytes_compare(service, of_members) == 0;
    instances->member = (struct rk_bytes){.data = NULL, .size = 0};
}

void catalog_instances_seek(struct catalog_instances *instances, struct rk_bytes node,
                            struct rk_bytes id)
{
    registry_walk_service_seek(&instances->walk, node, id);
    instances->has_next = registry_walk_next(&instances->walk, &instances->next);
    instances->member = node;
}

bool catalog_instances_next(struct catalog_instances *instances, const struct sm_root *root,
                            struct catalog_instance *ret)
{
    struct sm_node member;

    if (instances->has_members) {
        instances->has_members = sm_node_next(root, instances->member, &member);
    }
    ret->is_own =
        instances->has_members &&
        (!instances->has_next || rk_bytes_compare(member.name, instances->next.node) <= 0);
    if (ret->is_own) {
        instances->member = member.name;
        (void)catalog_node_get(root, member.name, &ret->node);
        catalog_member_service(&ret->node, &ret->own);
        ret->service = ret->own.item;
        return true;
    }
    if (!instances->has_next) {
        return false;
    }
    ret->service = instances->next;
    instances->has_next = registry_walk_next(&instances->walk, &instances->next);
    if (!catalog_node_get(root, ret->service.node, &ret->node)) {
        ret->node.item.node = ret->service.node;
    }
    return true;
}
