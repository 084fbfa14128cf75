#include "registry/check_owner.h"

#include "base/equal.h"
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

static bool is_dead(const struct registry_root *root, const struct registry_item *instance,
                    uint64_t time_ms)
{
    return registry_fate_of(root, instance, time_ms) != REGISTRY_STAYS ||
           registry_has_mark(root, instance->node, instance->id, REGISTRY_MARK_DEAD) ||
           registry_has_mark(root, instance->node, instance->id, REGISTRY_MARK_REPLACED);
}

enum registry_move registry_check_move(const struct registry_root *root,
                                       const struct registry_registration *it, struct rk_bytes id,
                                       const struct registry_record *check,
                                       struct registry_item *ret_owner)
{
    const struct rk_bytes taker = registry_text(check, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item old;

    if (!it->guards_checks || it->adds_only ||
        !registry_get(root, REGISTRY_CHECK, it->node, id, &old)) {
        return REGISTRY_MOVE_NONE;
    }
    const struct rk_bytes owner = registry_text(&old.record, REGISTRY_CHECK_SERVICE_ID);
    if (rk_bytes_equal(owner, taker)) {
        return REGISTRY_MOVE_NONE;
    }
    if (owner.size == 0 || !registry_get(root, REGISTRY_SERVICE, it->node, owner, ret_owner)) {
        ret_owner->id = owner;
        return REGISTRY_MOVE_REFUSED;
    }
    /* A dead instance must not keep a new container or machine at its address from registering. */
    return rk_bytes_equal(service_name(root, it, owner), service_name(root, it, taker)) ||
                   is_dead(root, ret_owner, it->time_ms)
               ? REGISTRY_MOVE_ALLOWED
               : REGISTRY_MOVE_REFUSED;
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
