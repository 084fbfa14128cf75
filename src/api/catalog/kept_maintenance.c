#include "api/catalog/kept_maintenance.h"

#include "api/access.h"
#include "api/warning.h"
#include "registry/check.h"
#include "registry/kept.h"

enum { NAMED_SERVICES_MAX = 20 };

/* Any maintenance of an instance outlasts a process that was killed before it could deregister. */
static bool is_held(const struct sm_root *root, struct rk_bytes node, struct rk_bytes id,
                    struct rk_bytes service)
{
    struct registry_item check;

    return registry_kept_applies(&root->registry, root->time_ms, node, id, service) ||
           registry_has_maintenance_check(&root->registry, node, id) ||
           registry_get(&root->registry, REGISTRY_CHECK, node,
                        REGISTRY_BYTES(REGISTRY_NODE_MAINTENANCE), &check);
}

void kept_maintenance_warn(struct api_call *call, struct rk_bytes node, struct rk_bytes id,
                           struct rk_bytes service)
{
    if (registry_name_is_legal(node) && registry_name_is_legal(id) &&
        is_held(call->root, node, id, service) &&
        access_shows(call->access, ACL_SERVICE, service)) {
        warning_add(call,
                    "the instance starts in maintenance mode, and is not offered to callers until "
                    "you run `raftkv service maintenance ID off`, or `--host off` for its host, "
                    "or until the maintenance reaches its end");
    }
}

static bool are_all_kept(const struct sm_root *root, struct rk_bytes service)
{
    struct registry_walk walk;
    struct registry_item instance;
    bool has_any = false;

    registry_walk_service(&walk, &root->registry, service);
    while (registry_walk_next(&walk, &instance)) {
        if (!is_held(root, instance.node, instance.id, service)) {
            return false;
        }
        has_any = true;
    }
    return has_any;
}

void kept_maintenance_check(const struct api_call *call, struct findings *findings)
{
    struct rk_bytes service = {.size = 0};
    uint32_t count = 0;

    while (count < NAMED_SERVICES_MAX &&
           registry_service_next(&call->root->registry, service, &service)) {
        if (are_all_kept(call->root, service) && access_shows(call->access, ACL_SERVICE, service)) {
            struct finding finding = finding_of(FINDING_ALL_IN_MAINTENANCE, "",
                                                "every instance of %.*s is in maintenance mode",
                                                (int)service.size, (const char *)service.data);
            FINDING_SET(finding.subject, "%.*s", (int)service.size, (const char *)service.data);
            findings_add(findings, finding);
            count++;
        }
    }
}
