#include "node/apps/census.h"

#include "apps/held.h"
#include "statemachine/apps/rollout.h"

/* Failed settings are in the pending version at first, and in the record after the next merge. A failed rollback holds nothing
 * back, but leaves the version stable that an operator wanted to withdraw. */
static bool has_open_failure(const struct sm_app *app, const struct sm_rollout *rollout)
{
    const bool is_rollback = rollout->steps.count == 0;

    return (rollout->state == SM_ROLLOUT_FAILED && (is_rollback || app->pending_number != 0)) ||
           app_held_has_failure(app->hold.record);
}

static void count_app(struct app_census *census, const struct sm_root *root,
                      const struct sm_app *app, uint64_t cluster_ms)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    const struct sm_app_policy *policy = &app->definition.policy;
    uint64_t *counts = census->counts;

    counts[RK_FIGURE_APPS_BROKEN] += app->fault != SM_APP_OK;
    counts[RK_FIGURE_APPS_STALLED] += rollout.pace.is_stalled;
    counts[RK_FIGURE_ROLLOUTS_RUNNING] += rollout.state == SM_ROLLOUT_RUNNING;
    counts[RK_FIGURE_ROLLOUTS_WAITING] += rollout.state == SM_ROLLOUT_WAITING;
    counts[RK_FIGURE_ROLLOUTS_PAUSED] += rollout.state == SM_ROLLOUT_PAUSED;
    counts[RK_FIGURE_ROLLOUTS_FAILED] += has_open_failure(app, &rollout);
    if (sm_rollout_is_active(&rollout) && rollout.reason != SM_ROLLOUT_PAUSE_STEP) {
        const uint64_t limit_ms = sm_rollout_round_ms(&rollout, policy) + APP_CENSUS_STUCK_MS;
        counts[RK_FIGURE_ROLLOUTS_STUCK] += cluster_ms > rollout.step_ms + limit_ms;
        census->has_active = true;
    }
}

bool app_census_turn(struct app_census *census, const struct sm_root *root, uint64_t now_ms,
                     uint64_t cluster_ms, struct rk_meters *meters)
{
    struct sm_app app;

    if (census->last_name_size == 0) {
        const raft_index index = omap_total(root->apps.rows).index_max;
        if (now_ms < census->due_ms || (index == census->counted_index && !census->has_active)) {
            return false;
        }
        *census = (struct app_census){.counted_index = index};
    }
    for (uint32_t i = 0; i < APP_CENSUS_SLICE; i++) {
        if (!sm_app_next(root, (struct rk_bytes){census->last_name, census->last_name_size},
                         &app)) {
            for (enum rk_figure it = RK_FIGURE_APPS_BROKEN; it <= RK_FIGURE_ROLLOUTS_STUCK; it++) {
                rk_figure_set(meters, it, census->counts[it]);
            }
            census->last_name_size = 0;
            census->due_ms = now_ms + APP_CENSUS_INTERVAL_MS;
            return false;
        }
        count_app(census, root, &app, cluster_ms);
        rk_bytes_copy(census->last_name, app.definition.name);
        census->last_name_size = app.definition.name.size;
    }
    return true;
}
