#include "node/apps/census.h"

#include "apps/gate_report.h"
#include "apps/held.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/apps/rollout.h"

_Static_assert((int)SM_APP_NAME_SIZE_MAX < (int)RK_APP_ALERT_NAME_SIZE, "an alert holds any name");

/* Failed settings are in the pending version at first, and in the record after the next merge. A failed rollback holds nothing
 * back, but leaves the version stable that an operator wanted to withdraw. */
static bool has_open_failure(const struct sm_app *app, const struct sm_rollout *rollout)
{
    const bool is_rollback = rollout->steps.count == 0;

    return (rollout->state == SM_ROLLOUT_FAILED && (is_rollback || app->unpromoted_number != 0)) ||
           app_held_has_failure(app->hold.record);
}

/* When the list is full, the oldest alert gives way, so that old failures cannot hide a new one. */
static void alert_add(struct app_census *census, const struct sm_app *app, enum rk_figure figure,
                      struct rk_app_alert alert)
{
    struct rk_app_alerts *alerts = &census->alerts;
    struct rk_app_alert *oldest = alerts->items;

    census->counts[figure]++;
    rk_bytes_copy((uint8_t *)alert.name, app->definition.name);
    if (alerts->count < RK_APP_ALERTS_MAX) {
        alerts->items[alerts->count++] = alert;
        return;
    }
    for (uint32_t i = 1; i < RK_APP_ALERTS_MAX; i++) {
        oldest = alerts->items[i].index < oldest->index ? &alerts->items[i] : oldest;
    }
    if (alert.index > oldest->index) {
        *oldest = alert;
    }
}

static void count_app(struct app_census *census, const struct sm_root *root,
                      const struct sm_app *app, uint64_t cluster_ms)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    const struct sm_app_policy *policy = &app->definition.policy;
    uint64_t *counts = census->counts;

    counts[RK_FIGURE_ROLLOUTS_RUNNING] += rollout.state == SM_ROLLOUT_RUNNING;
    counts[RK_FIGURE_ROLLOUTS_WAITING] += rollout.state == SM_ROLLOUT_WAITING;
    counts[RK_FIGURE_ROLLOUTS_PAUSED] += rollout.state == SM_ROLLOUT_PAUSED;
    if (app->fault != SM_APP_OK) {
        alert_add(census, app, RK_FIGURE_APPS_BROKEN,
                  (struct rk_app_alert){.state = "broken", .index = app->merged_index});
    }
    if (rollout.pace.is_stalled) {
        alert_add(census, app, RK_FIGURE_APPS_STALLED,
                  (struct rk_app_alert){.state = "stalled", .index = rollout.modify_index});
    }
    if (has_open_failure(app, &rollout)) {
        const uint64_t version = rollout.state == SM_ROLLOUT_FAILED ? rollout.number : 0;
        alert_add(census, app, RK_FIGURE_ROLLOUTS_FAILED,
                  (struct rk_app_alert){
                      .state = "failed", .version = version, .index = rollout.modify_index});
    }
    if (app_gate_is_blocked(&app->hold)) {
        alert_add(census, app, RK_FIGURE_ROLLOUTS_STUCK,
                  (struct rk_app_alert){.state = "stuck", .index = app->merged_index});
    } else if (sm_rollout_is_active(&rollout) && !sm_app_is_frozen(root, app)) {
        const uint64_t limit_ms = sm_rollout_round_ms(&rollout, policy) + APP_CENSUS_STUCK_MS;
        const bool is_pause = rollout.reason == SM_ROLLOUT_PAUSE_STEP;
        if (rollout.reason == SM_ROLLOUT_INCONCLUSIVE || rollout.harm.phase == SM_HARM_OUTLASTED ||
            (!is_pause && cluster_ms > rollout.step_ms + limit_ms)) {
            alert_add(census, app, RK_FIGURE_ROLLOUTS_STUCK,
                      (struct rk_app_alert){.state = "stuck",
                                            .version = rollout.number,
                                            .index = rollout.modify_index});
        }
        census->has_active |= !is_pause;
    }
}

static void publish(const struct app_census *census, struct rk_meters *meters)
{
    if (meters == NULL) {
        return;
    }
    rk_meters_lock(meters);
    for (enum rk_figure it = RK_FIGURE_APPS_BROKEN; it <= RK_FIGURE_ROLLOUTS_STUCK; it++) {
        rk_figure_set(meters, it, census->counts[it]);
    }
    meters->app_alerts.count = census->alerts.count;
    memcpy(meters->app_alerts.items, census->alerts.items,
           census->alerts.count * sizeof(census->alerts.items[0]));
    rk_meters_unlock(meters);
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
        census->counted_index = index;
        census->has_active = false;
        census->alerts.count = 0;
        memset(census->counts, 0, sizeof(census->counts));
    }
    for (uint32_t i = 0; i < APP_CENSUS_SLICE; i++) {
        if (!sm_app_next(root, (struct rk_bytes){census->last_name, census->last_name_size},
                         &app)) {
            publish(census, meters);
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
