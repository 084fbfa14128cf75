/* read.c -- reads definitions, versions and reports. Every row was validated before it was stored. */
#include "base/equal.h"
#include "base/min.h"
#include "statemachine/apps/rows.h"

/* -- apps -- */

static bool app_read(const struct sm_root *root, const struct omap_item *item, struct sm_app *ret)
{
    static const uint8_t letter = APP_ROW_DEFINITION;
    struct omap_entry row;

    if (!sm_app_row_read(item, (struct rk_bytes){.data = &letter, .size = 1}, &row)) {
        return false;
    }
    struct rk_reader in = {.rest = row.value};
    (void)sm_app_cause_read(&in);
    sm_app_definition_read(&in, &ret->definition);
    ret->definition.name = sm_app_key_rest(row.key, 1);
    ret->create_index = row.create_index;
    ret->modify_index = row.modify_index;

    const struct app_status status = sm_app_status_get(root->apps.rows, ret->definition.name);
    ret->merged_index = status.merged_index;
    ret->stable_number = status.stable_number;
    ret->unpromoted_number = status.unpromoted_number;
    ret->stable_index = status.stable_index;
    ret->fault = status.fault;
    ret->fault_detail = status.fault_detail;
    ret->hold = sm_app_hold_get(root->apps.rows, ret->definition.name);
    return true;
}

bool sm_app_get(const struct sm_root *root, struct rk_bytes name, struct sm_app *ret)
{
    struct app_key key;

    return app_read(root, omap_find(root->apps.rows, sm_app_key(&key, APP_ROW_DEFINITION, name)),
                    ret);
}

bool sm_app_next(const struct sm_root *root, struct rk_bytes after, struct sm_app *ret)
{
    struct app_key key;
    const struct omap_cut cut = {.key = sm_app_key(&key, APP_ROW_DEFINITION, after),
                                 .side = OMAP_AFTER};

    return app_read(root, omap_first_after(root->apps.rows, cut).item, ret);
}

uint64_t sm_apps_count(const struct sm_root *root)
{
    return sm_app_rows_total(root->apps.rows, APP_ROW_DEFINITION).count;
}

/* -- versions -- */

bool sm_app_version_get(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                        struct sm_app_version *ret)
{
    const struct omap_node *rows = root->apps.rows;
    struct omap_entry document;
    struct omap_entry rest;
    struct app_key key;

    if (!sm_app_row_find(rows, sm_app_key_of_version(&key, name, number, APP_PART_DOCUMENT),
                         &document) ||
        !sm_app_row_find(rows, sm_app_key_of_version(&key, name, number, APP_PART_REST), &rest)) {
        return false;
    }
    sm_app_version_read(&(struct rk_reader){.rest = rest.value}, ret);
    ret->number = number;
    ret->standing = (enum sm_app_standing)rest.flags;
    ret->index = rest.create_index;
    ret->cause_index = rest.lock_index;
    ret->document = document.value;
    return true;
}

bool sm_app_version_before(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                           struct sm_app_version *ret)
{
    struct app_key keys[2];
    const struct omap_cut cut = {
        .key = sm_app_key_of_version(&keys[0], name, number, APP_PART_DOCUMENT),
        .side = OMAP_BEFORE};
    struct omap_entry row;

    return sm_app_row_read(omap_last_before(root->apps.rows, cut).item,
                           sm_app_key_prefix(&keys[1], APP_ROW_VERSION, name), &row) &&
           sm_app_version_get(root, name, sm_app_key_number(row.key), ret);
}

bool sm_app_version_find(const struct sm_root *root, struct rk_bytes name, const struct rk_uuid *id,
                         struct sm_app_version *ret)
{
    const struct omap_node *rows = root->apps.rows;
    struct app_key key;
    const struct omap_cut start = {.key = sm_app_key_prefix(&key, APP_ROW_VERSION, name),
                                   .side = OMAP_BEFORE};
    struct omap_entry row;

    for (struct omap_place at = omap_first_after(rows, start);
         sm_app_row_read(at.item, start.key, &row); at = omap_next(rows, at)) {
        if (row.key.data[row.key.size - 1] == APP_PART_REST &&
            memcmp(row.value.data, id->bytes, RK_UUID_SIZE) == 0) {
            return sm_app_version_get(root, name, sm_app_key_number(row.key), ret);
        }
    }
    return false;
}

uint64_t sm_app_running_count(const struct sm_root *root, struct rk_bytes name,
                              const struct rk_uuid *id)
{
    struct app_key key;

    return omap_prefix_total(root->apps.orders, sm_app_key_of_running(&key, name, id)).count;
}

bool sm_app_version_is_in_use(const struct sm_root *root, struct rk_bytes name,
                              const struct sm_app_version *version)
{
    const struct app_status status = sm_app_status_get(root->apps.rows, name);

    return version->number == status.stable_number || version->number == status.unpromoted_number ||
           version->number == sm_rollout_get(root, name).pace.former_number ||
           sm_app_running_count(root, name, &version->id) > 0 ||
           sm_app_assigned_count(root, name, version->number, SM_APP_UNASSIGNED) > 0;
}

/* -- reports -- */

bool sm_app_report_get(const struct sm_root *root, struct rk_bytes node, struct rk_bytes service_id,
                       struct sm_app_report *ret)
{
    struct omap_entry row;
    struct app_key key;

    (void)sm_app_key_prefix(&key, APP_ORDER_INSTANCE, node);
    if (!sm_app_row_find(root->apps.orders, sm_app_key_add(&key, service_id), &row)) {
        return false;
    }
    struct sm_app_report report = {.app = row.value,
                                   .node = {.data = row.key.data + 1, .size = node.size},
                                   .service_id = sm_app_key_rest(row.key, node.size + 2)};
    if (!sm_app_row_find(root->apps.rows, sm_app_key_of_report(&key, APP_ROW_REPORT, &report),
                         &row)) {
        return false;
    }
    sm_app_outcome_read(&(struct rk_reader){.rest = row.value}, &report);
    report.modify_index = row.modify_index;
    if (row.lock_index >= APP_WAS_UNWELL) {
        report.unwell_ms = row.lock_index - APP_WAS_UNWELL;
    } else {
        report.joined_ms = row.lock_index;
    }
    if (sm_app_row_find(root->apps.rows, sm_app_key_of_report(&key, APP_ROW_DETAIL, &report),
                        &row)) {
        report.detail = row.value;
    }
    *ret = report;
    return true;
}

bool sm_app_reports_are_equal(const struct sm_app_report *a, const struct sm_app_report *b)
{
    return rk_bytes_equal(a->app, b->app) && rk_uuid_equal(&a->applied, &b->applied) &&
           rk_uuid_equal(&a->rejected, &b->rejected) && a->reason == b->reason &&
           rk_bytes_equal(a->detail, b->detail);
}

/* -- blocking queries -- */

raft_index sm_apps_deletion_index(const struct sm_root *root)
{
    return sm_app_rows_total(root->apps.rows, APP_ROW_GONE).index_max;
}

static raft_index row_index(const struct sm_root *root, struct rk_bytes key)
{
    struct omap_entry row;

    return sm_app_row_find(root->apps.rows, key, &row) ? row.modify_index : 0;
}

/* Every plan rewrites the rollout, but concerns only an instance whose own rows have changed too. An instance without a
 * report may have lost its assignment at any index, so every plan concerns it. */
static raft_index plan_index(const struct sm_root *root, struct rk_bytes name,
                             const struct sm_topic_instance *instance)
{
    const struct sm_app_report report = {
        .app = name, .node = instance->node, .service_id = instance->id};
    struct app_key key;
    const raft_index planned = row_index(root, sm_app_key(&key, APP_ROW_ROLLOUT, name));

    if (planned == 0 || instance->id.size == 0) {
        return planned;
    }
    const raft_index reported =
        row_index(root, sm_app_key_of_report(&key, APP_ROW_REPORT, &report));
    const raft_index assigned =
        row_index(root, sm_app_key_of_report(&key, APP_ROW_ASSIGNMENT, &report));
    return reported == 0 ? planned : rk_min_u64(planned, rk_max_u64(reported, assigned));
}

struct sm_topic_state sm_app_topic_state(const struct sm_root *root, const struct sm_topic *topic)
{
    struct app_key key;
    raft_index index = row_index(root, sm_app_key(&key, APP_ROW_STATUS, topic->key));

    if (index == 0) {
        return (struct sm_topic_state){.index = rk_max_u64(sm_apps_deletion_index(root), 1),
                                       .is_absent = true};
    }
    if (topic->instance != NULL) {
        index = rk_max_u64(index, plan_index(root, topic->key, topic->instance));
    }
    return (struct sm_topic_state){.index = index};
}

raft_index sm_app_document_index(const struct sm_root *root, struct rk_bytes name)
{
    static const struct sm_topic_instance unknown;
    const struct sm_topic topic = {.kind = SM_TOPIC_APP, .key = name, .instance = &unknown};

    return sm_app_topic_state(root, &topic).index;
}

/* The removal of a report leaves no index in the table, but that of its instance does in the catalog. */
raft_index sm_apps_index(const struct sm_root *root)
{
    return rk_max_u64(omap_total(root->apps.rows).index_max,
                      rk_max_u64(sm_catalog_index(root), sm_checks_index(root)));
}
