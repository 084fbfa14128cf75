#include "statemachine/apps/invariants.h"

#include "base/equal.h"
#include "statemachine/apps/rows.h"
#include "statemachine/levels.h"

static bool has_version(const struct sm_root *root, const struct sm_app *app, uint64_t number)
{
    struct sm_app_version version;

    return sm_app_version_get(root, app->definition.name, number, &version);
}

static bool reports_to(const struct sm_root *root, const struct sm_app *app,
                       const struct sm_app_vacancy *instance)
{
    struct sm_app_report report;

    return sm_app_report_get(root, instance->node, instance->service_id, &report) &&
           rk_bytes_equal(report.app, app->definition.name);
}

static bool reason_fits_state(const struct sm_rollout *rollout)
{
    if (rollout->steps.items[rollout->step].unit == SM_APP_PAUSE) {
        return rollout->state == SM_ROLLOUT_PAUSED && rollout->reason == SM_ROLLOUT_PAUSE_STEP;
    }
    if (rollout->state == SM_ROLLOUT_RUNNING) {
        return rollout->reason == SM_ROLLOUT_NO_REASON;
    }
    if (rollout->reason == SM_ROLLOUT_INCONCLUSIVE) {
        return rollout->state == SM_ROLLOUT_PAUSED;
    }
    return rollout->reason == (rollout->state == SM_ROLLOUT_WAITING ? SM_ROLLOUT_NO_INSTANCES
                                                                    : SM_ROLLOUT_HEALTH_UNKNOWN);
}

static const char *active_violation(const struct sm_root *root, const struct sm_app *app,
                                    const struct sm_rollout *rollout)
{
    struct sm_app_version candidate;

    if (!sm_app_has_policy(&app->definition) || !has_version(root, app, app->stable_number)) {
        return "an active rollout needs a policy and a stable version";
    }
    if (!sm_app_version_get(root, app->definition.name, rollout->number, &candidate) ||
        !rk_uuid_equal(&candidate.id, &rollout->id) || candidate.standing != SM_APP_UNPROMOTED ||
        app->unpromoted_number != rollout->number) {
        return "the candidate must be the app's unpromoted version";
    }
    if (rollout->step >= rollout->steps.count || !reason_fits_state(rollout)) {
        return "the state and the reason of a rollout must fit its step";
    }
    if (rollout->defers_changes &&
        (rollout->state != SM_ROLLOUT_RUNNING || !sm_rollout_is_in_first_step(rollout))) {
        return "only a running first step may defer changes";
    }
    if (rollout->harm.phase != SM_HARM_NONE && !sm_rules_at(root->feature_level).has_evidence) {
        return "a rollout may record harm only if all members can read it";
    }
    if (rollout->lost_count > rollout->failures_count) {
        return "every lost instance must count as a failure";
    }
    return NULL;
}

static const char *pace_violation(const struct sm_root *root, const struct sm_app *app,
                                  const struct sm_rollout *rollout)
{
    const struct sm_pace *pace = &rollout->pace;
    const bool has_work = sm_rollout_is_active(rollout) || pace->former_number != 0 ||
                          pace->is_hurried || pace->is_stalled;

    if (pace->former_number != 0 && (pace->former_number == app->stable_number ||
                                     !has_version(root, app, pace->former_number))) {
        return "a rollback on trial needs another version to return to";
    }
    if (pace->former_number != 0 && pace->is_hurried) {
        return "a hurried rollback must not be on trial";
    }
    if (has_work && !sm_app_is_unsettled(root, app->definition.name)) {
        return "an app that needs the planner must be unsettled";
    }
    return NULL;
}

static const char *assignments_violation(const struct sm_root *root, const struct sm_app *app)
{
    const struct rk_bytes name = app->definition.name;
    struct sm_app_vacancy it = {.left_ms = 0};
    struct app_key key;
    uint64_t count = 0;

    for (; sm_app_assigned_next(root, name, &it); count++) {
        if (!sm_app_has_policy(&app->definition) || !reports_to(root, app, &it)) {
            return "an assignment needs a policy and a report";
        }
        if (!has_version(root, app, it.assignment.number)) {
            return "an assigned version must exist";
        }
        (void)sm_app_key_of_assigned(&key, name, it.assignment.number, it.assignment.progress);
        if (omap_find(root->apps.orders, sm_app_key_add_instance(&key, it.node, it.service_id)) ==
            NULL) {
            return "the index of assignments must list each assignment";
        }
    }
    return omap_prefix_total(root->apps.orders, sm_app_key_prefix(&key, APP_ORDER_ASSIGNED, name))
                       .count == count
               ? NULL
               : "the index of assignments must list nothing else";
}

static const char *vacancies_violation(const struct sm_root *root, const struct sm_app *app)
{
    struct sm_app_vacancy it = {.left_ms = 0};

    while (sm_app_vacancy_next(root, app->definition.name, &it)) {
        if (!sm_app_has_policy(&app->definition) ||
            !sm_app_is_unsettled(root, app->definition.name)) {
            return "an app with a vacancy must have a policy and be unsettled";
        }
        if (it.assignment.progress == SM_APP_READY) {
            return "a vacancy must not be ready";
        }
        /* The exception is a vacancy that a restore has left. */
        if (it.assignment.progress != SM_APP_LAPSED && reports_to(root, app, &it)) {
            return "an instance that has returned must take its vacancy";
        }
    }
    return NULL;
}

const char *sm_apps_violation(const struct sm_root *root)
{
    struct sm_app app = {.create_index = 0};
    const char *violation = NULL;

    while (violation == NULL && sm_app_next(root, app.definition.name, &app)) {
        const struct sm_rollout rollout = sm_rollout_get(root, app.definition.name);
        violation = sm_rollout_is_active(&rollout) ? active_violation(root, &app, &rollout) : NULL;
        violation = violation != NULL ? violation : pace_violation(root, &app, &rollout);
        violation = violation != NULL ? violation : assignments_violation(root, &app);
        violation = violation != NULL ? violation : vacancies_violation(root, &app);
    }
    return violation;
}
