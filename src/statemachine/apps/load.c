/* load.c -- validates and loads the rows of a snapshot or a backup, which arrive in key order. */
#include "statemachine/apps/incarnation.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/runs.h"
#include "statemachine/apps/store.h"
#include "statemachine/levels.h"

/* -- single rows -- */

/* Splits the key of a report, its detail or an assignment. */
static bool report_key_read(struct rk_bytes key, struct sm_app_report *ret)
{
    struct rk_bytes rest = sm_app_key_rest(key, 1);

    ret->app = registry_key_take(&rest);
    ret->node = registry_key_take(&rest);
    ret->service_id = rest;
    return sm_app_name_is_valid(ret->app) && registry_name_is_legal(ret->node) &&
           registry_id_is_legal(REGISTRY_SERVICE, ret->service_id);
}

/* Returns the name of the app, or no bytes if the key is not that of a version. */
static struct rk_bytes version_key_read(struct rk_bytes key)
{
    struct rk_bytes rest = sm_app_key_rest(key, 1);
    const struct rk_bytes name = registry_key_take(&rest);
    const bool is_legal = rest.size == APP_VERSION_SUFFIX_SIZE &&
                          key.data[key.size - 1] <= APP_PART_REST && sm_app_key_number(key) > 0 &&
                          sm_app_key_number(key) <= INT64_MAX;

    return is_legal ? name : (struct rk_bytes){.size = 0};
}

static bool definition_read(const struct omap_entry *row, struct sm_app_definition *ret)
{
    struct rk_reader in = {.rest = row->value};

    (void)sm_app_cause_read(&in);
    sm_app_definition_read(&in, ret);
    ret->name = sm_app_key_rest(row->key, 1);
    return rk_read_end(&in) == RK_OK && sm_app_definition_is_valid(ret);
}

static bool version_is_legal(const struct omap_entry *row)
{
    struct rk_reader in = {.rest = row->value};
    struct sm_app_version version;

    if (!sm_app_name_is_valid(version_key_read(row->key)) || row->lock_index > row->create_index ||
        row->flags > SM_APP_WITHDRAWN) {
        return false;
    }
    if (row->key.data[row->key.size - 1] == APP_PART_DOCUMENT) {
        return row->flags == 0 && row->value.size > 0 &&
               row->value.size <= SM_APP_DOCUMENT_SIZE_MAX;
    }
    sm_app_version_read(&in, &version);
    return rk_read_end(&in) == RK_OK;
}

static bool freeze_is_legal(const struct omap_entry *row)
{
    struct sm_freeze freeze;

    return sm_freeze_read(row, &freeze) && sm_freeze_prefix_is_valid(freeze.prefix) &&
           row->modify_index > 0;
}

bool sm_apps_row_is_legal(const struct omap_entry *row)
{
    struct rk_reader in = {.rest = row->value};
    struct sm_app_definition definition;
    struct sm_app_report report;
    struct sm_app_assignment assignment;
    struct sm_app_vacancy vacancy;
    struct sm_rollout rollout;
    struct app_status status;

    if (row->key.size == 0 ||
        (row->flags != 0 && *row->key.data != APP_ROW_STATUS && *row->key.data != APP_ROW_VERSION &&
         *row->key.data != APP_ROW_REPORT)) {
        return false;
    }
    switch (*row->key.data) {
    case APP_ROW_DEFINITION:
        return definition_read(row, &definition);
    case APP_ROW_FREEZE:
        return freeze_is_legal(row);
    case APP_ROW_PASS:
        return sm_app_name_is_valid(sm_app_key_rest(row->key, 1)) &&
               row->value.size == sizeof(uint64_t);
    case APP_ROW_FREEZES_CHANGED:
    case APP_ROW_GONE:
        return row->key.size == 1 && row->value.size == 0;
    case APP_ROW_HOLD:
        (void)sm_app_hold_read(&in);
        return sm_app_name_is_valid(sm_app_key_rest(row->key, 1)) && rk_read_end(&in) == RK_OK &&
               row->lock_index <= row->modify_index;
    case APP_ROW_INCARNATION:
        return sm_incarnation_row_is_legal(row);
    case APP_ROW_LAYER:
        (void)sm_app_cause_read(&in);
        return sm_app_layer_name_is_valid(sm_app_key_rest(row->key, 1)) &&
               rk_read_end(&in) == RK_OK;
    case APP_ROW_ROLLOUT:
        return sm_app_name_is_valid(sm_app_key_rest(row->key, 1)) && sm_rollout_read(row, &rollout);
    case APP_ROW_ASSIGNMENT:
        return report_key_read(row->key, &report) && sm_app_assignment_read(row, &assignment);
    case APP_ROW_REPORT:
        sm_app_outcome_read(&in, &report);
        return report_key_read(row->key, &report) && rk_read_end(&in) == RK_OK;
    case APP_ROW_DETAIL:
        return report_key_read(row->key, &report) && row->value.size > 0 &&
               row->value.size <= SM_APP_DETAIL_SIZE_MAX;
    case APP_ROW_VACANCY:
        return report_key_read(row->key, &report) && sm_app_vacancy_read(row, &vacancy);
    case APP_ROW_RUNS:
        return sm_app_runs_row_is_legal(row);
    case APP_ROW_VERSION:
        return version_is_legal(row);
    case APP_ROW_STATUS:
        return sm_app_name_is_valid(sm_app_key_rest(row->key, 1)) &&
               sm_app_status_read(row, &status);
    default:
        return false;
    }
}

/* -- references to earlier rows -- */

static bool has_row(const struct sm_apps *apps, struct rk_bytes key)
{
    return omap_find(apps->rows.root, key) != NULL;
}

static bool report_follow(struct sm_apps *apps, const struct omap_entry *row)
{
    const struct registry_root catalog = registry_view(apps->registry);
    struct registry_item instance;
    struct sm_app_report report;
    struct sm_app_report other;
    struct app_key key;

    (void)report_key_read(row->key, &report);
    if (*row->key.data == APP_ROW_ASSIGNMENT) {
        struct sm_app_assignment assignment;
        (void)sm_app_assignment_read(row, &assignment);
        sm_apps_order_assignment(apps, &report, &assignment);
    }
    if (*row->key.data != APP_ROW_REPORT) {
        return has_row(apps, sm_app_key_of_report(&key, APP_ROW_REPORT, &report));
    }
    if (!has_row(apps, sm_app_key(&key, APP_ROW_DEFINITION, report.app)) ||
        !registry_get(&catalog, REGISTRY_SERVICE, report.node, report.service_id, &instance) ||
        sm_app_report_get(APPS_ROOT(apps), report.node, report.service_id, &other)) {
        return false;
    }
    sm_app_outcome_read(&(struct rk_reader){.rest = row->value}, &report);
    sm_apps_order_report(apps, &report);
    return true;
}

static bool version_follow(struct sm_apps *apps, const struct omap_entry *row)
{
    const struct rk_bytes name = version_key_read(row->key);
    struct sm_app_version version;
    struct app_key key;

    if (row->key.data[row->key.size - 1] == APP_PART_DOCUMENT) {
        return has_row(apps, sm_app_key(&key, APP_ROW_DEFINITION, name));
    }
    if (!has_row(apps, sm_app_key_of_version(&key, name, sm_app_key_number(row->key),
                                             APP_PART_DOCUMENT))) {
        return false;
    }
    sm_app_version_read(&(struct rk_reader){.rest = row->value}, &version);
    sm_apps_order_version(apps, name, &version.layers);
    return true;
}

/* Whether the stable, pending and assigned versions exist, and agree with the rollout. */
static bool numbers_are_valid(const struct sm_root *root,
                              const struct sm_app_definition *definition,
                              const struct app_status *status)
{
    const struct rk_bytes name = definition->name;
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    struct sm_app_version version = {.number = UINT64_MAX};
    bool has_stable = status->stable_number == 0 && status->last_number == 0;
    bool has_pending = status->unpromoted_number == 0;
    bool has_former = rollout.pace.former_number == 0;
    uint64_t assigned_count = 0;

    while (sm_app_version_before(root, name, version.number, &version)) {
        if (version.number > status->last_number) {
            return false;
        }
        has_stable |= version.number == status->stable_number;
        has_pending |= version.number == status->unpromoted_number;
        has_former |= version.number == rollout.pace.former_number;
        assigned_count += sm_app_assigned_count(root, name, version.number, SM_APP_UNASSIGNED);
    }
    return has_stable && has_pending && has_former &&
           assigned_count == sm_app_assignments_total(root->apps.rows, name).count &&
           (!sm_rollout_is_active(&rollout) ||
            (sm_app_has_policy(definition) && rollout.number == status->unpromoted_number));
}

/* Also returns the index that the app's cause had in the backup, if one is being restored. */
static bool status_follow(const struct sm_apps *apps, const struct omap_entry *row,
                          raft_index *ret_cause_index)
{
    const struct rk_bytes name = sm_app_key_rest(row->key, 1);
    struct sm_app_definition definition;
    struct app_status status;
    struct omap_entry input;
    struct app_key key;

    if (!sm_app_row_find(apps->rows.root, sm_app_key(&key, APP_ROW_DEFINITION, name), &input)) {
        return false;
    }
    (void)definition_read(&input, &definition);
    *ret_cause_index = input.lock_index;
    for (uint32_t i = 0; i < definition.layers.count; i++) {
        const struct rk_bytes layer = definition.layers.items[i].name;
        if (!sm_app_row_find(apps->rows.root, sm_app_key(&key, APP_ROW_LAYER, layer), &input)) {
            return false;
        }
        *ret_cause_index =
            input.lock_index > *ret_cause_index ? input.lock_index : *ret_cause_index;
    }
    (void)sm_app_status_read(row, &status);
    return numbers_are_valid(APPS_ROOT(apps), &definition, &status);
}

static bool follow(struct sm_apps *apps, const struct omap_entry *row, raft_index *ret_cause_index)
{
    struct sm_app_definition definition;
    struct sm_app_report report;
    struct app_key key;

    switch (*row->key.data) {
    case APP_ROW_DEFINITION:
        (void)definition_read(row, &definition);
        sm_apps_order_definition(apps, &definition);
        return true;
    case APP_ROW_INCARNATION:
        sm_incarnation_order(apps, row);
        return true;
    case APP_ROW_LAYER:
        return omap_prefix_total(apps->orders.root, sm_app_key_prefix(&key, APP_ORDER_USER,
                                                                      sm_app_key_rest(row->key, 1)))
                   .count > 0;
    case APP_ROW_HOLD:
    case APP_ROW_PASS:
    case APP_ROW_ROLLOUT:
        return has_row(apps, sm_app_key(&key, APP_ROW_DEFINITION, sm_app_key_rest(row->key, 1)));
    case APP_ROW_REPORT:
    case APP_ROW_ASSIGNMENT:
    case APP_ROW_DETAIL:
        return report_follow(apps, row);
    case APP_ROW_VACANCY:
        (void)report_key_read(row->key, &report);
        return has_row(apps, sm_app_key(&key, APP_ROW_ROLLOUT, report.app));
    case APP_ROW_RUNS:
        (void)report_key_read(row->key, &report); /* for the name of the app */
        return has_row(apps, sm_app_key(&key, APP_ROW_DEFINITION, report.app));
    case APP_ROW_VERSION:
        return version_follow(apps, row);
    case APP_ROW_STATUS:
        return status_follow(apps, row, ret_cause_index);
    default:
        return true;
    }
}

/* -- restores -- */

/* All inputs get the index of the restore. A merge keeps its order relative to them. */
static raft_index merge_renumber(raft_index merged_index, raft_index cause_index,
                                 raft_index restore_index)
{
    if (merged_index == 0) {
        return 0;
    }
    return merged_index >= cause_index ? restore_index : restore_index - 1;
}

static void renumber(struct omap_entry *row, raft_index cause_index, raft_index restore_index)
{
    const uint8_t letter = *row->key.data;

    if (letter == APP_ROW_STATUS) {
        row->lock_index = merge_renumber(row->lock_index, cause_index, restore_index);
        row->flags = merge_renumber(row->flags, cause_index, restore_index);
    } else if (letter == APP_ROW_HOLD) {
        row->lock_index = restore_index;
    } else {
        row->lock_index =
            letter == APP_ROW_DEFINITION || letter == APP_ROW_LAYER ? row->modify_index : 0;
    }
    row->create_index = restore_index;
    row->modify_index = restore_index;
}

/* Cancels a rollout without holding its content back. The app becomes stale, so the leader starts a new rollout. */
static void status_restore(struct sm_apps *apps, struct rk_bytes name, raft_index restore_index)
{
    const struct sm_app_hold hold = sm_app_hold_get(apps->rows.root, name);
    struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), name);
    struct app_status status = sm_app_status_get(apps->rows.root, name);

    if (sm_rollout_is_active(&rollout)) {
        rollout.state = SM_ROLLOUT_CANCELLED;
        rollout.reason = SM_ROLLOUT_RESTORED;
        status.unpromoted_number = 0;
        status.merged_index = restore_index - 1;
        status.good_index = 0;
    }
    if (!sm_app_hold_is_empty(&hold)) { /* a merge may have been due */
        status.merged_index = restore_index - 1;
        status.good_index = 0;
    }
    /* The fields that later levels added describe the instances at the time of the backup, so they are dropped. */
    if (rollout.modify_index > 0) {
        sm_apps_begin_entry(apps, restore_index, 0, SM_APPS_LEVEL);
        sm_apps_put_rollout(apps, name, &rollout);
    }
    status.stable_index = 0;
    sm_apps_put_status(apps, name, &status);
}

bool sm_apps_load(struct sm_apps *apps, const struct omap_entry *row, raft_index restore_index)
{
    struct omap_entry stored = *row;
    raft_index cause_index = 0;

    /* Without its incarnation, a running instance must send its state again before it is offered anything. A pass
     * was meant for the rollout that the restore cancels. */
    if (restore_index > 0 &&
        (*row->key.data == APP_ROW_INCARNATION || *row->key.data == APP_ROW_PASS)) {
        return true;
    }
    if (!follow(apps, row, &cause_index)) {
        return false;
    }
    if (restore_index > 0) {
        renumber(&stored, cause_index, restore_index);
    }
    omap_put(&apps->rows, &stored);
    if (*row->key.data == APP_ROW_STATUS) { /* the last row of an app */
        if (restore_index > 0) {
            status_restore(apps, sm_app_key_rest(row->key, 1), restore_index);
        }
        sm_apps_order_unsettled(apps, sm_app_key_rest(row->key, 1));
    }
    return true;
}
