/* departures.c -- keeps the slots and the failures of instances that leave the catalog, and may return.
 *
 * A supervisor stops a hanging program in the same orderly way as a healthy one. Only repeated stops show that the
 * candidate is the cause. */
#include "base/equal.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

/* Two stops before readiness fail the first step, or three before the end of its bake. */
enum { EARLY_STOP_WEIGHT = 3, LATE_STOP_WEIGHT = 2, FAILING_WEIGHT = 6 };

static bool counts_stops(const struct sm_apps *apps, const struct sm_rollout *rollout)
{
    return apps->has_guarantees && sm_rollout_is_active(rollout) &&
           sm_rollout_is_in_first_step(rollout) && rollout->reason != SM_ROLLOUT_PAUSE_STEP;
}

/* An instance without the candidate has left, as in a deployment. Each write of the rollout discards the leader's plan,
 * so an excuse is renewed only when half of it has passed. */
static void stops_excuse(struct sm_apps *apps, struct rk_bytes name, struct sm_rollout *rollout)
{
    struct sm_app app;

    /* The removal of a dead instance is no sign of a deployment. */
    if ((apps->is_removing_failed && apps->has_evidence) || !counts_stops(apps, rollout) ||
        !sm_app_get(APPS_ROOT(apps), name, &app)) {
        return;
    }
    const uint64_t timeout_ms = app.definition.policy.ready_timeout_ms;
    if (rollout->stops.excused_until_ms < apps->time_ms + timeout_ms / 2) {
        rollout->stops = (struct sm_stops){.excused_until_ms = apps->time_ms + timeout_ms};
        sm_apps_put_rollout(apps, name, rollout);
    }
}

/* Records the orderly stop of a chosen instance that ran the candidate, and returns whether it is one too many. A stop that an
 * earlier version may have caused never is, but it still counts, or constant changes would postpone the verdict. */
static bool stop_add(const struct sm_apps *apps, struct sm_rollout *rollout,
                     struct sm_app_assignment *assignment)
{
    const bool is_early = assignment->progress == SM_APP_SWITCHING;
    const bool is_repeated = is_early && assignment->has_stopped;
    const bool is_due = is_early && assignment->is_stop_due && !is_repeated;
    struct sm_stops *stops = &rollout->stops;

    assignment->has_stopped = is_early;
    /* Instances that are stopped together, as in a scale-in, count once. */
    if (counts_stops(apps, rollout) && apps->time_ms >= stops->excused_until_ms &&
        assignment->since_ms >= stops->last_ms) {
        stops->weight =
            (uint8_t)(stops->weight + (is_early ? EARLY_STOP_WEIGHT : LATE_STOP_WEIGHT));
        stops->weight = is_due ? EARLY_STOP_WEIGHT : stops->weight;
        stops->last_ms = apps->time_ms;
    }
    return is_repeated || stops->weight >= FAILING_WEIGHT;
}

/* An instance that has never been healthy may have used up its liveness probe's time before it was chosen. Its first report
 * shows that, unless its program deregistered it before it was chosen, so no such stop counts early in a step. */
static bool was_stop_due(const struct sm_apps *apps, const struct sm_app_report *report,
                         const struct sm_rollout *rollout, uint64_t chosen_ms)
{
    struct sm_app app;

    return report->joined_ms != 0 && sm_app_get(APPS_ROOT(apps), report->app, &app) &&
           (2 * chosen_ms > report->joined_ms + apps->time_ms ||
            apps->time_ms < rollout->step_ms + app.definition.policy.ready_timeout_ms);
}

/* Returns whether the instance has failed. A failure outlives its instance, so that no other one takes its place. */
static bool chosen_leave(struct sm_apps *apps, const struct sm_app_report *report,
                         struct sm_rollout *rollout, struct sm_app_assignment *assignment)
{
    enum sm_rollout_reason reason = assignment->reason;
    bool has_failed = true;

    if (assignment->progress < SM_APP_LAPSED && apps->is_removing_failed) {
        reason = SM_ROLLOUT_SILENT;
    } else if (assignment->progress < SM_APP_LAPSED) {
        /* A program that deregisters itself does so while it stops with the previous version. */
        if (!apps->has_guarantees || !rk_uuid_equal(&report->applied, &rollout->id)) {
            return false;
        }
        if (assignment->slot == 0 && was_stop_due(apps, report, rollout, assignment->since_ms)) {
            return false;
        }
        reason = SM_ROLLOUT_STOPPED;
        has_failed = stop_add(apps, rollout, assignment);
    }
    rollout->lost_count += has_failed;
    if (has_failed && assignment->progress != SM_APP_FAILED) {
        sm_rollout_add_failure(rollout, report, reason);
    }
    if (has_failed || counts_stops(apps, rollout)) {
        sm_apps_put_rollout(apps, report->app, rollout);
    }
    return has_failed;
}

/* A newcomer leaves without ever having been healthy. The holder before it was thus not scaled in, but replaced without
 * success, and its slot must not be freed while the next replacement is not yet listed. */
static void replacement_fail(struct sm_apps *apps, const struct sm_app_report *report)
{
    struct sm_app_vacancy vacancy = {.left_ms = 0};

    while (sm_app_vacancy_next(APPS_ROOT(apps), report->app, &vacancy)) {
        if (vacancy.left_ms > 0 && vacancy.left_ms <= report->joined_ms &&
            vacancy.assignment.slot != 0) {
            vacancy.left_ms = 0;
            sm_apps_put_vacancy(apps, report->app, &vacancy);
            return;
        }
    }
}

/* An instance that registered after it was assigned a version may leave again for that switch, if its program deregisters itself. */
static bool may_be_switching(const struct sm_apps *apps, const struct sm_app_report *report,
                             const struct sm_app_assignment *assignment)
{
    struct sm_app app;

    return assignment->progress != SM_APP_UNASSIGNED && report->joined_ms >= assignment->since_ms &&
           sm_app_get(APPS_ROOT(apps), report->app, &app) &&
           apps->time_ms < assignment->since_ms + app.definition.policy.ready_timeout_ms;
}

/* An instance leaves without ever having been healthy. */
static void start_fail(struct sm_apps *apps, const struct sm_app_report *report,
                       const struct sm_app_assignment *assignment, struct sm_rollout *rollout)
{
    if (rollout->pace.former_number != 0 && assignment->progress == SM_APP_UNASSIGNED) {
        replacement_fail(apps, report);
    }
    if (sm_rollout_is_active(rollout) && rollout->harm.phase == SM_HARM_SUSPECTED &&
        !rollout->harm.legacy.has_failed_start && !may_be_switching(apps, report, assignment)) {
        rollout->harm.legacy.has_failed_start = true;
        sm_apps_put_rollout(apps, report->app, rollout);
    }
}

static void depart(struct sm_apps *apps, const struct sm_app_report *report, bool is_displaced)
{
    struct sm_app_assignment assignment = sm_app_assignment_get(APPS_ROOT(apps), report);
    struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), report->app);
    const bool is_chosen = sm_rollout_has_chosen(&rollout, &assignment);
    /* Its program may have deregistered it on the way to the candidate. It keeps its place even without a slot. */
    const bool is_restarting = is_chosen && assignment.progress == SM_APP_SWITCHING &&
                               !apps->is_removing_failed &&
                               !rk_uuid_equal(&report->applied, &rollout.id);
    bool has_failed = assignment.progress >= SM_APP_LAPSED;

    if (is_chosen && sm_app_was_healthy(&assignment) && (has_failed || !is_displaced)) {
        has_failed = chosen_leave(apps, report, &rollout, &assignment);
    } else if (!is_chosen && !sm_app_slot_is_open(&rollout, &assignment)) {
        stops_excuse(apps, report->app, &rollout);
    }
    if (report->joined_ms != 0) {
        start_fail(apps, report, &assignment, &rollout);
    }
    /* A canary keeps its slot even if it was ready, because the candidate may be why it is stopped. */
    if (assignment.progress != SM_APP_READY ||
        (is_chosen && sm_rollout_is_in_first_step(&rollout))) {
        assignment.progress = has_failed ? SM_APP_FAILED : SM_APP_SWITCHING;
    }
    if (apps->has_guarantees && (sm_app_slot_is_open(&rollout, &assignment) || is_restarting)) {
        const struct sm_app_vacancy vacancy = {
            .node = report->node,
            .service_id = report->service_id,
            .left_ms = apps->is_removing_failed ? 0 : apps->time_ms,
            .joined_ms = is_restarting && assignment.slot == 0 ? report->joined_ms : 0,
            .assignment = assignment};
        sm_apps_put_vacancy(apps, report->app, &vacancy);
        sm_apps_order_unsettled(apps, report->app);
    }
}

void sm_apps_follow_departure(struct sm_apps *apps, const struct sm_app_report *report)
{
    depart(apps, report, false);
}

void sm_apps_displace(struct sm_apps *apps, const struct sm_app_report *newcomer)
{
    struct sm_app_report old;

    if (sm_app_report_get(APPS_ROOT(apps), newcomer->node, newcomer->service_id, &old) &&
        !rk_bytes_equal(old.app, newcomer->app)) {
        depart(apps, &old, true);
        sm_apps_unassign(apps, &old);
    }
}

static bool vacancy_find(const struct sm_apps *apps, const struct sm_app_report *report,
                         struct sm_app_vacancy *ret)
{
    struct omap_entry row;
    struct app_key key;

    return sm_app_row_find(apps->rows.root, sm_app_key_of_report(&key, APP_ROW_VACANCY, report),
                           &row) &&
           sm_app_vacancy_read(&row, ret);
}

uint64_t sm_apps_joined_ms(const struct sm_apps *apps, const struct sm_app_report *report)
{
    struct sm_app_vacancy vacancy;

    if (!apps->has_guarantees || sm_apps_checks(apps, report).own_health != SM_APP_CRITICAL) {
        return 0;
    }
    return vacancy_find(apps, report, &vacancy) && vacancy.joined_ms != 0 ? vacancy.joined_ms
                                                                          : apps->time_ms;
}

void sm_apps_follow_arrival(struct sm_apps *apps, const struct sm_app_report *report)
{
    struct sm_app_vacancy vacancy;
    struct app_key key;

    /* Only a restore leaves a lapsed vacancy. Its instance frees it like any replacement, by becoming healthy. */
    if (!vacancy_find(apps, report, &vacancy) || vacancy.assignment.progress == SM_APP_LAPSED) {
        return;
    }
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), report->app);
    const uint64_t stable_number = sm_app_status_get(apps->rows.root, report->app).stable_number;
    struct sm_app_assignment *assignment = &vacancy.assignment;

    (void)omap_delete(&apps->rows, sm_app_key_of_report(&key, APP_ROW_VACANCY, report));
    if (assignment->since_ms <= rollout.pace.written_off_ms) {
        return;
    }
    if (sm_rollout_has_chosen(&rollout, assignment) && assignment->progress != SM_APP_FAILED) {
        assignment->since_ms = apps->time_ms;
    } else if (assignment->number != stable_number) {
        *assignment =
            (struct sm_app_assignment){.number = stable_number,
                                       .health_before = SM_APP_CRITICAL,
                                       .slot = assignment->slot,
                                       .was_chosen = sm_rollout_has_chosen(&rollout, assignment),
                                       .since_ms = apps->time_ms};
    }
    assignment->progress = SM_APP_SWITCHING;
    assignment->reason = SM_ROLLOUT_NO_REASON;
    sm_apps_assign(apps, report, assignment);
    /* This wakes the instance's read, and discards a plan that may have counted the slot in neither place. */
    sm_apps_put_rollout(apps, report->app, &rollout);
}
