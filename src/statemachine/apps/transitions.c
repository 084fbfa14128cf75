/* transitions.c -- starts, advances and ends rollouts. */
#include "base/assert.h"
#include "statemachine/apps/edit.h"
#include "statemachine/apps/freeze.h"

void sm_apps_put_rollout(struct sm_apps *apps, struct rk_bytes name,
                         const struct sm_rollout *rollout)
{
    struct app_key key;

    sm_rollout_write(&apps->value, rollout);
    if (apps->has_guarantees) {
        sm_rollout_tail_write(&apps->value, rollout);
    }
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

bool sm_edit_begin(struct sm_edit *edit, struct sm_apps *apps, struct rk_bytes name)
{
    edit->apps = apps;
    edit->name = name;
    edit->status = sm_app_status_get(apps->rows.root, name);
    edit->rollout = sm_rollout_get(APPS_ROOT(apps), name);
    edit->wakes_readers = false;
    edit->has_verdict = false;
    return sm_app_get(APPS_ROOT(apps), name, &edit->app);
}

void sm_edit_store(struct sm_edit *edit)
{
    struct app_key key;

    if (edit->apps->on_rollout_stored != NULL) {
        const struct sm_rollout before = sm_rollout_get(APPS_ROOT(edit->apps), edit->name);
        edit->apps->on_rollout_stored(edit->apps->registry->owner, edit->name, &before,
                                      &edit->rollout);
    }
    if (edit->rollout.state != SM_ROLLOUT_NONE || sm_app_has_policy(&edit->app.definition)) {
        sm_apps_put_rollout(edit->apps, edit->name, &edit->rollout);
    } else {
        (void)omap_delete(&edit->apps->rows, sm_app_key(&key, APP_ROW_ROLLOUT, edit->name));
    }
    sm_edit_review_hold(edit);
    if (edit->wakes_readers) {
        edit->status.modify_index = edit->apps->index;
        sm_apps_put_status(edit->apps, edit->name, &edit->status);
    }
    sm_apps_order_unsettled(edit->apps, edit->name);
}

struct sm_app_version sm_edit_version(const struct sm_edit *edit, uint64_t number)
{
    struct sm_app_version version;
    const bool exists = sm_app_version_get(APPS_ROOT(edit->apps), edit->name, number, &version);

    RK_ASSERT(exists);
    return version;
}

void sm_edit_set_standing(const struct sm_edit *edit, uint64_t number,
                          enum sm_app_standing standing)
{
    struct sm_app_version version = sm_edit_version(edit, number);

    version.standing = standing;
    sm_apps_put_version(edit->apps, edit->name, &version);
}

/* -- the life of a rollout -- */

void sm_edit_set_state(struct sm_edit *edit, enum sm_rollout_state state,
                       enum sm_rollout_reason reason)
{
    edit->rollout.state = state;
    edit->rollout.reason = reason;
    if (state == SM_ROLLOUT_WAITING || state == SM_ROLLOUT_PAUSED) {
        edit->rollout.defers_changes = false; /* no verdict is near */
    }
}

static void step_begin(struct sm_edit *edit, uint32_t step)
{
    edit->rollout.step = step;
    edit->rollout.step_ms = edit->apps->time_ms;
    edit->rollout.filled_ms = 0;
    if (edit->rollout.steps.items[step].unit == SM_APP_PAUSE) {
        sm_edit_set_state(edit, SM_ROLLOUT_PAUSED, SM_ROLLOUT_PAUSE_STEP);
    } else {
        sm_edit_set_state(edit, SM_ROLLOUT_RUNNING, SM_ROLLOUT_NO_REASON);
    }
}

void sm_edit_renew_rollout(struct sm_edit *edit, const struct sm_app_version *version)
{
    edit->rollout = (struct sm_rollout){.number = version->number,
                                        .id = version->id,
                                        .cause_index = version->cause_index,
                                        .pace = edit->rollout.pace};
}

/* Changes may replace each other for as long as one first step can take. The next candidate then gets its verdict. If it
 * fails, so does the candidate with the changes that it has deferred. */
static void first_step_inherit(struct sm_edit *edit, const struct sm_rollout *old)
{
    const struct sm_app_policy *policy = &edit->app.definition.policy;
    const uint64_t now_ms = edit->apps->time_ms;
    const bool is_replaced = old->state == SM_ROLLOUT_RUNNING && old->began_ms > 0;
    const bool was_deferred = old->state == SM_ROLLOUT_FAILED && old->defers_changes &&
                              now_ms < old->step_ms + policy->ready_timeout_ms;

    edit->rollout.began_ms = is_replaced || was_deferred ? old->began_ms : now_ms;
    edit->rollout.defers_changes =
        now_ms >= edit->rollout.began_ms + sm_rollout_round_ms(&edit->rollout, policy);
}

/* Harm that the previous candidate has caused must not count as the normal state of the app, because the new one may have the
 * same settings. A hotfix or a withdrawal hands the baseline on to the next candidate, unless the app has had time to recover. */
void sm_edit_inherit_baseline(struct sm_edit *edit, const struct sm_rollout *old)
{
    const bool is_hotfix = old->state == SM_ROLLOUT_SUCCEEDED && old->steps.count == 0;
    const bool has_left_harm =
        old->state != SM_ROLLOUT_SUCCEEDED && old->harm.phase > SM_HARM_WATCHING;
    const bool is_recovering =
        (is_hotfix || has_left_harm) &&
        edit->apps->time_ms < old->step_ms + edit->app.definition.policy.ready_timeout_ms;

    if ((sm_rollout_is_active(old) || is_recovering) && old->harm.phase != SM_HARM_NONE &&
        old->harm.phase != SM_HARM_OUTLASTED) {
        edit->rollout.harm =
            (struct sm_harm){.phase = SM_HARM_WATCHING,
                             .since_ms = edit->apps->time_ms,
                             .fleet_count = old->harm.fleet_count,
                             .legacy.excused_count = old->harm.legacy.excused_count,
                             .excuses_traffic = old->harm.excuses_traffic};
    }
}

static void start(struct sm_edit *edit, const struct sm_app_version *candidate)
{
    const struct sm_rollout old = edit->rollout;

    sm_edit_renew_rollout(edit, candidate);
    edit->rollout.first_number = sm_rollout_is_active(&old) ? old.first_number : candidate->number;
    edit->rollout.steps = edit->app.definition.policy.steps;
    first_step_inherit(edit, &old);
    sm_edit_inherit_baseline(edit, &old);
    edit->status.unpromoted_number = candidate->number;
    step_begin(edit, 0);
}

void sm_edit_end_rollout(struct sm_edit *edit, enum sm_rollout_state state,
                         enum sm_rollout_reason reason)
{
    sm_rollout_count(APPS_ROOT(edit->apps), edit->name, &edit->rollout);
    sm_edit_set_state(edit, state, reason);
    edit->has_verdict = state != SM_ROLLOUT_CANCELLED;
    edit->rollout.step_ms = edit->apps->time_ms;
    edit->wakes_readers = true;
}

/* Makes the version stable that the keys hold. */
static void stable_set(struct sm_edit *edit, uint64_t number)
{
    edit->status.stable_number = number;
    edit->status.unpromoted_number = 0;
    edit->status.stable_index = edit->status.good_index;
    edit->wakes_readers = true;
}

void sm_edit_promote(struct sm_edit *edit, enum sm_rollout_reason reason)
{
    sm_edit_set_standing(edit, edit->rollout.number, SM_APP_PROMOTED);
    stable_set(edit, edit->rollout.number);
    edit->rollout.pace.former_number = 0;
    edit->rollout.pace.is_hurried = false;
    sm_edit_end_rollout(edit, SM_ROLLOUT_SUCCEEDED, reason);
}

void sm_edit_pass_step(struct sm_edit *edit)
{
    if (edit->rollout.reason != SM_ROLLOUT_PAUSE_STEP) {
        edit->rollout.pace.proven_number = edit->rollout.number;
        edit->rollout.began_ms = 0;
        edit->rollout.defers_changes = false;
    }
    if (edit->rollout.step + 1 < edit->rollout.steps.count) {
        step_begin(edit, edit->rollout.step + 1);
    } else {
        sm_edit_promote(edit, SM_ROLLOUT_NO_REASON);
    }
}

void sm_edit_put_version(struct sm_edit *edit, struct sm_app_version *version)
{
    struct app_key key;

    version->number = ++edit->status.last_number;
    version->index = edit->apps->index;
    omap_put(&edit->apps->rows,
             &(struct omap_entry){
                 .key = sm_app_key_of_version(&key, edit->name, version->number, APP_PART_DOCUMENT),
                 .value = version->document,
                 .create_index = version->index,
                 .modify_index = version->index});
    sm_apps_put_version(edit->apps, edit->name, version);
    edit->wakes_readers = true;
}

void sm_edit_add_version(struct sm_edit *edit, struct sm_app_version version)
{
    const bool is_candidate =
        sm_app_has_policy(&edit->app.definition) && edit->status.stable_number > 0;

    version.standing = is_candidate ? SM_APP_UNPROMOTED : SM_APP_PROMOTED;
    sm_edit_put_version(edit, &version);
    if (is_candidate) {
        start(edit, &version);
        return;
    }
    stable_set(edit, version.number);
    if (!edit->app.hold.has_held) { /* otherwise the last rollout still explains the hold */
        edit->rollout = (struct sm_rollout){.state = SM_ROLLOUT_NONE};
    }
}

/* -- merges and definitions -- */

void sm_apps_follow_merge(struct sm_apps *apps, const struct sm_app_merged *merged)
{
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), merged->name);
    struct sm_edit edit;
    /* The rollout may have stopped deferring since the merge. Storing it otherwise would void the plan in flight. */
    const bool is_overdue = merged->hold.is_deferred && !sm_rollout_defers_changes(&rollout) &&
                            !sm_freeze_of(APPS_ROOT(apps), merged->name, NULL);

    if ((merged->change < SM_APP_NEW_VERSION && !is_overdue) ||
        !sm_edit_begin(&edit, apps, merged->name)) {
        return;
    }
    if (merged->change == SM_APP_NEW_VERSION) {
        sm_edit_add_version(&edit, merged->version);
    } else if (merged->change == SM_APP_BACK_TO_STABLE) {
        stable_set(&edit, edit.status.stable_number);
        if (sm_rollout_is_active(&edit.rollout)) {
            sm_edit_end_rollout(&edit, SM_ROLLOUT_CANCELLED, SM_ROLLOUT_REVERTED);
        }
    }
    sm_edit_store(&edit);
}

void sm_apps_follow_definition(struct sm_apps *apps, struct rk_bytes name, bool has_new_service)
{
    struct sm_edit edit;
    const bool exists = sm_edit_begin(&edit, apps, name);

    RK_ASSERT(exists);
    if (!sm_app_has_policy(&edit.app.definition)) {
        if (sm_rollout_is_active(&edit.rollout)) {
            edit.status.unpromoted_number = 0; /* the next merge makes the content stable */
            edit.status.good_index = 0;
            sm_edit_end_rollout(&edit, SM_ROLLOUT_CANCELLED, SM_ROLLOUT_POLICY_REMOVED);
        }
        edit.rollout.pace = (struct sm_pace){.is_stalled = false};
        sm_apps_dismiss_job(apps, name); /* only its assignment tells it from a server */
        sm_apps_unassign_all(apps, name);
    } else if (has_new_service && sm_rollout_is_active(&edit.rollout)) {
        const struct sm_app_version candidate = sm_edit_version(&edit, edit.rollout.number);
        start(&edit, &candidate);
    }
    sm_edit_store(&edit);
}
