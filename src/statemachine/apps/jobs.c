/* jobs.c -- gives the candidate to one run of a job, and lets the outcome of that run decide the step.
 *
 * A job cannot wait for the leader's planner, so its own reports make both decisions. Only the chosen run has a stored report. */
#include "base/equal.h"
#include "statemachine/apps/edit.h"
#include "statemachine/apps/freeze.h"

/* Whether the step is open, and the app has no instances apart from this many runs. */
static bool is_up_to_jobs(const struct sm_edit *edit, uint64_t runs_count)
{
    const struct sm_root *root = APPS_ROOT(edit->apps);
    struct app_key key;

    return sm_rollout_is_active(&edit->rollout) && edit->rollout.reason != SM_ROLLOUT_PAUSE_STEP &&
           !sm_app_is_frozen(root, &edit->app) &&
           omap_prefix_total(root->apps.rows, sm_app_key_prefix(&key, APP_ROW_REPORT, edit->name))
                   .count == runs_count &&
           !sm_app_vacancy_next(root, edit->name, &(struct sm_app_vacancy){.left_ms = 0});
}

static void run_begin(struct sm_edit *edit, const struct sm_app_report *request)
{
    const struct sm_app_report report = {.app = request->app,
                                         .node = request->node,
                                         .service_id = request->service_id,
                                         .applied = edit->rollout.id};
    const struct sm_app_assignment assignment = {.number = edit->rollout.number,
                                                 .progress = SM_APP_SWITCHING,
                                                 .is_job = true,
                                                 .since_ms = edit->apps->time_ms};

    sm_apps_report(edit->apps, edit->apps->index, &report);
    sm_apps_assign(edit->apps, &report, &assignment);
    sm_edit_set_state(edit, SM_ROLLOUT_RUNNING, SM_ROLLOUT_NO_REASON);
}

/* A run that names another version, as after it could not read the candidate, proves nothing. */
static void run_judge(struct sm_edit *edit, const struct sm_app_report *report)
{
    if (rk_uuid_equal(&report->rejected, &edit->rollout.id)) {
        const enum sm_rollout_reason reason =
            report->reason == SM_APP_REASON_EXITED ? SM_ROLLOUT_EXITED : SM_ROLLOUT_REJECTED;
        sm_rollout_add_failure(&edit->rollout, report, reason);
        sm_edit_end_rollout(edit, SM_ROLLOUT_FAILED, reason);
    } else if (rk_uuid_equal(&report->applied, &edit->rollout.id) && is_up_to_jobs(edit, 1)) {
        sm_apps_set_progress(edit->apps, report, SM_APP_READY, SM_ROLLOUT_NO_REASON);
        sm_edit_pass_step(edit);
    }
}

static void run_remove(struct sm_apps *apps, const struct sm_app_report *report)
{
    sm_apps_unassign(apps, report); /* so that its departure does not count as a stop */
    sm_apps_remove_report(apps, report->node, report->service_id);
}

void sm_apps_dismiss_job(struct sm_apps *apps, struct rk_bytes name)
{
    struct sm_app_vacancy it = {.left_ms = 0};

    while (sm_app_assigned_next(APPS_ROOT(apps), name, &it)) {
        if (it.assignment.is_job) {
            run_remove(apps, &(struct sm_app_report){
                                 .app = name, .node = it.node, .service_id = it.service_id});
            return;
        }
    }
}

void sm_apps_report_job(struct sm_apps *apps, const struct sm_app_report *report)
{
    const struct sm_app_assignment assignment = sm_app_assignment_get(APPS_ROOT(apps), report);
    struct sm_edit edit;

    if (!apps->has_guarantees || !sm_edit_begin(&edit, apps, report->app)) {
        return;
    }
    if (report->job == SM_APP_JOB_STARTING && is_up_to_jobs(&edit, 0)) {
        run_begin(&edit, report);
        sm_edit_store(&edit);
    } else if (report->job == SM_APP_JOB_ENDED && assignment.is_job) {
        if (sm_rollout_has_chosen(&edit.rollout, &assignment)) {
            run_judge(&edit, report);
        }
        sm_edit_store(&edit);
        run_remove(apps, report);
    }
}
