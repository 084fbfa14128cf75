/* check_owner.c -- decides what happens when a registration uses the ID of another instance's check.
 *
 * Check IDs are unique on a node, so the check moves. Its former instance would then count as healthy whatever its state. */
#include "base/equal.h"
#include "registry/internal.h"
#include "registry/life.h"
#include "registry/mark.h"

static struct rk_bytes service_name(const struct registry_root *root,
                                    const struct registry_registration *it, struct rk_bytes id)
{
    struct registry_item instance;

    const bool exists =
        id.size > 0 &&
        (rk_bytes_equal(id, it->service_id)
             ? registry_record_read(REGISTRY_SERVICE, it->service_record, &instance.record)
             : registry_get(root, REGISTRY_SERVICE, it->node, id, &instance));
    return exists ? registry_text(&instance.record, REGISTRY_SERVICE_NAME) : REGISTRY_BYTES("");
}

bool registry_check_owner_find(const struct registry_root *root,
                               const struct registry_registration *it, struct rk_bytes id,
                               struct rk_bytes taker, struct registry_item *ret)
{
    struct registry_item check;

    if (!it->guards_checks || it->adds_only ||
        !registry_get(root, REGISTRY_CHECK, it->node, id, &check)) {
        return false;
    }
    const struct rk_bytes owner = registry_text(&check.record, REGISTRY_CHECK_SERVICE_ID);
    return owner.size > 0 && !rk_bytes_equal(owner, taker) &&
           registry_get(root, REGISTRY_SERVICE, it->node, owner, ret);
}

/* A dead instance must not keep a new container or machine at its address from registering. */
bool registry_check_may_move(const struct registry_root *root,
                             const struct registry_registration *it,
                             const struct registry_item *owner, struct rk_bytes taker)
{
    return rk_bytes_equal(service_name(root, it, owner->id), service_name(root, it, taker)) ||
           registry_fate_of(root, owner, it->time_ms) != REGISTRY_STAYS ||
           registry_has_mark(root, owner->node, owner->id, REGISTRY_MARK_DEAD) ||
           registry_has_mark(root, owner->node, owner->id, REGISTRY_MARK_REPLACED);
}

bool registry_checks_overlap(const struct registry_registration *it, struct rk_bytes *ret_id)
{
    struct rk_bytes id;
    struct rk_bytes record;

    for (struct rk_bytes own = it->checks;
         it->guards_checks && registry_check_next(&own, ret_id, &record);) {
        for (struct rk_bytes rest = it->sidecar.checks; registry_check_next(&rest, &id, &record);) {
            if (rk_bytes_equal(id, *ret_id)) {
                return true;
            }
        }
    }
    return false;
}
