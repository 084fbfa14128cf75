#include "node/apps/service_census.h"

#include "api/catalog/catalog_checks.h"
#include "base/min.h"
#include "registry/check.h"

_Static_assert((int)REGISTRY_NAME_SIZE_MAX < (int)RK_SERVICE_NAME_SIZE, "an item holds any name");

/* Adds the current service to the list. If that is full, a service that is down replaces one that is not. */
static void service_end(struct service_census *census)
{
    struct rk_services *list = &census->services;
    const uint32_t *counts = census->current.counts;

    census->current.is_down = counts[RK_HEALTH_CRITICAL] > 0 &&
                              counts[RK_HEALTH_PASSING] + counts[RK_HEALTH_WARNING] == 0;
    census->down_count += census->current.is_down;
    while (census->down_from > 0 && list->count == RK_SERVICES_MAX &&
           list->items[census->down_from - 1].is_down) {
        census->down_from--;
    }
    if (list->count < RK_SERVICES_MAX) {
        list->items[list->count++] = census->current;
    } else if (census->current.is_down && census->down_from > 0) {
        list->items[census->down_from - 1] = census->current;
    }
}

static void service_next(struct service_census *census, const struct registry_root *root)
{
    struct rk_bytes name;
    const bool exists = registry_service_next(root, rk_bytes_of(census->current.name), &name);

    census->current = (struct rk_service_health){.is_down = false};
    census->node[0] = census->id[0] = '\0';
    rk_bytes_copy(census->current.name, exists ? name : rk_bytes_of(""));
}

/* Counts one instance by the checks that a lookup uses, or moves to the next service. Returns the work done. */
static uint32_t count_next(struct service_census *census, const struct sm_root *root)
{
    const struct registry_item *owner = NULL;
    struct catalog_instance it;
    struct catalog_checks checks;
    struct registry_item check;
    struct registry_walk walk;
    uint64_t worst = REGISTRY_PASSING;
    uint32_t work = 1;

    registry_walk_service(&walk, &root->registry, rk_bytes_of(census->current.name));
    registry_walk_service_seek(&walk, rk_bytes_of(census->node), rk_bytes_of(census->id));
    if (!registry_walk_next(&walk, &it.service)) {
        service_end(census);
        service_next(census, &root->registry);
        return work;
    }
    it.node.is_member = sm_node_get(root, it.service.node, &it.node.member);
    for (catalog_checks_begin(&checks, root, &it); catalog_checks_next(&checks, &check, &owner);
         work++) {
        const uint64_t status = registry_check_status(&check); /* maintenance ranks one higher */
        worst = rk_max_u64(
            worst, status + (status == REGISTRY_CRITICAL && registry_check_is_maintenance(&check)));
    }
    census->current.counts[worst - REGISTRY_PASSING]++;
    rk_bytes_copy(census->node, it.service.node);
    rk_bytes_copy(census->id, it.service.id);
    census->node[it.service.node.size] = census->id[it.service.id.size] = '\0';
    return work;
}

bool service_census_turn(struct service_census *census, const struct sm_root *root, uint64_t now_ms,
                         struct rk_meters *meters)
{
    if (census->current.name[0] == '\0') {
        if (meters == NULL || now_ms < census->due_ms) {
            return false;
        }
        const raft_index index = rk_max_u64(sm_catalog_index(root), sm_checks_index(root));
        census->due_ms = now_ms + SERVICE_CENSUS_INTERVAL_MS;
        if (index == census->counted_index) {
            return false;
        }
        census->counted_index = index;
        census->down_count = census->services.count = 0;
        census->down_from = RK_SERVICES_MAX;
        service_next(census, &root->registry);
    }
    for (uint32_t work = 0; census->current.name[0] != '\0'; work += count_next(census, root)) {
        if (work >= SERVICE_CENSUS_SLICE) {
            census->due_ms += SERVICE_CENSUS_REST_MS;
            return true;
        }
    }
    rk_meters_lock(meters);
    rk_figure_set(meters, RK_FIGURE_SERVICES_DOWN, census->down_count);
    meters->services = census->services;
    rk_meters_unlock(meters);
    return false;
}
