/* restored.c -- carries slots over a restore, which changes nothing about the instances that have not recovered. */
#include "base/equal.h"
#include "statemachine/apps/edit.h"

/* The holder may have rejected the restored stable version. That it was healthy in the backup does not free its slot. */
static void rejection_follow(struct sm_apps *apps, const struct sm_app_report *report,
                             uint32_t slot)
{
    sm_apps_follow_report(apps, report, false);
    struct sm_app_assignment assignment = sm_app_assignment_get(APPS_ROOT(apps), report);

    if (apps->has_evidence && assignment.slot != slot) {
        assignment.slot = slot;
        sm_apps_assign(apps, report, &assignment);
    }
}

/* The holder is assigned the restored stable version. Its slot is a vacancy if the backup lacks its report.
 * A lapsed holder may have taken its slot again beyond the limit, so it needs a new turn if it recovers by itself. */
static void slot_keep(struct sm_apps *apps, const struct sm_app *app,
                      const struct sm_app_vacancy *holder)
{
    const bool has_lapsed = holder->assignment.progress >= SM_APP_LAPSED;
    const struct sm_app_assignment assignment = {.number = app->stable_number,
                                                 .progress =
                                                     has_lapsed ? SM_APP_LAPSED : SM_APP_SWITCHING,
                                                 .health_before = SM_APP_CRITICAL,
                                                 .slot = holder->assignment.slot,
                                                 .since_ms = apps->time_ms};
    struct sm_app_report report;

    if (sm_app_report_get(APPS_ROOT(apps), holder->node, holder->service_id, &report) &&
        rk_bytes_equal(report.app, app->definition.name)) {
        sm_apps_assign(apps, &report, &assignment);
        if (!has_lapsed) {
            rejection_follow(apps, &report, assignment.slot);
        }
        return;
    }
    struct sm_app_vacancy vacancy = *holder;
    vacancy.assignment = assignment;
    sm_apps_put_vacancy(apps, app->definition.name, &vacancy);
}

/* A turn that an instance had in the backup would let it restart now without a slot. */
static void turns_cancel(struct sm_apps *apps, struct rk_bytes name)
{
    struct sm_app_vacancy it = {.left_ms = 0};
    struct app_key key;

    while (sm_app_assigned_next(APPS_ROOT(apps), name, &it)) {
        if (it.assignment.progress != SM_APP_READY) {
            sm_apps_unassign(apps, &(struct sm_app_report){
                                       .app = name, .node = it.node, .service_id = it.service_id});
        }
    }
    (void)omap_delete_prefix(&apps->rows, sm_app_key_prefix(&key, APP_ROW_VACANCY, name));
}

static void slots_keep(struct sm_apps *apps, const struct sm_app *app, const struct sm_root *before)
{
    const struct sm_rollout rollout = sm_rollout_get(before, app->definition.name);
    struct sm_app_vacancy listed = {.left_ms = 0};
    struct sm_app_vacancy vacancy = {.left_ms = 0};

    while (sm_app_assigned_next(before, app->definition.name, &listed)) {
        if (sm_app_slot_is_open(&rollout, &listed.assignment)) {
            slot_keep(apps, app, &listed);
        }
    }
    while (sm_app_vacancy_next(before, app->definition.name, &vacancy)) {
        if (sm_app_slot_is_open(&rollout, &vacancy.assignment)) {
            slot_keep(apps, app, &vacancy);
        }
    }
}

void sm_apps_follow_restore(struct sm_apps *apps, const struct sm_root *before)
{
    struct sm_app app = {.create_index = 0};

    while (apps->has_guarantees && sm_app_next(APPS_ROOT(apps), app.definition.name, &app)) {
        const struct rk_bytes name = app.definition.name;
        if (!sm_app_has_policy(&app.definition) || app.stable_number == 0) {
            continue;
        }
        struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), name);
        rollout.pace.written_off_ms = apps->time_ms > 0 ? apps->time_ms - 1 : 0;
        sm_apps_put_rollout(apps, name, &rollout);
        sm_apps_dismiss_job(apps, name); /* it has probably ended, and would count as silent */
        turns_cancel(apps, name);
        slots_keep(apps, &app, before);
        sm_apps_order_unsettled(apps, name);
    }
}
