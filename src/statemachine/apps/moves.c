/* moves.c -- applies the moves and the verdict of a plan. */
#include "base/equal.h"
#include "statemachine/apps/edit.h"
#include "statemachine/apps/freeze.h"

static void move_apply(struct sm_edit *edit, const struct sm_move *move, raft_index seen_index)
{
    struct sm_apps *apps = edit->apps;
    struct sm_app_report report;

    if (!sm_app_report_get(APPS_ROOT(apps), move->node, move->service_id, &report) ||
        !rk_bytes_equal(report.app, edit->name)) {
        return;
    }
    struct sm_app_assignment old = sm_app_assignment_get(APPS_ROOT(apps), &report);
    if (old.modify_index > seen_index ||
        sm_apps_checks(apps, &report).own_health != move->own_health) {
        return;
    }
    if (move->kind == SM_MOVE_RELEASE) {
        if (old.slot != 0) {
            old.slot = 0;
            sm_apps_assign(apps, &report, &old);
        }
    } else if (move->kind == SM_MOVE_FAIL) {
        if (sm_rollout_has_chosen(&edit->rollout, &old) && old.progress != SM_APP_FAILED) {
            sm_apps_set_progress(apps, &report, SM_APP_FAILED, move->reason);
            sm_rollout_add_failure(&edit->rollout, &report, move->reason);
            if (move->reason == SM_ROLLOUT_NOT_READY &&
                !rk_uuid_equal(&report.applied, &edit->rollout.id)) {
                sm_apps_mark_unwell(apps, &report, SM_APP_HUNG);
            }
        }
    } else if (move->kind == SM_MOVE_TO_STABLE || sm_rollout_is_active(&edit->rollout)) {
        const struct sm_app_assignment assignment = {
            .number =
                move->kind == SM_MOVE_TO_STABLE ? edit->status.stable_number : edit->rollout.number,
            .progress = SM_APP_SWITCHING,
            .health_before = move->health_before,
            .slot = move->slot,
            .is_job = old.is_job,
            .is_stop_due = apps->has_evidence && move->kind == SM_MOVE_TO_CANDIDATE &&
                           move->slot != 0 && move->own_health == SM_APP_CRITICAL,
            .was_chosen = sm_rollout_has_chosen(&edit->rollout, &old),
            .since_ms = apps->time_ms};
        sm_apps_assign(apps, &report, &assignment);
    }
}

static void vacancy_release(const struct sm_edit *edit, const struct sm_move *move)
{
    struct app_key key;

    (void)sm_app_key_prefix(&key, APP_ROW_VACANCY, edit->name);
    (void)omap_delete(&edit->apps->rows,
                      sm_app_key_add_instance(&key, move->node, move->service_id));
}

static void rollback_fail(struct sm_edit *edit, struct rk_bytes moves)
{
    const struct sm_app_version target = sm_edit_version(edit, edit->status.stable_number);
    struct sm_move move;

    sm_edit_renew_rollout(edit, &target);
    while (sm_move_next(&moves, &move)) {
        sm_rollout_add_failure(
            &edit->rollout,
            &(struct sm_app_report){.node = move.node, .service_id = move.service_id}, move.reason);
    }
    sm_edit_undo_rollback(edit);
    sm_edit_end_rollout(edit, SM_ROLLOUT_FAILED, edit->rollout.failure.reason);
}

static void harm_apply(struct sm_edit *edit, const struct sm_plan *plan)
{
    struct sm_rollout *rollout = &edit->rollout;

    if (plan->harm.phase != SM_HARM_NONE) {
        if (sm_harm_has_stepped_back(&plan->harm)) {
            rollout->filled_ms = 0; /* the step chooses its instances anew */
        }
        rollout->harm = plan->harm;
    }
    if (plan->verdict == SM_PLAN_EXCHANGE) {
        rollout->exchanged_ms = edit->apps->time_ms;
    } else if (plan->verdict == SM_PLAN_WITHDRAW) {
        rollout->failure = (struct sm_rollout_failure){.reason = SM_ROLLOUT_NO_REASON};
        sm_edit_end_rollout(edit, SM_ROLLOUT_FAILED, SM_ROLLOUT_HARM);
    }
}

static void verdict_apply(struct sm_edit *edit, const struct sm_plan *plan, bool is_current)
{
    struct sm_rollout *rollout = &edit->rollout;

    if (plan->traffic.state != SM_TRAFFIC_NONE) {
        rollout->traffic = plan->traffic;
    }
    if (sm_traffic_has_failed(&plan->traffic)) {
        rollout->failure = (struct sm_rollout_failure){.reason = SM_ROLLOUT_NO_REASON};
        sm_edit_end_rollout(edit, SM_ROLLOUT_FAILED, SM_ROLLOUT_TRAFFIC);
        return;
    }
    harm_apply(edit, plan);
    if (plan->verdict == SM_PLAN_BLAME && rollout->failures_count > plan->tolerated_count) {
        sm_edit_end_rollout(edit, SM_ROLLOUT_FAILED, rollout->failure.reason);
    }
    if (!sm_rollout_is_active(rollout) || rollout->reason == SM_ROLLOUT_PAUSE_STEP) {
        return;
    }
    if (plan->is_filled && rollout->filled_ms == 0) {
        rollout->filled_ms = edit->apps->time_ms;
    }
    if (plan->verdict == SM_PLAN_RUN) {
        sm_edit_set_state(edit, SM_ROLLOUT_RUNNING, SM_ROLLOUT_NO_REASON);
    } else if (plan->verdict == SM_PLAN_WAIT) {
        sm_edit_set_state(edit, SM_ROLLOUT_WAITING, SM_ROLLOUT_NO_INSTANCES);
        rollout->filled_ms = 0;
    } else if (plan->verdict == SM_PLAN_YIELD) {
        rollout->defers_changes = false;
        rollout->began_ms = 0;
    } else if (plan->verdict == SM_PLAN_SUSPEND) {
        sm_edit_set_state(edit, SM_ROLLOUT_PAUSED, SM_ROLLOUT_HEALTH_UNKNOWN);
    } else if (plan->verdict == SM_PLAN_ASK) {
        sm_edit_set_state(edit, SM_ROLLOUT_PAUSED, SM_ROLLOUT_INCONCLUSIVE);
    } else if (plan->verdict == SM_PLAN_PASS && is_current) {
        sm_edit_pass_step(edit);
    } else if (plan->verdict == SM_PLAN_GIVE_UP && is_current) {
        sm_edit_end_rollout(edit, SM_ROLLOUT_FAILED, SM_ROLLOUT_NONE_HEALTHY);
    }
}

void sm_apps_plan(struct sm_apps *apps, const struct sm_plan *plan)
{
    struct sm_move move;
    struct sm_edit edit;

    if (!sm_edit_begin(&edit, apps, plan->name) || !sm_app_has_policy(&edit.app.definition) ||
        edit.status.stable_number == 0 || edit.rollout.modify_index > plan->seen_index) {
        return;
    }
    /* The planner has not seen the freeze. It makes another plan in its next round. */
    if (sm_freezes_index(APPS_ROOT(apps)) > plan->seen_index &&
        sm_app_is_frozen(APPS_ROOT(apps), &edit.app)) {
        return;
    }
    const bool is_current =
        edit.rollout.ready_count == plan->ready_count &&
        sm_app_assignments_total(apps->rows.root, plan->name).index_max <= plan->seen_index;
    for (struct rk_bytes rest = plan->moves; sm_move_next(&rest, &move);) {
        if (move.kind == SM_MOVE_RELEASE) {
            vacancy_release(&edit, &move);
        }
        move_apply(&edit, &move, plan->seen_index);
    }
    edit.rollout.pace.is_stalled = plan->is_stalled;
    if (plan->verdict == SM_PLAN_SETTLE) {
        edit.rollout.pace.former_number = 0;
        edit.rollout.pace.is_hurried = false;
    } else if (sm_rollout_is_active(&edit.rollout)) {
        verdict_apply(&edit, plan, is_current);
    } else if (plan->verdict == SM_PLAN_UNDO && edit.rollout.pace.former_number != 0) {
        rollback_fail(&edit, plan->moves);
    }
    sm_edit_store(&edit);
}
