#include "registry/life.h"

#include "registry/internal.h"
#include "registry/mark.h"
#include "registry/probed.h"

static void life_add(struct registry_life *life, const struct registry_record *check,
                     enum registry_status status, struct rk_bytes output)
{
    life->has_deadline |= registry_number(check, REGISTRY_CHECK_DEREGISTER_AFTER) != 0;
    if (registry_number(check, REGISTRY_CHECK_TTL) != 0) {
        const bool has_expired = registry_output_kind(output) == REGISTRY_OUTPUT_TTL_EXPIRED;
        life->has_failed |= has_expired;
        life->has_ttl |= !has_expired;
    } else if (registry_check_connects(check) && !registry_check_is_declined(check)) {
        const struct registry_output result = registry_output_read(output);
        const bool has_failed =
            status == REGISTRY_CRITICAL &&
            (result.cause == REGISTRY_CAUSE_REFUSED || result.cause == REGISTRY_CAUSE_SILENT);
        life->has_failed |= has_failed;
        life->answers |=
            status != REGISTRY_CRITICAL ? output.size > 0 : result.is_of_probe && !has_failed;
    }
}

struct registry_life registry_life_of(const struct registry_root *root,
                                      const struct registry_item *instance)
{
    struct registry_life life = {.answers = false};
    struct registry_walk walk;

    registry_walk_checks(&walk, root, instance->node, instance->id);
    for (struct registry_item check; registry_walk_next(&walk, &check);) {
        life_add(&life, &check.record, registry_check_status(&check),
                 registry_check_output(&check.record));
    }
    return life;
}

enum registry_fate registry_fate_of(const struct registry_root *root,
                                    const struct registry_item *instance, uint64_t time_ms)
{
    struct registry_item host;
    struct registry_item proxy;

    if (time_ms < instance->stamp_ms) {
        return REGISTRY_STAYS;
    }
    const struct registry_life life = registry_life_of(root, instance);
    /* The host check says nothing about an instance that runs elsewhere, or that has registered since it failed. */
    const bool shares_fate =
        instance->stamp_ms == 0 && registry_host_check_get(root, instance->node, &host) &&
        registry_host_has_address(&host,
                                  registry_text(&instance->record, REGISTRY_SERVICE_ADDRESS));
    const bool is_host_dead = shares_fate && registry_check_status(&host) == REGISTRY_CRITICAL;

    if (!life.answers && !life.has_ttl && (life.has_failed || is_host_dead)) {
        return REGISTRY_GONE;
    }
    /* A named proxy knows whether its machine is the one that died. */
    return !life.has_ttl && (is_host_dead || (shares_fate && time_ms < host.stamp_ms)) &&
                   !registry_proxy_check_get(root, instance->node, &proxy)
               ? REGISTRY_DOUBTFUL
               : REGISTRY_STAYS;
}

/* --- stamps --- */

static void stamp(struct registry *registry, const struct registry_item *item, uint64_t stamp_ms)
{
    struct registry_key key;
    struct omap_entry row;

    if (item->stamp_ms != stamp_ms && registry->time_ms != 0) {
        registry_key_of(&key, item->record.kind, item->node, item->id);
        omap_item_read(omap_find(registry->rows.root, registry_key_bytes(&key)), &row);
        row.lock_index = stamp_ms;
        omap_put(&registry->rows, &row);
    }
}

void registry_stamp_registration(struct registry *registry, struct rk_bytes node,
                                 struct rk_bytes id)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item instance;

    if (registry_get(&root, REGISTRY_SERVICE, node, id, &instance)) {
        const bool answers = registry_life_of(&root, &instance).answers;
        stamp(registry, &instance,
              registry->time_ms + (answers ? REGISTRY_RESTART_MS : REGISTRY_RECENT_MS));
    }
}

static bool shows_program(const struct registry_item *check, enum registry_status status,
                          struct rk_bytes output)
{
    struct registry_life life = {.answers = false};

    life_add(&life, &check->record, status, output);
    return life.answers ||
           (registry_number(&check->record, REGISTRY_CHECK_TTL) != 0 &&
            (status != REGISTRY_CRITICAL || registry_check_status(check) != REGISTRY_CRITICAL));
}

void registry_stamp_result(struct registry *registry, const struct registry_item *check,
                           enum registry_status status, struct rk_bytes output)
{
    const struct registry_root root = registry_view(registry);
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    const bool was_critical = registry_check_status(check) == REGISTRY_CRITICAL;
    struct registry_item instance = {.id = REGISTRY_BYTES("")};

    if (!registry_check_is_of_host(check)) {
        if (registry_get(&root, REGISTRY_SERVICE, check->node, id, &instance) &&
            instance.stamp_ms > 1 && shows_program(check, status, output)) {
            stamp(registry, &instance, 1);
        }
    } else if (was_critical && status != REGISTRY_CRITICAL) {
        stamp(registry, check, registry->time_ms + REGISTRY_RECENT_MS);
    } else if (!was_critical && status == REGISTRY_CRITICAL) {
        while (registry_after(registry, REGISTRY_SERVICE, check->node, instance.id, &instance)) {
            stamp(registry, &instance, 0);
        }
    }
}
