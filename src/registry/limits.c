/* limits.c -- validates a registration's references and limits. */
#include "base/assert.h"
#include "registry/check_owner.h"
#include "registry/internal.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static bool service_exists(const struct registry *registry,
                           const struct registry_registration *registration, struct rk_bytes id)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item found;

    return rk_bytes_compare(id, registration->service_id) == 0 ||
           registry_get(&root, REGISTRY_SERVICE, registration->node, id, &found);
}

static bool refuse(struct registry_fault *fault, enum registry_refusal refusal)
{
    fault->refusal = refusal;
    return false;
}

/* Counts the checks being added per instance ID. The empty ID stands for the node. */
struct newcomers {
    struct omap_heap heap;
    struct omap counts;
};

static uint64_t newcomers_add(struct newcomers *newcomers, struct rk_bytes service)
{
    const struct omap_item *item = omap_find(newcomers->counts.root, service);
    struct omap_entry entry = {.flags = 0};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    const uint64_t count = entry.flags + 1;
    omap_put(&newcomers->counts, &(struct omap_entry){.key = service, .flags = count});
    return count;
}

/* A check that moves from another instance also counts as new. */
static bool is_newcomer(const struct registry *registry, struct rk_bytes node, struct rk_bytes id,
                        struct rk_bytes service)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item found;

    return !registry_get(&root, REGISTRY_CHECK, node, id, &found) ||
           rk_bytes_compare(registry_text(&found.record, REGISTRY_CHECK_SERVICE_ID), service) != 0;
}

/* Checks that the registration is about to remove still count towards the limit. */
static bool check_each(const struct registry *registry,
                       const struct registry_registration *registration,
                       struct newcomers *newcomers, struct registry_fault *ret_fault)
{
    const struct registry_root root = registry_view(registry);
    const struct rk_bytes node = registration->node;
    struct rk_bytes rest = registration->checks;
    struct registry_item owner;
    struct rk_bytes bytes;

    while (registry_check_next(&rest, &ret_fault->check, &bytes)) {
        struct registry_record record;
        const bool is_legal = registry_record_read(REGISTRY_CHECK, bytes, &record);
        RK_ASSERT(is_legal);
        const struct rk_bytes service = registry_text(&record, REGISTRY_CHECK_SERVICE_ID);
        ret_fault->service = service;
        if (service.size > 0 && !service_exists(registry, registration, service)) {
            return refuse(ret_fault, REGISTRY_SERVICE_UNKNOWN);
        }
        if (registry_check_move(&root, registration, ret_fault->check, &record, &owner) ==
            REGISTRY_MOVE_REFUSED) {
            ret_fault->service = owner.id;
            return refuse(ret_fault, REGISTRY_CHECK_TAKEN);
        }
        if (is_newcomer(registry, node, ret_fault->check, service) &&
            registry_checks_count(registry, node, service) + newcomers_add(newcomers, service) >
                REGISTRY_CHECKS_MAX) {
            return refuse(ret_fault, REGISTRY_TOO_MANY);
        }
    }
    return true;
}

static bool check_checks(const struct registry *registry,
                         const struct registry_registration *registration,
                         struct registry_fault *ret_fault)
{
    struct newcomers newcomers;

    omap_heap_init(&newcomers.heap, 1);
    omap_init(&newcomers.counts, &newcomers.heap);
    const bool is_good = check_each(registry, registration, &newcomers, ret_fault);
    omap_clear(&newcomers.counts);
    omap_heap_done(&newcomers.heap);
    return is_good;
}

static uint64_t new_count(const struct registry_root *root, struct rk_bytes node,
                          struct rk_bytes id)
{
    struct registry_item found;

    return id.size > 0 && !registry_get(root, REGISTRY_SERVICE, node, id, &found) ? 1 : 0;
}

static bool has_room(const struct registry *registry,
                     const struct registry_registration *registration)
{
    const struct registry_root root = registry_view(registry);
    const struct rk_bytes node = registration->node;
    struct registry_item found;

    const bool has_node = registry_get(&root, REGISTRY_NODE, node, nothing, &found);
    const uint64_t added = new_count(&root, node, registration->service_id) +
                           new_count(&root, node, registration->sidecar.id);
    return (has_node ||
            registry_rows_count(registry, REGISTRY_NODE, nothing) < REGISTRY_NODES_MAX) &&
           (added == 0 || (registry_rows_count(registry, REGISTRY_SERVICE, node) + added <=
                               REGISTRY_NODE_SERVICES_MAX &&
                           registry_rows_count(registry, REGISTRY_SERVICE, nothing) + added <=
                               REGISTRY_SERVICES_MAX));
}

bool registry_may_register(const struct registry *registry,
                           const struct registry_registration *registration,
                           struct registry_fault *ret_fault)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item found;

    if (!registration->has_node && !registration->is_node_known &&
        !registry_get(&root, REGISTRY_NODE, registration->node, nothing, &found)) {
        return refuse(ret_fault, REGISTRY_NODE_UNKNOWN);
    }
    return has_room(registry, registration) ? check_checks(registry, registration, ret_fault)
                                            : refuse(ret_fault, REGISTRY_TOO_MANY);
}
