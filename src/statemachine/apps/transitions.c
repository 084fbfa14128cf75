/* transitions.c -- starts, advances and ends rollouts, on behalf of merges, definitions, plans and operators. */
#include "base/assert.h"
#include "base/equal.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

void sm_apps_put_rollout(struct sm_apps *apps, struct rk_bytes name,
                         const struct sm_rollout *rollout)
{
    struct app_key key;

    sm_rollout_write(&apps->value, rollout);
    sm_apps_put_value(apps, (struct omap_entry){.key = sm_app_key(&key, APP_ROW_ROLLOUT, name),
                                                .create_index = apps->index,
                                                .modify_index = apps->index,
                                                .lock_index = rollout->cause_index});
}

void sm_rollout_add_failure(struct sm_rollout *rollout, const struct sm_app_report *report,
                            enum sm_rollout_reason reason)
{
    rollout->failures_count++;
    rollout->failure = (struct sm_rollout_failure){
        .reason = reason, .node = report->node, .service_id = report->service_id};
}

/* A working copy of one app's state, which edit_end() stores. */
struct edit {
    struct sm_apps *apps;
    struct rk_bytes name;
    struct sm_app app; /* as it was before */
    struct app_status status;
    struct sm_rollout rollout;
    bool wakes_readers;
};

static bool edit_begin(struct edit *edit, struct sm_apps *apps, struct rk_bytes name)
{
    edit->apps = apps;
    edit->name = name;
    edit->status = sm_app_status_get(apps->rows.root, name);
    edit->rollout = sm_rollout_get(APPS_ROOT(apps), name);
    edit->wakes_readers = false;
    return sm_app_get(APPS_ROOT(apps), name, &edit->app);
}

static void edit_end(struct edit *edit)
{
    struct app_key key;

    if (edit->rollout.state != SM_ROLLOUT_NONE || sm_app_has_policy(&edit->app.definition)) {
        sm_apps_put_rollout(edit->apps, edit->name, &edit->rollout);
    } else {
        (void)omap_delete(&edit->apps->rows, sm_app_key(&key, APP_ROW_ROLLOUT, edit->name));
    }
    if (edit->wakes_readers) {
        edit->status.modify_index = edit->apps->index;
        sm_apps_put_status(edit->apps, edit->name, &edit->status);
    }
    sm_apps_order_unsettled(edit->apps, edit->name);
}

/* Only for the stable and the pending version, which are never erased. */
static struct sm_app_version version_of(const struct edit *edit, uint64_t number)
{
    struct sm_app_version version;
    const bool exists = sm_app_version_get(APPS_ROOT(edit->apps), edit->name, number, &version);

    RK_ASSERT(exists);
    return version;
}

static void standing_set(const struct edit *edit, uint64_t number, enum sm_app_standing standing)
{
    struct sm_app_version version = version_of(edit, number);

    version.standing = standing;
    sm_apps_put_version(edit->apps, edit->name, &version);
}

/* -- the life of a rollout -- */

static void state_set(struct edit *edit, enum sm_rollout_state state, enum sm_rollout_reason reason)
{
    edit->rollout.state = state;
    edit->rollout.reason = reason;
}

static void step_begin(struct edit *edit, uint32_t step)
{
    edit->rollout.step = step;
    edit->rollout.step_ms = edit->apps->time_ms;
    edit->rollout.filled_ms = 0;
    if (edit->rollout.steps.items[step].unit == SM_APP_PAUSE) {
        state_set(edit, SM_ROLLOUT_PAUSED, SM_ROLLOUT_PAUSE_STEP);
    } else {
        state_set(edit, SM_ROLLOUT_RUNNING, SM_ROLLOUT_NO_REASON);
    }
}

static struct sm_rollout rollout_of(const struct sm_app_version *version)
{
    return (struct sm_rollout){
        .number = version->number, .id = version->id, .cause_index = version->cause_index};
}

static void start(struct edit *edit, const struct sm_app_version *candidate)
{
    const uint64_t first_number =
        sm_rollout_is_active(&edit->rollout) ? edit->rollout.first_number : candidate->number;

    edit->rollout = rollout_of(candidate);
    edit->rollout.first_number = first_number;
    edit->rollout.steps = edit->app.definition.policy.steps;
    edit->status.pending_number = candidate->number;
    step_begin(edit, 0);
}

static void end(struct edit *edit, enum sm_rollout_state state, enum sm_rollout_reason reason)
{
    sm_rollout_count(APPS_ROOT(edit->apps), edit->name, &edit->rollout);
    state_set(edit, state, reason);
    edit->rollout.step_ms = edit->apps->time_ms;
    edit->wakes_readers = true;
}

/* Makes the version stable that the keys hold. */
static void stable_set(struct edit *edit, uint64_t number)
{
    edit->status.served_number = number;
    edit->status.pending_number = 0;
    edit->status.stable_index = edit->status.good_index;
    edit->wakes_readers = true;
}

static void promote(struct edit *edit, enum sm_rollout_reason reason)
{
    standing_set(edit, edit->rollout.number, SM_APP_PROMOTED);
    stable_set(edit, edit->rollout.number);
    end(edit, SM_ROLLOUT_SUCCEEDED, reason);
}

static void step_pass(struct edit *edit)
{
    if (edit->rollout.step + 1 < edit->rollout.steps.count) {
        step_begin(edit, edit->rollout.step + 1);
    } else {
        promote(edit, SM_ROLLOUT_NO_REASON);
    }
}

static void version_add(struct edit *edit, struct sm_app_version version)
{
    const bool is_candidate =
        sm_app_has_policy(&edit->app.definition) && edit->status.served_number > 0;
    struct app_key key;

    version.number = ++edit->status.last_number;
    version.index = edit->apps->index;
    version.standing = is_candidate ? SM_APP_UNPROMOTED : SM_APP_PROMOTED;
    omap_put(&edit->apps->rows,
             &(struct omap_entry){
                 .key = sm_app_key_of_version(&key, edit->name, version.number, APP_PART_DOCUMENT),
                 .value = version.document,
                 .create_index = version.index,
                 .modify_index = version.index});
    sm_apps_put_version(edit->apps, edit->name, &version);
    edit->wakes_readers = true;
    if (is_candidate) {
        start(edit, &version);
    } else {
        stable_set(edit, version.number);
        edit->rollout = (struct sm_rollout){.state = SM_ROLLOUT_NONE};
    }
}

/* -- merges and definitions -- */

void sm_apps_follow_merge(struct sm_apps *apps, const struct sm_app_merged *merged)
{
    struct edit edit;

    if (merged->change < SM_APP_NEW_VERSION || !edit_begin(&edit, apps, merged->name)) {
        return;
    }
    if (merged->change == SM_APP_NEW_VERSION) {
        version_add(&edit, merged->version);
    } else {
        stable_set(&edit, edit.status.served_number);
        if (sm_rollout_is_active(&edit.rollout)) {
            end(&edit, SM_ROLLOUT_CANCELLED, SM_ROLLOUT_REVERTED);
        }
    }
    edit_end(&edit);
}

void sm_apps_follow_definition(struct sm_apps *apps, struct rk_bytes name, bool has_new_service)
{
    struct edit edit;
    const bool exists = edit_begin(&edit, apps, name);

    RK_ASSERT(exists);
    if (!sm_app_has_policy(&edit.app.definition)) {
        if (sm_rollout_is_active(&edit.rollout)) {
            edit.status.pending_number = 0; /* the next merge makes the content stable */
            edit.status.good_index = 0;
            end(&edit, SM_ROLLOUT_CANCELLED, SM_ROLLOUT_POLICY_REMOVED);
        }
        sm_apps_unassign_all(apps, name);
    } else if (has_new_service && sm_rollout_is_active(&edit.rollout)) {
        const struct sm_app_version candidate = version_of(&edit, edit.rollout.number);
        start(&edit, &candidate);
    }
    edit_end(&edit);
}

/* -- plans -- */

static void move_apply(struct edit *edit, const struct sm_move *move, raft_index seen_index)
{
    struct sm_apps *apps = edit->apps;
    struct sm_app_report report;

    if (!sm_app_report_get(APPS_ROOT(apps), move->node, move->service_id, &report) ||
        !rk_bytes_equal(report.app, edit->name)) {
        return;
    }
    const struct sm_app_assignment old = sm_app_assignment_get(APPS_ROOT(apps), &report);
    if (old.modify_index > seen_index ||
        sm_apps_checks(apps, &report).own_health != move->own_health) {
        return;
    }
    if (move->kind == SM_MOVE_FAIL) {
        if (sm_rollout_has_chosen(&edit->rollout, &old) && old.progress != SM_APP_FAILED) {
            sm_apps_set_progress(apps, &report, SM_APP_FAILED, move->reason);
            sm_rollout_add_failure(&edit->rollout, &report, move->reason);
        }
    } else if (move->kind == SM_MOVE_TO_STABLE || sm_rollout_is_active(&edit->rollout)) {
        const struct sm_app_assignment assignment = {.number = move->kind == SM_MOVE_TO_STABLE
                                                                   ? edit->status.served_number
                                                                   : edit->rollout.number,
                                                     .progress = SM_APP_SWITCHING,
                                                     .health_before = move->health_before,
                                                     .since_ms = apps->time_ms};
        sm_apps_assign(apps, &report, &assignment);
    }
}

static void verdict_apply(struct edit *edit, const struct sm_plan *plan, bool is_current)
{
    struct sm_rollout *rollout = &edit->rollout;

    if (plan->verdict == SM_PLAN_BLAME && rollout->failures_count > plan->tolerated_count) {
        end(edit, SM_ROLLOUT_FAILED, rollout->failure.reason);
    }
    if (!sm_rollout_is_active(rollout) || rollout->reason == SM_ROLLOUT_PAUSE_STEP) {
        return;
    }
    if (plan->is_filled && rollout->filled_ms == 0) {
        rollout->filled_ms = edit->apps->time_ms;
    }
    if (plan->verdict == SM_PLAN_RUN) {
        state_set(edit, SM_ROLLOUT_RUNNING, SM_ROLLOUT_NO_REASON);
    } else if (plan->verdict == SM_PLAN_WAIT) {
        state_set(edit, SM_ROLLOUT_WAITING, SM_ROLLOUT_NO_INSTANCES);
        rollout->filled_ms = 0;
    } else if (plan->verdict == SM_PLAN_SUSPEND) {
        state_set(edit, SM_ROLLOUT_PAUSED, SM_ROLLOUT_HEALTH_UNKNOWN);
    } else if (plan->verdict == SM_PLAN_PASS && is_current) {
        step_pass(edit);
    } else if (plan->verdict == SM_PLAN_GIVE_UP && is_current) {
        end(edit, SM_ROLLOUT_FAILED, SM_ROLLOUT_NONE_HEALTHY);
    }
}

void sm_apps_plan(struct sm_apps *apps, const struct sm_plan *plan)
{
    struct sm_move move;
    struct edit edit;

    if (!edit_begin(&edit, apps, plan->name) || !sm_app_has_policy(&edit.app.definition) ||
        edit.status.served_number == 0 || edit.rollout.modify_index > plan->seen_index) {
        return;
    }
    const bool is_current =
        edit.rollout.ready_count == plan->ready_count &&
        sm_app_assignments_total(apps->rows.root, plan->name).index_max <= plan->seen_index;
    for (struct rk_bytes rest = plan->moves; sm_move_next(&rest, &move);) {
        move_apply(&edit, &move, plan->seen_index);
    }
    if (sm_rollout_is_active(&edit.rollout)) {
        verdict_apply(&edit, plan, is_current);
    }
    edit_end(&edit);
}

/* -- operators. These functions return NULL, or why they have changed nothing. -- */

static const char *retry(struct edit *edit, const struct rk_uuid *id)
{
    struct sm_app_version version;

    if (!sm_rollout_holds_back(&edit->rollout, &edit->app)) {
        return "nothing is held back, so there is nothing to retry";
    }
    if (sm_app_version_find(APPS_ROOT(edit->apps), edit->name, id, &version)) {
        return "this retry has already been applied";
    }
    version = version_of(edit, edit->status.pending_number);
    version.id = *id;
    version_add(edit, version);
    return NULL;
}

static const char *roll_back(struct edit *edit, uint64_t number)
{
    struct app_status *status = &edit->status;
    const bool is_active = sm_rollout_is_active(&edit->rollout);
    struct sm_app_version target;

    if (!sm_app_version_get(APPS_ROOT(edit->apps), edit->name,
                            number > 0 ? number
                                       : sm_app_previous_number(APPS_ROOT(edit->apps), &edit->app),
                            &target)) {
        return number > 0 ? "the app has no such version" : "the app has no earlier stable version";
    }
    if (target.standing == SM_APP_UNPROMOTED) {
        return "that version has never been stable";
    }
    if (target.number == status->served_number && !is_active) {
        return "that version is already the stable one";
    }
    const struct sm_app_version stable = version_of(edit, status->served_number);
    const struct sm_app_version current =
        status->pending_number > 0 ? version_of(edit, status->pending_number) : stable;
    standing_set(edit, stable.number, SM_APP_WITHDRAWN);
    standing_set(edit, target.number, SM_APP_PROMOTED);
    status->stable_index =
        target.number == stable.number ? status->stable_index : target.cause_index;
    status->served_number = target.number;
    status->pending_number = rk_bytes_equal(current.document, target.document) ? 0 : current.number;
    if (status->pending_number == 0 && target.number != current.number) {
        status->good_index = 0; /* the target's sources may hold older values than the keys */
    }
    if (!is_active) {
        edit->rollout = rollout_of(&stable);
    }
    end(edit, SM_ROLLOUT_ROLLED_BACK, SM_ROLLOUT_REQUESTED);
    return NULL;
}

static const char *act(struct edit *edit, const struct sm_command_app_control *control)
{
    if (control->action == SM_APP_ROLLBACK) {
        return control->has_expected &&
                       !sm_app_version_has_id(APPS_ROOT(edit->apps), edit->name,
                                              edit->status.served_number, &control->expected)
                   ? "the stable version is not the expected one"
                   : roll_back(edit, control->number);
    }
    if (control->has_expected && !rk_uuid_equal(&control->expected, &edit->rollout.id)) {
        return "the version of the rollout is not the expected one";
    }
    if (control->action == SM_APP_RETRY) {
        return retry(edit, &control->new_id);
    }
    if (!sm_rollout_is_active(&edit->rollout)) {
        return "no rollout is in progress";
    }
    if (control->action == SM_APP_ABORT) {
        end(edit, SM_ROLLOUT_ABORTED, SM_ROLLOUT_REQUESTED);
    } else if (control->action == SM_APP_PROMOTE_ALL) {
        promote(edit, SM_ROLLOUT_REQUESTED);
    } else if (edit->rollout.reason == SM_ROLLOUT_PAUSE_STEP) {
        step_pass(edit);
    } else {
        return "the rollout is not at a pause step; promote with --all (?all) to skip the "
               "remaining steps";
    }
    return NULL;
}

void sm_apps_control(struct sm_apps *apps, const struct sm_command_app_control *control,
                     struct sm_result *ret)
{
    struct edit edit;

    if (!edit_begin(&edit, apps, control->name)) {
        ret->reason = SM_KEY_MISSING;
        return;
    }
    const char *conflict = act(&edit, control);
    if (conflict != NULL) {
        ret->reason = SM_STALE_INDEX;
        rk_buf_append_text(&ret->body, conflict);
        return;
    }
    edit_end(&edit);
    if (control->action == SM_APP_RETRY) {
        sm_apps_evict(apps, control->name, SM_APP_VERSIONS_MAX);
    }
    ret->modify_index = apps->index;
}
