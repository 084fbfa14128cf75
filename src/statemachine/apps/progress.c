/* progress.c -- stores assignments, and follows their instances through reports and check results. */
#include "base/assert.h"
#include "base/equal.h"
#include "base/min.h"
#include "registry/check.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

static struct rk_bytes order_key(struct app_key *key, const struct sm_app_report *report,
                                 const struct sm_app_assignment *assignment)
{
    (void)sm_app_key_of_assigned(key, report->app, assignment->number, assignment->progress);
    return sm_app_key_add_instance(key, report->node, report->service_id);
}

void sm_apps_order_assignment(struct sm_apps *apps, const struct sm_app_report *report,
                              const struct sm_app_assignment *assignment)
{
    struct app_key key;

    omap_put(&apps->orders, &(struct omap_entry){.key = order_key(&key, report, assignment)});
}

static void probes_change(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes service_id,
                          void (*change)(struct registry *registry, raft_index index,
                                         struct rk_bytes node, struct rk_bytes id))
{
    const struct registry_root root = registry_view(apps->registry);
    struct rk_bytes ids[REGISTRY_CHECKS_MAX];
    struct registry_item check;
    struct registry_walk walk;
    uint32_t count = 0;

    registry_walk_checks(&walk, &root, node, service_id);
    while (count < REGISTRY_CHECKS_MAX && registry_walk_next(&walk, &check)) {
        if (sm_app_check_is_probed(&check)) {
            ids[count++] = check.id;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        change(apps->registry, apps->index, node, ids[i]);
    }
}

void sm_apps_reset_probes(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes service_id)
{
    probes_change(apps, node, service_id, registry_check_reset);
}

/* Appends the assignment to apps->value, and stores that as the instance's row of this kind. */
static void assignment_put(struct sm_apps *apps, uint8_t row, const struct sm_app_report *report,
                           const struct sm_app_assignment *assignment)
{
    struct app_key key;

    rk_write_u64(&apps->value, assignment->number);
    rk_buf_append_byte(&apps->value, (uint8_t)assignment->progress);
    rk_buf_append_byte(&apps->value, (uint8_t)assignment->reason);
    rk_buf_append_byte(&apps->value, (uint8_t)assignment->health_before);
    if (apps->has_guarantees) {
        rk_write_u32(&apps->value, assignment->slot);
        rk_buf_append_byte(&apps->value,
                           (uint8_t)((assignment->has_stopped ? APP_HAS_STOPPED : 0) |
                                     (assignment->was_chosen ? APP_WAS_CHOSEN : 0) |
                                     (assignment->is_job ? APP_IS_JOB : 0) |
                                     (assignment->is_stop_due ? APP_IS_STOP_DUE : 0)));
    }
    sm_apps_put_value(apps, (struct omap_entry){.key = sm_app_key_of_report(&key, row, report),
                                                .create_index = apps->index,
                                                .modify_index = apps->index,
                                                .lock_index = assignment->since_ms});
}

void sm_apps_put_vacancy(struct sm_apps *apps, struct rk_bytes name,
                         const struct sm_app_vacancy *vacancy)
{
    const struct sm_app_report report = {
        .app = name, .node = vacancy->node, .service_id = vacancy->service_id};

    rk_write_u64(&apps->value, vacancy->left_ms);
    rk_write_u64(&apps->value, vacancy->joined_ms);
    assignment_put(apps, APP_ROW_VACANCY, &report, &vacancy->assignment);
}

void sm_apps_assign(struct sm_apps *apps, const struct sm_app_report *report,
                    const struct sm_app_assignment *assignment)
{
    const struct sm_app_assignment old = sm_app_assignment_get(APPS_ROOT(apps), report);
    struct app_key key;

    (void)omap_delete(&apps->orders, order_key(&key, report, &old));
    sm_apps_order_assignment(apps, report, assignment);
    assignment_put(apps, APP_ROW_ASSIGNMENT, report, assignment);
    if (sm_app_is_proving(APPS_ROOT(apps), report, assignment)) {
        /* The result of a probe is discarded if its check has changed since the probe began. Touching the checks thus keeps a
 * response of the previous version from counting as evidence. */
        probes_change(apps, report->node, report->service_id, registry_check_touch);
    }
}

void sm_apps_unassign_all(struct sm_apps *apps, struct rk_bytes name)
{
    struct app_key key;

    (void)omap_delete_prefix(&apps->rows, sm_app_key_prefix(&key, APP_ROW_ASSIGNMENT, name));
    (void)omap_delete_prefix(&apps->rows, sm_app_key_prefix(&key, APP_ROW_VACANCY, name));
    (void)omap_delete_prefix(&apps->orders, sm_app_key_prefix(&key, APP_ORDER_ASSIGNED, name));
}

static bool is_chosen(const struct sm_apps *apps, struct rk_bytes name,
                      const struct sm_app_assignment *assignment)
{
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), name);

    return sm_rollout_has_chosen(&rollout, assignment);
}

void sm_apps_set_progress(struct sm_apps *apps, const struct sm_app_report *report,
                          enum sm_app_progress progress, enum sm_rollout_reason reason)
{
    struct sm_app_assignment assignment = sm_app_assignment_get(APPS_ROOT(apps), report);

    assignment.progress = progress;
    assignment.reason = reason;
    /* Otherwise an instance in a crash loop would never be overdue. */
    if (is_chosen(apps, report->app, &assignment)) {
        assignment.since_ms = apps->time_ms;
    }
    sm_apps_assign(apps, report, &assignment);
}

struct app_checks sm_apps_checks(const struct sm_apps *apps, const struct sm_app_report *report)
{
    const struct registry_root root = registry_view(apps->registry);
    struct registry_item instance;
    const bool exists =
        registry_get(&root, REGISTRY_SERVICE, report->node, report->service_id, &instance);

    RK_ASSERT(exists); /* a report is removed with its instance */
    return sm_app_checks_read(&root, &instance);
}

/* -- slots -- */

/* An instance that has lapsed never becomes ready, so its slot is returned when it is healthy with any version. */
static void slot_return(struct sm_apps *apps, const struct sm_app_report *report)
{
    struct sm_app_assignment assignment = sm_app_assignment_get(APPS_ROOT(apps), report);

    if (apps->has_guarantees && assignment.slot != 0 &&
        sm_apps_checks(apps, report).own_health <= SM_APP_WARNING) {
        assignment.slot = 0;
        sm_apps_assign(apps, report, &assignment);
    }
}

/* An instance that fails soon after it was ready takes its slot again. Otherwise a version that fails late, and is not
 * judged as a candidate, would reach all instances. */
static void slot_retake(struct sm_apps *apps, const struct sm_app_report *report,
                        struct sm_app_assignment assignment)
{
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), report->app);
    struct sm_app app;

    if (!apps->has_guarantees || assignment.slot == 0 ||
        !sm_app_is_unsettled(APPS_ROOT(apps), report->app) ||
        !sm_app_get(APPS_ROOT(apps), report->app, &app)) {
        return;
    }
    const struct sm_app_policy *policy = &app.definition.policy;
    const bool is_bystander = sm_rollout_is_active(&rollout) && rollout.pace.former_number == 0 &&
                              assignment.number == app.stable_number;
    if (!is_bystander && apps->time_ms <= assignment.since_ms + sm_app_round_ms(policy)) {
        /* It may still recover with the stable version, but must leave any other. */
        assignment.progress =
            assignment.number == app.stable_number ? SM_APP_SWITCHING : SM_APP_LAPSED;
        assignment.since_ms = apps->time_ms;
        sm_apps_assign(apps, report, &assignment);
    }
}

/* Whether the assignment no longer entitles the instance to restart. It has either fallen back and wants to try again, or the
 * assignment is from a backup, in which the instance ran another version. */
static bool needs_new_turn(const struct sm_apps *apps, const struct sm_app_report *report,
                           const struct sm_app_assignment *assignment, bool has_switched)
{
    struct sm_app_version applied;

    if (!apps->has_guarantees ||
        sm_app_version_has_id(APPS_ROOT(apps), report->app, assignment->number, &report->applied)) {
        return false;
    }
    if (assignment->progress >= SM_APP_LAPSED) {
        return sm_apps_checks(apps, report).own_health <= SM_APP_WARNING;
    }
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), report->app);
    return has_switched && !sm_app_slot_is_open(&rollout, assignment) &&
           (assignment->progress == SM_APP_READY ||
            !sm_app_version_find(APPS_ROOT(apps), report->app, &report->applied, &applied));
}

/* An instance that recovers with its old version, as after a partition, needs a new turn unless it was healthy when it got
 * its slot and still holds it. Otherwise it would restart at the same time as the next one. A slot that it has only kept, as over
 * a restore, may be beyond the limit. */
static void turn_expire(struct sm_apps *apps, const struct sm_app_report *report,
                        const struct sm_app_assignment *assignment)
{
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), report->app);
    struct sm_app app;

    if (!apps->has_guarantees || sm_apps_checks(apps, report).own_health > SM_APP_WARNING ||
        !sm_app_get(APPS_ROOT(apps), report->app, &app) ||
        assignment->number != app.stable_number) {
        return;
    }
    if (!sm_app_slot_is_open(&rollout, assignment) ||
        (apps->has_evidence && !sm_app_was_healthy(assignment)) ||
        apps->time_ms >= assignment->since_ms + app.definition.policy.ready_timeout_ms) {
        sm_apps_unassign(apps, report);
    }
}

/* -- events -- */

/* A program that crashes with the stable version is gone before a plan could choose it. */
void sm_apps_offer_cure(struct sm_apps *apps, const struct sm_app_report *report)
{
    struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), report->app);
    const struct sm_app_assignment old = sm_app_assignment_get(APPS_ROOT(apps), report);
    struct sm_app_report stored;
    struct sm_app app;

    if (rollout.harm.offers_count == 0 || !sm_rollout_is_active(&rollout) ||
        old.number == rollout.number || rk_uuid_equal(&report->rejected, &rollout.id) ||
        !sm_app_report_get(APPS_ROOT(apps), report->node, report->service_id, &stored) ||
        !rk_bytes_equal(stored.app, report->app) ||
        !sm_app_get(APPS_ROOT(apps), report->app, &app) ||
        sm_app_is_frozen(APPS_ROOT(apps), &app)) {
        return;
    }
    sm_apps_assign(
        apps, report,
        &(struct sm_app_assignment){.number = rollout.number,
                                    .progress = SM_APP_SWITCHING,
                                    .health_before = SM_APP_CRITICAL,
                                    .slot = sm_app_slot_is_open(&rollout, &old) ? old.slot : 0,
                                    .since_ms = apps->time_ms});
    rollout.harm.offers_count--;
    sm_apps_put_rollout(apps, report->app, &rollout);
}

/* A chosen instance cannot take back a lapse, or a program that restarts quickly would hide its crashes. */
void sm_apps_follow_report(struct sm_apps *apps, const struct sm_app_report *report,
                           bool has_switched)
{
    const struct sm_app_assignment assignment = sm_app_assignment_get(APPS_ROOT(apps), report);

    if (assignment.progress == SM_APP_UNASSIGNED) {
        return;
    }
    const bool is_on_trial = is_chosen(apps, report->app, &assignment);
    if (sm_app_version_has_id(APPS_ROOT(apps), report->app, assignment.number, &report->rejected)) {
        if (assignment.progress != SM_APP_FAILED) {
            sm_apps_set_progress(apps, report, SM_APP_LAPSED,
                                 report->reason == SM_APP_REASON_EXITED ? SM_ROLLOUT_EXITED
                                                                        : SM_ROLLOUT_REJECTED);
        }
        if (report->reason != SM_APP_REASON_EXITED) { /* after an exit, the checks may lag */
            slot_return(apps, report);
        }
    } else if (!is_on_trial && needs_new_turn(apps, report, &assignment, has_switched)) {
        sm_apps_unassign(apps, report);
    } else if (assignment.progress >= SM_APP_LAPSED && !is_on_trial) {
        sm_apps_set_progress(apps, report, SM_APP_SWITCHING, SM_ROLLOUT_NO_REASON);
    } else if (has_switched && assignment.progress == SM_APP_SWITCHING) {
        sm_apps_assign(apps, report, &assignment); /* earlier check results are no evidence */
    } else if (has_switched && assignment.progress == SM_APP_READY && is_on_trial) {
        sm_apps_set_progress(apps, report, SM_APP_LAPSED, SM_ROLLOUT_EXITED);
    }
}

/* The row keeps its indexes, because no reader sees this time. */
static void report_time_set(struct sm_apps *apps, const struct sm_app_report *report,
                            uint64_t lock_index)
{
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(apps->rows.root, sm_app_key_of_report(&key, APP_ROW_REPORT, report),
                        &row)) {
        row.lock_index = lock_index;
        omap_put(&apps->rows, &row);
    }
}

void sm_apps_mark_unwell(struct sm_apps *apps, const struct sm_app_report *report,
                         uint64_t unwell_ms)
{
    if (apps->records_unwell && report->joined_ms == 0) {
        report_time_set(apps, report, APP_WAS_UNWELL + rk_max_u64(unwell_ms, report->unwell_ms));
    }
}

/* The victims of a candidate must be evidence against the next one. */
static bool follows_harm(const struct sm_apps *apps, struct rk_bytes name)
{
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), name);

    return rollout.reason == SM_ROLLOUT_HARM || sm_rollout_has_stepped_back(&rollout);
}

void sm_apps_follow_check(struct sm_apps *apps, const struct registry_item *check,
                          enum registry_status status)
{
    const struct sm_root root = {.apps = sm_apps_view(apps),
                                 .registry = registry_view(apps->registry)};
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct sm_app_report report;

    if (root.apps.orders == NULL || !sm_app_report_get(&root, check->node, id, &report)) {
        return;
    }
    const struct sm_app_assignment assignment = sm_app_assignment_get(&root, &report);
    if (sm_app_is_proving(&root, &report, &assignment) && status != REGISTRY_CRITICAL) {
        if (check->modify_index <= assignment.modify_index) {
            registry_check_touch(apps->registry, apps->index, check->node, check->id);
        }
        const struct app_checks checks = sm_apps_checks(apps, &report);
        if (sm_app_checks_are_evidence(&checks, &assignment)) {
            sm_apps_set_progress(apps, &report, SM_APP_READY, SM_ROLLOUT_NO_REASON);
        }
    } else if (assignment.progress == SM_APP_READY && is_chosen(apps, report.app, &assignment)) {
        const struct app_checks checks = sm_apps_checks(apps, &report);
        /* Another check may be critical only because it was just registered. */
        const bool is_harmless = apps->has_guarantees && status == REGISTRY_PASSING;
        if (!is_harmless && checks.own_health != SM_APP_MAINTENANCE &&
            !sm_app_health_suffices(&assignment, checks.own_health)) {
            sm_apps_set_progress(apps, &report, SM_APP_LAPSED,
                                 checks.is_silent ? SM_ROLLOUT_SILENT : SM_ROLLOUT_UNHEALTHY);
        }
    } else if (assignment.progress == SM_APP_READY && status == REGISTRY_CRITICAL) {
        slot_retake(apps, &report, assignment);
    } else if (assignment.progress >= SM_APP_LAPSED) {
        slot_return(apps, &report);
    } else if (assignment.progress == SM_APP_SWITCHING &&
               registry_check_status(check) == REGISTRY_CRITICAL) {
        turn_expire(apps, &report, &assignment);
    }
    if (registry_check_status(check) == REGISTRY_CRITICAL && status != REGISTRY_CRITICAL &&
        (assignment.progress == SM_APP_UNASSIGNED || assignment.progress == SM_APP_READY) &&
        !follows_harm(apps, report.app)) {
        sm_apps_mark_unwell(apps, &report, apps->time_ms);
    }
    if (report.joined_ms != 0 && sm_apps_checks(apps, &report).own_health <= SM_APP_WARNING) {
        report_time_set(apps, &report, 0);
    }
}

void sm_apps_unassign(struct sm_apps *apps, const struct sm_app_report *report)
{
    const struct sm_app_assignment assignment = sm_app_assignment_get(APPS_ROOT(apps), report);
    struct app_key key;

    if (assignment.progress != SM_APP_UNASSIGNED) {
        (void)omap_delete(&apps->orders, order_key(&key, report, &assignment));
        (void)omap_delete(&apps->rows, sm_app_key_of_report(&key, APP_ROW_ASSIGNMENT, report));
    }
}

/* -- unsettled apps -- */

static bool is_settled(const struct sm_root *root, struct rk_bytes name)
{
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    struct sm_app_version stable;
    struct app_key key;
    struct sm_app app;

    if (sm_rollout_is_active(&rollout) || rollout.pace.former_number != 0 ||
        rollout.pace.is_hurried || rollout.pace.is_stalled ||
        sm_app_vacancy_next(root, name, &(struct sm_app_vacancy){.left_ms = 0})) {
        return false;
    }
    if (rollout.modify_index == 0 || !sm_app_get(root, name, &app) ||
        !sm_app_has_policy(&app.definition) ||
        !sm_app_version_get(root, name, app.stable_number, &stable)) {
        return true;
    }
    return omap_prefix_total(root->apps.rows, sm_app_key_prefix(&key, APP_ROW_REPORT, name))
                   .count == sm_app_running_count(root, name, &stable.id) &&
           sm_app_assignments_total(root->apps.rows, name).count ==
               sm_app_assigned_count(root, name, stable.number, SM_APP_UNASSIGNED);
}

void sm_apps_order_unsettled(struct sm_apps *apps, struct rk_bytes name)
{
    struct app_key key;
    const struct omap_entry entry = {.key = sm_app_key(&key, APP_ORDER_UNSETTLED, name)};

    if (is_settled(APPS_ROOT(apps), name)) {
        (void)omap_delete(&apps->orders, entry.key);
    } else if (omap_find(apps->orders.root, entry.key) == NULL) {
        omap_put(&apps->orders, &entry);
    }
}
