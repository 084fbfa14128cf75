#include "statemachine/apps/revert.h"

#include "base/min.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"
#include "statemachine/levels.h"

static uint64_t slots_count(const struct sm_root *root, const struct sm_app *app)
{
    const struct sm_app_amount limit = app->definition.policy.max_unavailable;
    struct app_key key;
    const struct rk_bytes reports = sm_app_key_prefix(&key, APP_ROW_REPORT, app->definition.name);
    const uint64_t fleet_count = omap_prefix_total(root->apps.rows, reports).count;

    return rk_max_u64(1,
                      limit.unit == SM_APP_PERCENT ? fleet_count * limit.value / 100 : limit.value);
}

/* Counts the instances with this assignment whose names sort before that of the given one. */
static uint64_t earlier_count(const struct sm_root *root, const struct sm_app_report *report,
                              uint64_t number, enum sm_app_progress progress)
{
    struct app_key key;
    const struct rk_bytes prefix = sm_app_key_of_assigned(&key, report->app, number, progress);
    const struct rk_bytes own = sm_app_key_add_instance(&key, report->node, report->service_id);

    return omap_range_total(root->apps.orders, (struct omap_cut){prefix, OMAP_BEFORE},
                            (struct omap_cut){own, OMAP_BEFORE})
        .count;
}

/* Without a leader nothing hands out slots, so the canaries get different times, and later steps do not revert at all.
 * An instance that was unhealthy may depend on the candidate, as after a revoked password. */
uint64_t sm_app_revert_after_ms(const struct sm_root *root, const struct sm_app *app,
                                const struct sm_app_report *report)
{
    if (!sm_rules_at(root->feature_level).has_evidence || app->unpromoted_number == 0) {
        return 0;
    }
    const struct sm_rollout rollout = sm_rollout_get(root, report->app);
    const struct sm_app_assignment assignment = sm_app_assignment_get(root, report);
    if (!sm_rollout_has_chosen(&rollout, &assignment) || !sm_rollout_is_in_first_step(&rollout) ||
        !sm_app_was_healthy(&assignment)) {
        return 0;
    }
    const uint64_t rank = earlier_count(root, report, rollout.number, SM_APP_SWITCHING) +
                          earlier_count(root, report, rollout.number, SM_APP_READY);
    return app->definition.policy.ready_timeout_ms * (1 + rank / slots_count(root, app));
}

bool sm_app_revert_would_blame(const struct sm_root *root, const struct sm_app_report *report,
                               const struct rk_uuid *candidate)
{
    const struct sm_rollout rollout = sm_rollout_get(root, report->app);
    const struct sm_app_assignment assignment = sm_app_assignment_get(root, report);

    return rk_uuid_equal(&rollout.id, candidate) && sm_rollout_has_chosen(&rollout, &assignment) &&
           (assignment.progress == SM_APP_READY ||
            (assignment.progress == SM_APP_LAPSED && assignment.reason == SM_ROLLOUT_UNHEALTHY));
}

/* The instance stays the canary if it can, so that no other one is exposed. That takes a slot, because it switches again. */
void sm_apps_follow_revert(struct sm_apps *apps, const struct sm_app_report *report, bool is_down)
{
    const struct sm_root *root = APPS_ROOT(apps);
    const struct sm_rollout rollout = sm_rollout_get(root, report->app);
    struct sm_app app;

    if (!sm_app_get(root, report->app, &app)) {
        return;
    }
    const uint64_t switching_count =
        sm_app_assigned_count(root, report->app, rollout.number, SM_APP_SWITCHING) +
        sm_app_assigned_count(root, report->app, app.stable_number, SM_APP_SWITCHING);
    const bool has_slot = sm_app_assignment_get(root, report).slot != 0;
    if (is_down || (has_slot && switching_count < slots_count(root, &app))) {
        sm_apps_set_progress(apps, report, SM_APP_SWITCHING, SM_ROLLOUT_NO_REASON);
    } else {
        sm_apps_unassign(apps, report);
    }
    /* This discards a plan that has counted the instance as ready. */
    sm_apps_put_rollout(apps, report->app, &rollout);
}
