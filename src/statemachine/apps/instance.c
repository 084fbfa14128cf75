/* instance.c -- reads the health, the assignment and the target version of an instance. */
#include "base/equal.h"
#include "registry/check.h"
#include "registry/report.h"
#include "statemachine/apps/rows.h"
#include "statemachine/levels.h"

/* -- assignments -- */

bool sm_app_assignment_read(const struct omap_entry *row, struct sm_app_assignment *ret)
{
    struct rk_reader in = {.rest = row->value};

    ret->number = rk_read_u64(&in, 1, INT64_MAX);
    ret->progress = (enum sm_app_progress)rk_read_u8(&in, SM_APP_SWITCHING, SM_APP_FAILED);
    ret->reason = (enum sm_rollout_reason)rk_read_u8(&in, 0, SM_ROLLOUT_SILENT);
    ret->health_before = (enum sm_app_health)rk_read_u8(&in, 0, SM_APP_MAINTENANCE);
    ret->slot = sm_app_implied_slot(ret->health_before);
    /* Older rows do not tell, and a step must not try an instance for ever. */
    uint8_t flags = APP_WAS_CHOSEN;
    if (in.rest.size > 0) {
        ret->slot = rk_read_u32(&in, 0, UINT32_MAX);
        flags = rk_read_u8(&in, 0, APP_HAS_STOPPED | APP_WAS_CHOSEN | APP_IS_JOB | APP_IS_STOP_DUE);
    }
    ret->has_stopped = (flags & APP_HAS_STOPPED) != 0;
    ret->is_stop_due = (flags & APP_IS_STOP_DUE) != 0;
    ret->was_chosen = (flags & APP_WAS_CHOSEN) != 0;
    ret->is_job = (flags & APP_IS_JOB) != 0;
    ret->since_ms = row->lock_index;
    ret->modify_index = row->modify_index;
    return rk_read_end(&in) == RK_OK;
}

struct sm_app_assignment sm_app_assignment_get(const struct sm_root *root,
                                               const struct sm_app_report *report)
{
    struct sm_app_assignment assignment = {.progress = SM_APP_UNASSIGNED};
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(root->apps.rows, sm_app_key_of_report(&key, APP_ROW_ASSIGNMENT, report),
                        &row)) {
        (void)sm_app_assignment_read(&row, &assignment); /* validated when it was stored */
    }
    return assignment;
}

static bool assigned_read(const struct omap_entry *row, struct sm_app_vacancy *ret)
{
    ret->service_id = row->key;
    (void)registry_key_take(&ret->service_id);
    ret->node = registry_key_take(&ret->service_id);
    return sm_app_assignment_read(row, &ret->assignment);
}

bool sm_app_vacancy_read(const struct omap_entry *row, struct sm_app_vacancy *ret)
{
    struct rk_reader in = {.rest = row->value};
    struct omap_entry rest = *row;

    ret->left_ms = rk_read_u64(&in, 0, UINT64_MAX);
    ret->joined_ms = rk_read_u64(&in, 0, UINT64_MAX);
    rest.value = in.rest;
    return assigned_read(&rest, ret) && !in.has_failed;
}

/* Finds the row of that kind for the next instance after `it`. */
static bool row_next(const struct sm_root *root, uint8_t kind, struct rk_bytes name,
                     const struct sm_app_vacancy *it, struct omap_entry *ret)
{
    struct app_key key;
    const struct rk_bytes prefix = sm_app_key_prefix(&key, kind, name);
    const struct omap_cut cut = {.key = sm_app_key_add_instance(&key, it->node, it->service_id),
                                 .side = OMAP_AFTER};

    return sm_app_row_read(omap_first_after(root->apps.rows, cut).item, prefix, ret);
}

bool sm_app_vacancy_next(const struct sm_root *root, struct rk_bytes name,
                         struct sm_app_vacancy *vacancy)
{
    struct omap_entry row;

    return row_next(root, APP_ROW_VACANCY, name, vacancy, &row) &&
           sm_app_vacancy_read(&row, vacancy);
}

bool sm_app_assigned_next(const struct sm_root *root, struct rk_bytes name,
                          struct sm_app_vacancy *it)
{
    struct omap_entry row;

    return row_next(root, APP_ROW_ASSIGNMENT, name, it, &row) && assigned_read(&row, it);
}

/* An instance keeps an earlier stable version until the leader gives it its turn. One that has fallen back from the
 * stable version has had its turn. */
static uint64_t target_of(const struct sm_root *root, const struct sm_app *app,
                          const struct sm_app_report *report, uint64_t assigned_number)
{
    struct sm_app_version applied;

    if (assigned_number != 0) {
        return assigned_number;
    }
    const bool keeps_applied =
        sm_app_has_policy(&app->definition) &&
        !sm_app_version_has_id(root, report->app, app->stable_number, &report->applied) &&
        !sm_app_version_has_id(root, report->app, app->stable_number, &report->rejected) &&
        sm_app_version_find(root, report->app, &report->applied, &applied) &&
        applied.standing != SM_APP_UNPROMOTED;
    return keeps_applied ? applied.number : app->stable_number;
}

/* For an instance without an assignment. It may run a version that a restore has removed, or a former candidate. */
static bool must_wait(const struct sm_root *root, const struct sm_app_report *report,
                      uint64_t target_number)
{
    return !sm_app_version_has_id(root, report->app, target_number, &report->applied) &&
           !sm_app_version_has_id(root, report->app, target_number, &report->rejected) &&
           !rk_uuid_equal(&report->applied, &(struct rk_uuid){.bytes = {0}}) &&
           sm_rules_at(root->feature_level).has_guarantees;
}

/* Whether the instance runs the stable version, as after a restart, but is still assigned a candidate that was replaced or
 * withdrawn. Its place may go to another instance, so it must not return to that candidate. One that is still on its way
 * there with a slot has kept its place, and frees the slot by arriving. */
static bool has_left_former_candidate(const struct sm_root *root, const struct sm_app *app,
                                      const struct sm_app_report *report,
                                      const struct sm_app_assignment *assignment)
{
    struct sm_app_version version;

    if (assignment->number == 0 || assignment->number == app->stable_number ||
        (assignment->slot != 0 && assignment->progress == SM_APP_SWITCHING) ||
        !sm_app_version_has_id(root, report->app, app->stable_number, &report->applied)) {
        return false;
    }
    const struct sm_rollout rollout = sm_rollout_get(root, report->app);
    return !sm_rollout_has_chosen(&rollout, assignment) &&
           sm_app_version_get(root, report->app, assignment->number, &version) &&
           version.standing == SM_APP_UNPROMOTED;
}

struct sm_app_target sm_app_target_of_report(const struct sm_root *root, const struct sm_app *app,
                                             const struct sm_app_report *report,
                                             const struct sm_app_assignment *assignment)
{
    const uint64_t assigned_number = assignment->number;

    if (!sm_app_has_policy(&app->definition) ||
        has_left_former_candidate(root, app, report, assignment)) {
        return (struct sm_app_target){.number = app->stable_number};
    }
    const uint64_t number = target_of(root, app, report, assigned_number);
    return (struct sm_app_target){
        .number = number, .must_wait = assigned_number == 0 && must_wait(root, report, number)};
}

struct sm_app_target sm_app_target(const struct sm_root *root, const struct sm_app *app,
                                   struct rk_bytes node, struct rk_bytes service_id)
{
    const bool has_policy = sm_app_has_policy(&app->definition);
    struct sm_app_report report;

    if (!has_policy || !sm_app_report_get(root, node, service_id, &report) ||
        !rk_bytes_equal(report.app, app->definition.name)) {
        return (struct sm_app_target){.number = app->stable_number, .must_wait = has_policy};
    }
    const struct sm_app_assignment assignment = sm_app_assignment_get(root, &report);
    return sm_app_target_of_report(root, app, &report, &assignment);
}

/* -- checks -- */

static bool has_ttl(const struct registry_item *check)
{
    return registry_text(&check->record, REGISTRY_CHECK_TTL).data != NULL;
}

bool sm_app_check_is_probed(const struct registry_item *check)
{
    return !has_ttl(check) && registry_check_connects(&check->record) &&
           !registry_check_is_declined(&check->record);
}

static bool gives_evidence(const struct registry_item *check)
{
    return has_ttl(check) || sm_app_check_is_probed(check);
}

static enum sm_app_health health_of(const struct registry_item *check)
{
    const enum registry_status status = registry_check_status(check);

    if (registry_check_is_maintenance(check)) {
        return SM_APP_MAINTENANCE;
    }
    if (status == REGISTRY_PASSING) {
        return SM_APP_PASSING;
    }
    return status == REGISTRY_WARNING ? SM_APP_WARNING : SM_APP_CRITICAL;
}

/* Among equally bad checks, the output of a TTL check comes first, because the instance itself wrote it. */
static void check_add(struct app_checks *checks, const struct registry_item *check, bool is_own)
{
    const enum sm_app_health health = health_of(check);
    const struct rk_bytes output = registry_text(&check->record, REGISTRY_CHECK_OUTPUT);

    if (health > checks->health || (health == checks->health && is_own && output.size > 0 &&
                                    (checks->output.size == 0 || has_ttl(check)))) {
        checks->health = health;
        checks->output = output;
    }
    if ((is_own || health == SM_APP_MAINTENANCE) && health > checks->own_health) {
        checks->own_health = health;
    }
}

struct app_checks sm_app_checks_read(const struct registry_root *root,
                                     const struct registry_item *instance)
{
    struct app_checks checks = {.health = SM_APP_PASSING, .own_health = SM_APP_PASSING};
    struct registry_item check;
    struct registry_walk walk;

    registry_walk_checks(&walk, root, instance->node, instance->id);
    while (registry_walk_next(&walk, &check)) {
        check_add(&checks, &check, true);
        if (gives_evidence(&check) &&
            (checks.oldest_index == 0 || check.modify_index < checks.oldest_index)) {
            checks.oldest_index = check.modify_index;
        }
        if (health_of(&check) == SM_APP_CRITICAL && has_ttl(&check) &&
            registry_output_kind(registry_check_output(&check.record)) ==
                REGISTRY_OUTPUT_TTL_EXPIRED) {
            checks.is_silent = true;
        }
    }
    registry_walk_checks(&walk, root, instance->node, REGISTRY_BYTES(""));
    while (registry_walk_next(&walk, &check)) {
        check_add(&checks, &check, false);
        checks.is_silent |= checks.own_health == SM_APP_CRITICAL &&
                            health_of(&check) == SM_APP_CRITICAL &&
                            registry_check_is_of_host(&check);
    }
    if (registry_maintenance_of(root, instance, &check)) {
        check_add(&checks, &check, true);
    }
    return checks;
}

bool sm_app_checks_are_evidence(const struct app_checks *checks,
                                const struct sm_app_assignment *assignment)
{
    return checks->oldest_index > assignment->modify_index &&
           sm_app_health_suffices(assignment, checks->own_health);
}

bool sm_app_is_proving(const struct sm_root *root, const struct sm_app_report *report,
                       const struct sm_app_assignment *assignment)
{
    return assignment->progress == SM_APP_SWITCHING &&
           sm_app_version_has_id(root, report->app, assignment->number, &report->applied);
}

bool sm_app_instance_is_switching(const struct sm_root *root, const struct registry_item *instance)
{
    struct sm_app_report report;

    return sm_app_report_get(root, instance->node, instance->id, &report) &&
           sm_app_assignment_get(root, &report).progress == SM_APP_SWITCHING;
}

/* Only a check result makes an instance ready. So one more is needed if something else has completed the evidence, such
 * as the removal of a failing check. */
bool sm_app_awaits_check(const struct sm_root *root, const struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item instance;
    struct sm_app_report report;

    if (root->apps.orders == NULL || !sm_app_report_get(root, check->node, id, &report)) {
        return false;
    }
    const struct sm_app_assignment assignment = sm_app_assignment_get(root, &report);
    if (!sm_app_is_proving(root, &report, &assignment) || !gives_evidence(check) ||
        !registry_get(&root->registry, REGISTRY_SERVICE, check->node, id, &instance)) {
        return false;
    }
    if (check->modify_index <= assignment.modify_index) {
        return true;
    }
    const struct app_checks checks = sm_app_checks_read(&root->registry, &instance);
    return sm_app_checks_are_evidence(&checks, &assignment);
}

/* -- instances -- */

static uint64_t number_of(const struct sm_root *root, const struct sm_app *app,
                          const struct sm_rollout *rollout, const struct rk_uuid *id)
{
    struct sm_app_version version = {.number = 0};

    if (rk_uuid_equal(id, &(struct rk_uuid){.bytes = {0}})) {
        return 0;
    }
    if (sm_rollout_is_active(rollout) && rk_uuid_equal(id, &rollout->id)) {
        return rollout->number;
    }
    if (sm_app_version_has_id(root, app->definition.name, app->stable_number, id)) {
        return app->stable_number;
    }
    (void)sm_app_version_find(root, app->definition.name, id, &version);
    return version.number;
}

static bool is_unproven(const struct sm_root *root, const struct sm_app *app,
                        const struct sm_rollout *rollout, uint64_t number)
{
    struct sm_app_version version;

    return number > rollout->pace.proven_number && number != app->stable_number &&
           sm_app_version_get(root, app->definition.name, number, &version) &&
           version.standing == SM_APP_UNPROMOTED;
}

void sm_app_instance_read(const struct sm_root *root, const struct sm_app *app,
                          const struct sm_rollout *rollout, const struct registry_item *item,
                          struct sm_app_instance *ret)
{
    const struct app_checks checks = sm_app_checks_read(&root->registry, item);
    struct sm_app_report report;
    struct sm_node member;

    *ret = (struct sm_app_instance){.item = *item,
                                    .health = checks.health,
                                    .output = checks.output,
                                    .own_health = checks.own_health,
                                    .is_checked = checks.oldest_index > 0,
                                    .is_silent = checks.is_silent,
                                    .target_number = app->stable_number};
    ret->is_cut_off = ret->is_silent && registry_doubt_index(&root->registry, item->node) != 0;
    if (ret->health < SM_APP_CRITICAL && sm_node_get(root, item->node, &member) &&
        member.status == SM_CHECK_CRITICAL) {
        ret->health = SM_APP_CRITICAL;
        ret->output = REGISTRY_BYTES("The member on which it is registered is unreachable");
    }
    if (!sm_app_report_get(root, item->node, item->id, &report) ||
        !rk_bytes_equal(report.app, app->definition.name)) {
        return;
    }
    ret->is_reporting = true;
    ret->report = report;
    ret->applied_number = number_of(root, app, rollout, &report.applied);
    ret->rejected_number = number_of(root, app, rollout, &report.rejected);
    ret->assignment = sm_app_assignment_get(root, &report);
    ret->target_number = target_of(root, app, &report, ret->assignment.number);
    ret->is_chosen = sm_rollout_has_chosen(rollout, &ret->assignment);
    ret->must_wait = ret->assignment.number == 0 && ret->applied_number != ret->target_number &&
                     must_wait(root, &report, ret->target_number);
    ret->is_canary = is_unproven(root, app, rollout, ret->assignment.number) ||
                     is_unproven(root, app, rollout, ret->applied_number);
}

const char *sm_app_health_text(enum sm_app_health health)
{
    static const char *const texts[] = {"passing", "warning", "critical", "maintenance"};

    return texts[health];
}

const char *sm_app_progress_text(const struct sm_app_instance *instance)
{
    static const char *const texts[] = {"", "switching", "ready", "failed", "failed"};
    const enum sm_app_progress progress = instance->assignment.progress;

    /* A failed check is not yet a failure, and the instance may become ready again. */
    if (instance->is_chosen && progress == SM_APP_LAPSED &&
        instance->assignment.reason == SM_ROLLOUT_UNHEALTHY) {
        return texts[SM_APP_SWITCHING];
    }
    return instance->is_checked && (instance->is_chosen || progress != SM_APP_READY)
               ? texts[progress]
               : "";
}
