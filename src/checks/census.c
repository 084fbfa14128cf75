#include "checks/census.h"

#include "registry/check.h"

static void walk_on(const struct census *census, const struct registry_root *root,
                    struct registry_walk *walk)
{
    const struct omap_cut cut = {.key = registry_key_bytes(&census->after), .side = OMAP_AFTER};

    registry_walk_all(walk, root, REGISTRY_CHECK, (struct rk_bytes){.data = NULL, .size = 0});
    if (census->after.size > 0) {
        walk->place = omap_first_after(walk->map, cut);
    }
}

/* Returns true when the count is complete. */
static bool count_slice(struct census *census, const struct registry_root *root)
{
    struct registry_walk walk;
    struct registry_item check;

    walk_on(census, root, &walk);
    for (uint32_t i = 0; i < CENSUS_SLICE; i++) {
        if (!registry_walk_next(&walk, &check)) {
            return true;
        }
        census->counts[registry_check_status(&check)]++;
    }
    registry_key_of(&census->after, REGISTRY_CHECK, check.node, check.id);
    return false;
}

/* Starts a count. Returns false if nothing has changed since the last one. */
static bool begin(struct census *census, const struct sm_root *root)
{
    const raft_index index = registry_index(&root->registry, REGISTRY_CHECK);

    if (index == census->index && root->restored_index == census->restored_index) {
        return false;
    }
    *census = (struct census){.index = index, .restored_index = root->restored_index};
    return true;
}

void census_turn(struct census *census, const struct sm_root *root, uint64_t now_ms,
                 struct rk_meters *meters)
{
    if (now_ms < census->due_ms || (census->after.size == 0 && !begin(census, root))) {
        return;
    }
    census->due_ms = now_ms + CENSUS_PAUSE_MS;
    if (count_slice(census, &root->registry)) {
        census->after.size = 0;
        rk_figure_set(meters, RK_FIGURE_CHECKS_PASSING, census->counts[REGISTRY_PASSING]);
        rk_figure_set(meters, RK_FIGURE_CHECKS_WARNING, census->counts[REGISTRY_WARNING]);
        rk_figure_set(meters, RK_FIGURE_CHECKS_CRITICAL, census->counts[REGISTRY_CRITICAL]);
    }
}
