#include "api/catalog/catalog_checks.h"

#include "api/catalog/catalog_render.h"
#include "registry/maintenance.h"

void catalog_checks_begin(struct catalog_checks *checks, const struct sm_root *root,
                          const struct catalog_instance *instance)
{
    const struct rk_bytes none = {.data = NULL, .size = 0};

    checks->root = root;
    checks->instance = instance;
    checks->stage = CHECKS_OF_MEMBER;
    registry_walk_checks(&checks->walk, &checks->root->registry, instance->service.node, none);
}

static void member_check_make(struct catalog_checks *checks)
{
    const struct registry_item *service = &checks->instance->service;
    struct sm_node member = checks->instance->node.member;
    struct registry_walk walk;
    struct registry_item check;

    registry_walk_checks(&walk, &checks->root->registry, service->node, service->id);
    if (registry_walk_next(&walk, &check)) {
        member.status = SM_CHECK_PASSING;
    }
    catalog_member_check(&member, &checks->own);
}

bool catalog_checks_next(struct catalog_checks *checks, struct registry_item *ret,
                         const struct registry_item **ret_service)
{
    const struct registry_item *service = &checks->instance->service;

    *ret_service = NULL;
    if (checks->stage == CHECKS_OF_MEMBER) {
        checks->stage = CHECKS_OF_NODE;
        if (checks->instance->node.is_member) {
            member_check_make(checks);
            *ret = checks->own.item;
            return true;
        }
    }
    if (checks->stage == CHECKS_OF_NODE) {
        if (registry_walk_next(&checks->walk, ret)) {
            return true;
        }
        checks->stage = CHECKS_OF_SERVICE;
        registry_walk_checks(&checks->walk, &checks->root->registry, service->node, service->id);
        if (registry_maintenance_of(&checks->root->registry, service, ret)) {
            *ret_service = service;
            return true;
        }
    }
    *ret_service = service;
    return registry_walk_next(&checks->walk, ret);
}

uint64_t catalog_instance_status(const struct sm_root *root,
                                 const struct catalog_instance *instance)
{
    const struct registry_item *service = NULL;
    uint64_t worst = REGISTRY_PASSING;
    struct catalog_checks checks;
    struct registry_item check;

    catalog_checks_begin(&checks, root, instance);
    while (catalog_checks_next(&checks, &check, &service)) {
        const uint64_t status = catalog_check_status(&check);
        worst = status > worst ? status : worst;
    }
    return worst;
}
