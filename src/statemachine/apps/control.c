/* control.c -- applies an operator's action. The functions that return a text return NULL, or why they have changed nothing. */
#include "base/min.h"
#include "statemachine/apps/edit.h"
#include "statemachine/apps/sources_format.h"

static const char *retry(struct sm_edit *edit, const struct rk_uuid *id)
{
    struct sm_app_version version;

    if (!edit->app.hold.has_held && !sm_rollout_holds_back(&edit->rollout, &edit->app)) {
        return "nothing is held back, so there is nothing to retry";
    }
    /* No version has the content of the keys. A fault may be due to the hold itself. Only a merge consults the predecessors
     * and the freezes. */
    if (sm_freeze_of(APPS_ROOT(edit->apps), edit->name, NULL) ||
        !sm_app_hold_is_empty(&edit->app.hold) || edit->app.definition.after.size > 0 ||
        (edit->apps->has_guarantees && edit->app.fault != SM_APP_OK)) {
        if (!sm_rollout_is_active(&edit->rollout)) {
            edit->status.unpromoted_number = 0;
            edit->status.good_index = 0;
        }
        sm_edit_request_merge(edit,
                              (struct sm_app_hold){.gate_report = edit->app.hold.gate_report});
        return NULL;
    }
    if (sm_app_version_find(APPS_ROOT(edit->apps), edit->name, id, &version)) {
        return "this retry has already been applied";
    }
    version = sm_edit_version(edit, edit->status.unpromoted_number);
    version.id = *id;
    sm_edit_add_version(edit, version);
    return NULL;
}

/* Makes a version stable again, and holds the content of the keys back. */
static void stable_restore(struct sm_edit *edit, const struct sm_app_version *target)
{
    struct app_status *status = &edit->status;
    const struct sm_app_version stable = sm_edit_version(edit, status->stable_number);
    const struct sm_app_version current =
        status->unpromoted_number > 0 ? sm_edit_version(edit, status->unpromoted_number) : stable;
    sm_edit_set_standing(edit, stable.number, SM_APP_WITHDRAWN);
    sm_edit_set_standing(edit, target->number, SM_APP_PROMOTED);
    status->stable_index =
        target->number == stable.number ? status->stable_index : target->cause_index;
    status->stable_number = target->number;
    status->unpromoted_number = sm_app_versions_are_alike(&current, target) ? 0 : current.number;
    if (status->unpromoted_number == 0 && target->number != current.number) {
        status->good_index = 0; /* the target's sources may hold older values than the keys */
    }
}

/* Puts the new stable version on trial. After several rollbacks in a row, the version before the first one is the last that
 * is known to run. */
static void trial_begin(struct sm_edit *edit, uint64_t withdrawn_number)
{
    struct sm_pace *pace = &edit->rollout.pace;
    const uint64_t former_number = pace->former_number > 0 ? pace->former_number : withdrawn_number;
    const bool is_tried =
        sm_app_has_policy(&edit->app.definition) && former_number != edit->status.stable_number;

    pace->former_number = is_tried ? former_number : 0;
    pace->is_hurried = false;
}

void sm_edit_undo_rollback(struct sm_edit *edit)
{
    const struct sm_app_version former = sm_edit_version(edit, edit->rollout.pace.former_number);

    stable_restore(edit, &former);
    edit->rollout.pace.former_number = 0;
}

/* Replaces *target with a new version that has the command's content. The versions from the target on are withdrawn, so that
 * the next rollback goes further back, as it would from the target itself. */
static void target_replace(struct sm_edit *edit, const struct sm_command_app_control *control,
                           struct sm_app_version *target)
{
    const struct sm_app_cause cause =
        sm_app_cause_read(&(struct rk_reader){.rest = sm_apps_entry_cause(edit->apps)});
    struct sm_app_version skipped = {.number = UINT64_MAX};

    while (sm_app_version_before(APPS_ROOT(edit->apps), edit->name, skipped.number, &skipped) &&
           skipped.number >= target->number) {
        if (skipped.standing == SM_APP_PROMOTED) {
            sm_edit_set_standing(edit, skipped.number, SM_APP_WITHDRAWN);
        }
    }
    sm_app_content_read(&(struct rk_reader){.rest = control->version}, target);
    target->id = control->new_id;
    if (cause.wall_ms > 0) {
        target->wall_ms = cause.wall_ms;
        target->author = cause.author;
    }
    sm_edit_put_version(edit, target);
}

/* Deferred writes are in no version, and may have restored values of the one that a rollback withdraws. That version must become
 * the pending one, even if the keys seem to agree with the target. */
static void outdated_pending_drop(struct sm_edit *edit, const struct sm_app_version *target)
{
    struct app_status *status = &edit->status;

    if (!edit->apps->has_evidence || status->unpromoted_number == 0 ||
        sm_app_hold_is_empty(&edit->app.hold)) {
        return;
    }
    const struct sm_app_version pending = sm_edit_version(edit, status->unpromoted_number);
    if (sm_app_versions_are_alike(&pending, target)) {
        status->unpromoted_number = 0;
        status->good_index = 0; /* it described the pending version */
    }
}

/* Holders that were lost in an earlier attempt at the version keep their slots, but say nothing about this rollback. */
static void lost_holders_excuse(struct sm_edit *edit, uint64_t number)
{
    struct sm_app_vacancy next = {.left_ms = 0};
    bool has_next = sm_app_vacancy_next(APPS_ROOT(edit->apps), edit->name, &next);

    while (has_next) {
        struct sm_app_vacancy vacancy = next;
        has_next = sm_app_vacancy_next(APPS_ROOT(edit->apps), edit->name, &next);
        if (vacancy.assignment.number == number) {
            vacancy.assignment.health_before = SM_APP_CRITICAL;
            sm_apps_put_vacancy(edit->apps, edit->name, &vacancy);
        }
    }
}

static const char *roll_back(struct sm_edit *edit, const struct sm_command_app_control *control)
{
    const uint64_t number = control->number;
    struct app_status *status = &edit->status;
    const bool is_active = sm_rollout_is_active(&edit->rollout);
    struct sm_app_version target;

    if (number == 0 && edit->apps->has_guarantees && sm_app_has_policy(&edit->app.definition) &&
        edit->rollout.state == SM_ROLLOUT_FAILED) {
        return "the latest rollout failed and is already undone; to withdraw the stable version "
               "too, name a version with --to (?version)";
    }
    if (!sm_app_version_get(APPS_ROOT(edit->apps), edit->name,
                            number > 0 ? number
                                       : sm_app_previous_number(APPS_ROOT(edit->apps), &edit->app),
                            &target)) {
        return number > 0 ? "the app has no such version" : "the app has no earlier stable version";
    }
    if (target.standing == SM_APP_UNPROMOTED) {
        return "that version has never been stable";
    }
    if (target.number == status->stable_number && !is_active) {
        return control->is_hurried ? NULL : "that version is already the stable one";
    }
    const struct sm_app_version stable = sm_edit_version(edit, status->stable_number);
    if (control->version.size > 0) {
        target_replace(edit, control, &target);
    }
    if (edit->apps->has_evidence && target.number != stable.number) {
        lost_holders_excuse(edit, target.number);
    }
    outdated_pending_drop(edit, &target);
    stable_restore(edit, &target);
    trial_begin(edit, stable.number);
    if (!is_active) {
        sm_edit_renew_rollout(edit, &stable);
    }
    sm_edit_end_rollout(edit, SM_ROLLOUT_ROLLED_BACK, SM_ROLLOUT_REQUESTED);
    return NULL;
}

/* Frees the slots of the overdue holders if they stall the app, and returns whether they did. */
static bool holders_write_off(struct sm_edit *edit)
{
    const uint64_t now_ms = edit->apps->time_ms;
    struct sm_pace *pace = &edit->rollout.pace;

    if (!pace->is_stalled) {
        return false;
    }
    pace->written_off_ms =
        now_ms - rk_min_u64(now_ms, edit->app.definition.policy.ready_timeout_ms);
    pace->is_stalled = false;
    return true;
}

/* A stall and a pause come first. A request with ?expect is meant for the rollout that it names. */
static bool promotes_past_gate(const struct sm_edit *edit,
                               const struct sm_command_app_control *control)
{
    const struct sm_app_hold *hold = &edit->app.hold;

    return control->action == SM_APP_PROMOTE && !control->has_expected &&
           !edit->rollout.pace.is_stalled && !sm_rollout_awaits_person(&edit->rollout) &&
           (hold->is_waiting || (hold->inherits && !sm_rollout_is_active(&edit->rollout)));
}

/* The same for a change that waits for a freeze. A running rollout comes first. */
static bool promotes_deferred(const struct sm_edit *edit,
                              const struct sm_command_app_control *control)
{
    return control->action == SM_APP_PROMOTE && control->passes_freeze && !control->has_expected &&
           !edit->rollout.pace.is_stalled && !sm_rollout_is_active(&edit->rollout) &&
           edit->app.hold.is_deferred;
}

/* Lets the next merge make a version of the change that waits. */
static const char *postponement_override(struct sm_edit *edit, bool passes_gate)
{
    struct sm_app_hold hold = edit->app.hold;

    if (sm_app_cause(APPS_ROOT(edit->apps), &edit->app).index > edit->app.merged_index) {
        return "the app has just changed; check its status and promote again";
    }
    hold.is_promoted = passes_gate;
    sm_edit_give_pass(edit, edit->status.last_number + 1);
    sm_edit_request_merge(edit, hold);
    return NULL;
}

static const char *idle_conflict(const struct sm_edit *edit)
{
    if (edit->app.hold.is_deferred && sm_freeze_of(APPS_ROOT(edit->apps), edit->name, NULL)) {
        return "no rollout is in progress, because the app is frozen; promote without options to "
               "start it";
    }
    return edit->app.hold.is_waiting ? "no rollout is in progress, because the change waits for a "
                                       "predecessor; promote without options to start it"
                                     : "no rollout is in progress";
}

/* Lets a frozen rollout go on, or the instances switch to the version that it has made stable. Returns whether it did. */
static bool freeze_pass(const struct sm_edit *edit)
{
    const struct sm_root *root = APPS_ROOT(edit->apps);
    const bool is_switching =
        edit->rollout.state == SM_ROLLOUT_SUCCEEDED && sm_app_is_unsettled(root, edit->name);

    if (!sm_app_is_frozen(root, &edit->app) ||
        !(sm_rollout_is_active(&edit->rollout) || is_switching)) {
        return false;
    }
    sm_edit_give_pass(edit, edit->rollout.number);
    return true;
}

/* Whether a change waits, and ?all has neither a rollout to end nor a paced switch to hurry. Success would suggest that the
 * waiting change is stable. */
static bool misses_waiting_change(const struct sm_edit *edit,
                                  const struct sm_command_app_control *control)
{
    return edit->apps->has_evidence && control->action == SM_APP_PROMOTE_ALL &&
           sm_app_hold_postpones(&edit->app.hold) && !sm_rollout_is_active(&edit->rollout) &&
           (edit->rollout.pace.is_hurried ||
            !sm_app_is_unsettled(APPS_ROOT(edit->apps), edit->name));
}

/* After harm, the step gets its second and last try, for which the app's present state counts as normal. The leader counts the
 * fleet anew. Any other inconclusive step passes. */
static void doubt_overrule(struct sm_edit *edit)
{
    struct sm_harm *harm = &edit->rollout.harm;

    if (harm->phase == SM_HARM_OUTLASTED) {
        *harm = (struct sm_harm){.phase = SM_HARM_WATCHING,
                                 .since_ms = edit->apps->time_ms,
                                 .excuses_traffic = harm->excuses_traffic || harm->has_traffic,
                                 .returns_count = harm->returns_count,
                                 .chosen_count = harm->chosen_count};
        sm_edit_set_state(edit, SM_ROLLOUT_RUNNING, SM_ROLLOUT_NO_REASON);
        return;
    }
    if (sm_harm_has_stepped_back(harm)) {
        *harm = (struct sm_harm){.phase = SM_HARM_NONE};
    }
    sm_edit_pass_step(edit);
}

static const char *promote(struct sm_edit *edit, const struct sm_command_app_control *control)
{
    if (!control->passes_freeze && sm_freeze_of(APPS_ROOT(edit->apps), edit->name, NULL)) {
        return "the app has just been frozen; check its status and promote again";
    }
    if (promotes_deferred(edit, control)) {
        return postponement_override(edit, false);
    }
    if (promotes_past_gate(edit, control) &&
        !(sm_rollout_is_active(&edit->rollout) &&
          sm_app_is_frozen(APPS_ROOT(edit->apps), &edit->app))) {
        return postponement_override(edit, true);
    }
    const bool has_written_off = holders_write_off(edit);
    if (has_written_off && control->action == SM_APP_PROMOTE) {
        return NULL; /* a pause and a freeze need their own approval */
    }
    if (control->action == SM_APP_PROMOTE && sm_rollout_has_stepped_back(&edit->rollout) &&
        edit->rollout.reason == SM_ROLLOUT_PAUSE_STEP &&
        edit->rollout.step + 1 == edit->rollout.steps.count) {
        return "the rollout has stepped back because the candidate may be harming the app; wait "
               "until it resumes, or promote with --all (?all) to make the candidate stable";
    }
    if (!has_written_off && misses_waiting_change(edit, control)) {
        return idle_conflict(edit);
    }
    const bool has_passed = freeze_pass(edit);
    if (!sm_rollout_is_active(&edit->rollout)) {
        /* ?now also hurries a promotion that is still being paced. */
        return has_written_off || has_passed ||
                       (control->is_hurried && edit->rollout.state == SM_ROLLOUT_SUCCEEDED)
                   ? NULL
                   : idle_conflict(edit);
    }
    if (control->action == SM_APP_PROMOTE_ALL) {
        sm_edit_promote(edit, SM_ROLLOUT_REQUESTED);
    } else if (edit->rollout.reason == SM_ROLLOUT_INCONCLUSIVE) {
        doubt_overrule(edit);
    } else if (edit->rollout.reason == SM_ROLLOUT_PAUSE_STEP) {
        sm_edit_pass_step(edit);
    } else if (!has_passed) {
        return "the rollout is not at a pause step; promote with --all (?all) to skip the "
               "remaining steps";
    }
    return NULL;
}

/* Makes the version stable, in place of any rollout. The next merge finds the other changes of the keys again. */
static void hotfix_insert(struct sm_edit *edit, const struct sm_command_app_control *control,
                          struct sm_app_version version)
{
    const struct sm_app_version stable = sm_edit_version(edit, edit->status.stable_number);
    struct sm_app_hold hold = edit->app.hold;

    if (sm_app_versions_are_alike(&stable, &version)) {
        version = stable;
    } else {
        sm_edit_put_version(edit, &version);
    }
    edit->status.stable_number = version.number;
    edit->status.unpromoted_number = 0;
    edit->status.good_index = 0;
    if (sm_app_has_policy(&edit->app.definition)) {
        const struct sm_rollout old = edit->rollout;
        sm_edit_renew_rollout(edit, &version);
        sm_edit_inherit_baseline(edit, &old);
        sm_edit_end_rollout(edit, SM_ROLLOUT_SUCCEEDED, SM_ROLLOUT_REQUESTED);
    }
    hold.record = control->held_record;
    hold.has_held = control->has_held;
    sm_edit_request_merge(edit, hold);
}

static const char *hotfix(struct sm_edit *edit, const struct sm_command_app_control *control)
{
    const struct sm_app_cause cause = sm_app_cause(APPS_ROOT(edit->apps), &edit->app);
    struct sm_app_version version = {.standing = SM_APP_PROMOTED,
                                     .id = control->new_id,
                                     .cause_index = cause.index,
                                     .wall_ms = cause.wall_ms,
                                     .author = cause.author};

    if (edit->status.modify_index > control->seen_index || edit->status.stable_number == 0) {
        return "the app has changed during the request; try again";
    }
    if (control->version.size == 0) {
        return NULL;
    }
    sm_app_content_read(&(struct rk_reader){.rest = control->version}, &version);
    const bool is_active = sm_rollout_is_active(&edit->rollout);
    const struct sm_app_version current =
        sm_edit_version(edit, is_active ? edit->rollout.number : edit->status.stable_number);
    if (is_active && sm_app_versions_are_alike(&current, &version)) {
        sm_edit_promote(edit, SM_ROLLOUT_REQUESTED); /* the canaries need not switch again */
    } else {
        hotfix_insert(edit, control, version);
    }
    sm_edit_give_pass(edit, edit->status.stable_number);
    return NULL;
}

static const char *act(struct sm_edit *edit, const struct sm_command_app_control *control)
{
    if (control->action == SM_APP_HOTFIX) {
        return hotfix(edit, control);
    }
    if (control->action == SM_APP_ROLLBACK) {
        return control->has_expected &&
                       !sm_app_version_has_id(APPS_ROOT(edit->apps), edit->name,
                                              edit->status.stable_number, &control->expected)
                   ? "the stable version is not the expected one"
                   : roll_back(edit, control);
    }
    if (control->has_expected && !rk_uuid_equal(&control->expected, &edit->rollout.id)) {
        return "the version of the rollout is not the expected one";
    }
    if (control->action == SM_APP_RETRY) {
        return retry(edit, &control->new_id);
    }
    if (control->action != SM_APP_ABORT) {
        return promote(edit, control);
    }
    if (!sm_rollout_is_active(&edit->rollout)) {
        return idle_conflict(edit);
    }
    sm_edit_end_rollout(edit, SM_ROLLOUT_ABORTED, SM_ROLLOUT_REQUESTED);
    return NULL;
}

void sm_apps_control(struct sm_apps *apps, const struct sm_command_app_control *control,
                     struct sm_result *ret)
{
    struct sm_edit edit;

    if (!sm_edit_begin(&edit, apps, control->name)) {
        ret->reason = SM_KEY_MISSING;
        return;
    }
    const char *conflict = act(&edit, control);
    if (conflict != NULL) {
        ret->reason = SM_STALE_INDEX;
        rk_buf_append_text(&ret->body, conflict);
        return;
    }
    if (control->is_hurried && sm_app_has_policy(&edit.app.definition)) {
        edit.rollout.pace.is_hurried = true;
        edit.rollout.pace.former_number = 0;
    }
    sm_edit_store(&edit);
    if (control->action == SM_APP_RETRY || control->version.size > 0) {
        sm_apps_evict(apps, control->name, SM_APP_VERSIONS_MAX);
    }
    ret->modify_index = apps->index;
}
