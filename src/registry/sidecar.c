#include "registry/sidecar.h"

#include "base/assert.h"
#include "registry/check_owner.h"
#include "registry/internal.h"

struct registry_registration registry_sidecar_of(const struct registry_registration *registration)
{
    struct registry_registration sidecar = *registration;

    sidecar.service_id = registration->sidecar.id;
    sidecar.service_record = registration->sidecar.record;
    sidecar.checks = registration->sidecar.checks;
    sidecar.sidecar = (struct registry_sidecar){.id = {.size = 0}};
    return sidecar;
}

bool registry_register_with_sidecar(struct registry *registry, raft_index index,
                                    const struct registry_registration *registration,
                                    struct registry_fault *ret_fault)
{
    RK_ASSERT(registration->sidecar.id.size > 0);
    if (registry_checks_overlap(registration, &ret_fault->check)) {
        ret_fault->refusal = REGISTRY_CHECK_TAKEN;
        ret_fault->service = registration->service_id;
        return false;
    }
    /* The first registry_register() checks that both instances fit within the limits. */
    const struct registry_registration sidecar = registry_sidecar_of(registration);
    return registry_may_register(registry, &sidecar, ret_fault) &&
           registry_register(registry, index, registration, ret_fault) &&
           registry_register(registry, index, &sidecar, ret_fault);
}

static struct rk_bytes with_suffix(struct rk_bytes name, struct registry_key *room)
{
    room->size = 0;
    registry_key_add(room, name);
    registry_key_add(room, REGISTRY_BYTES(REGISTRY_SIDECAR_SUFFIX));
    return registry_key_bytes(room);
}

bool registry_sidecar_find(const struct registry_root *root, struct rk_bytes node,
                           struct rk_bytes id, struct registry_item *ret)
{
    struct registry_key room;
    struct registry_item parent;

    if (!registry_get(root, REGISTRY_SERVICE, node, with_suffix(id, &room), ret) ||
        rk_bytes_compare(registry_text(&ret->record, REGISTRY_SERVICE_KIND),
                         REGISTRY_BYTES(REGISTRY_SIDECAR_KIND)) != 0) {
        return false;
    }
    return !registry_get(root, REGISTRY_SERVICE, node, id, &parent) ||
           rk_bytes_compare(
               registry_text(&ret->record, REGISTRY_SERVICE_NAME),
               with_suffix(registry_text(&parent.record, REGISTRY_SERVICE_NAME), &room)) == 0;
}

void registry_sidecar_remove(struct registry *registry, raft_index index, struct rk_bytes node,
                             struct rk_bytes id)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item sidecar;

    if (registry_sidecar_find(&root, node, id, &sidecar)) {
        (void)registry_deregister(registry, index, REGISTRY_SERVICE, node, sidecar.id);
    }
}
