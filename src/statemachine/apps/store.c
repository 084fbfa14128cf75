/* A replaced or deleted row stays readable until sm_reclaim(), so a command may use it to the end. */
#include "statemachine/apps/store.h"

#include "base/assert.h"
#include "base/equal.h"
#include "base/min.h"
#include "statemachine/apps/chain.h"
#include "statemachine/apps/rows.h"
#include "statemachine/levels.h"

void sm_apps_init(struct sm_apps *apps, struct registry *registry)
{
    apps->registry = registry;
    rk_buf_init(&apps->cause, APP_CAUSE_SIZE_MAX);
    rk_buf_init(&apps->value, APP_CAUSE_SIZE_MAX + SM_APP_RECORD_SIZE_MAX);
}

void sm_apps_done(struct sm_apps *apps)
{
    rk_buf_done(&apps->cause);
    rk_buf_done(&apps->value);
}

void sm_apps_begin_entry(struct sm_apps *apps, raft_index index, uint64_t time_ms,
                         uint32_t feature_level)
{
    apps->has_guarantees = sm_rules_at(feature_level).has_guarantees;
    apps->has_evidence = sm_rules_at(feature_level).has_evidence;
    apps->records_unwell = sm_rules_at(feature_level).records_unwell;
    apps->index = index;
    apps->time_ms = time_ms;
    apps->is_removing_failed = false;
    rk_buf_reset(&apps->cause);
}

void sm_apps_annotate(struct sm_apps *apps, const struct sm_command_annotated *wrapper)
{
    sm_app_cause_write(&apps->cause, wrapper->wall_ms, &wrapper->author);
}

struct rk_bytes sm_apps_entry_cause(struct sm_apps *apps)
{
    if (apps->cause.size == 0) {
        sm_app_cause_write(&apps->cause, 0, &(struct sm_author){.has_accessor = false});
    }
    return rk_buf_bytes(&apps->cause);
}

static void put(struct sm_apps *apps, raft_index index, struct rk_bytes key, struct rk_bytes value)
{
    omap_put(&apps->rows,
             &(struct omap_entry){
                 .key = key, .value = value, .create_index = index, .modify_index = index});
}

void sm_apps_put_value(struct sm_apps *apps, struct omap_entry row)
{
    RK_ASSERT(!apps->value.overflowed);
    row.value = rk_buf_bytes(&apps->value);
    omap_put(&apps->rows, &row);
    rk_buf_reset(&apps->value);
}

void sm_apps_put_status(struct sm_apps *apps, struct rk_bytes name, const struct app_status *status)
{
    struct app_key key;

    rk_write_u64(&apps->value, status->stable_number);
    rk_write_u64(&apps->value, status->unpromoted_number);
    rk_write_u64(&apps->value, status->last_number);
    rk_write_u64(&apps->value, status->stable_index);
    rk_buf_append_byte(&apps->value, (uint8_t)status->fault);
    rk_buf_append(&apps->value, status->fault_detail.data, status->fault_detail.size);
    sm_apps_put_value(apps, (struct omap_entry){.key = sm_app_key(&key, APP_ROW_STATUS, name),
                                                .flags = status->good_index,
                                                .create_index = status->fence_index > 0
                                                                    ? status->fence_index
                                                                    : status->modify_index,
                                                .modify_index = status->modify_index,
                                                .lock_index = status->merged_index});
}

void sm_apps_record_deletion(struct sm_apps *apps, raft_index index)
{
    static const uint8_t letter = APP_ROW_GONE;

    put(apps, index, (struct rk_bytes){.data = &letter, .size = 1}, (struct rk_bytes){.size = 0});
}

/* -- reports -- */

void sm_apps_order_report(struct sm_apps *apps, const struct sm_app_report *report)
{
    struct app_key key;

    (void)sm_app_key_prefix(&key, APP_ORDER_INSTANCE, report->node);
    omap_put(&apps->orders, &(struct omap_entry){.key = sm_app_key_add(&key, report->service_id),
                                                 .value = report->app});
    (void)sm_app_key_of_running(&key, report->app, &report->applied);
    omap_put(&apps->orders, &(struct omap_entry){.key = sm_app_key_add_instance(
                                                     &key, report->node, report->service_id)});
}

static void report_erase(struct sm_apps *apps, const struct sm_app_report *old)
{
    struct app_key key;

    (void)omap_delete(&apps->rows, sm_app_key_of_report(&key, APP_ROW_REPORT, old));
    (void)omap_delete(&apps->rows, sm_app_key_of_report(&key, APP_ROW_DETAIL, old));
    (void)sm_app_key_of_running(&key, old->app, &old->applied);
    (void)omap_delete(&apps->orders, sm_app_key_add_instance(&key, old->node, old->service_id));
}

void sm_apps_remove_report(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes service_id)
{
    struct sm_app_report old;
    struct app_key key;

    if (apps->orders.root == NULL) {
        return;
    }
    if (sm_app_report_get(APPS_ROOT(apps), node, service_id, &old)) {
        sm_apps_follow_departure(apps, &old);
        sm_apps_unassign(apps, &old);
        report_erase(apps, &old);
        /* A settled app stays settled, and a catalog node may take thousands of instances with it. */
        if (omap_find(apps->orders.root, sm_app_key(&key, APP_ORDER_UNSETTLED, old.app)) != NULL) {
            sm_apps_order_unsettled(apps, old.app);
        }
    }
    (void)sm_app_key_prefix(&key, APP_ORDER_INSTANCE, node);
    (void)omap_delete(&apps->orders, sm_app_key_add(&key, service_id));
}

void sm_apps_report(struct sm_apps *apps, raft_index index, const struct sm_app_report *report)
{
    struct sm_app_report old = {.modify_index = 0};
    struct app_key key;

    if (sm_app_report_get(APPS_ROOT(apps), report->node, report->service_id, &old) &&
        sm_app_reports_are_equal(&old, report)) {
        return;
    }
    const bool is_first = !rk_bytes_equal(old.app, report->app);
    uint64_t joined_ms = old.joined_ms;
    if (is_first) {
        sm_apps_remove_report(apps, report->node, report->service_id);
        joined_ms = sm_apps_joined_ms(apps, report);
    } else {
        report_erase(apps, &old);
    }
    sm_app_outcome_write(&apps->value, report);
    sm_apps_put_value(apps,
                      (struct omap_entry){.key = sm_app_key_of_report(&key, APP_ROW_REPORT, report),
                                          .create_index = index,
                                          .modify_index = index,
                                          .lock_index = joined_ms});
    if (report->detail.size > 0) {
        put(apps, index, sm_app_key_of_report(&key, APP_ROW_DETAIL, report), report->detail);
    }
    sm_apps_order_report(apps, report);
    const bool has_switched = !is_first && !rk_uuid_equal(&old.applied, &report->applied);
    if (is_first) {
        sm_apps_follow_arrival(apps, report);
    } else if (old.unwell_ms != 0 && !(old.unwell_ms == SM_APP_HUNG && has_switched)) {
        sm_apps_mark_unwell(apps, &old, old.unwell_ms);
    }
    sm_apps_follow_report(apps, report, has_switched);
    sm_apps_order_unsettled(apps, report->app);
}

static void reports_remove_all(struct sm_apps *apps, struct rk_bytes name)
{
    struct app_key key;

    (void)omap_delete_prefix(&apps->rows, sm_app_key_prefix(&key, APP_ROW_REPORT, name));
    (void)omap_delete_prefix(&apps->rows, sm_app_key_prefix(&key, APP_ROW_DETAIL, name));
    (void)omap_delete_prefix(&apps->orders, sm_app_key_prefix(&key, APP_ORDER_RUNNING, name));
    sm_apps_unassign_all(apps, name);
}

/* -- definitions -- */

static uint64_t users_count(const struct sm_apps *apps, struct rk_bytes layer)
{
    struct app_key key;

    return omap_prefix_total(apps->orders.root, sm_app_key_prefix(&key, APP_ORDER_USER, layer))
        .count;
}

static struct rk_bytes successor_key(struct app_key *key,
                                     const struct sm_app_definition *definition)
{
    (void)sm_app_key_prefix(key, APP_ORDER_SUCCESSOR, definition->after);
    return sm_app_key_add(key, definition->name);
}

void sm_apps_order_definition(struct sm_apps *apps, const struct sm_app_definition *definition)
{
    struct app_key key;

    if (definition->after.size > 0) {
        omap_put(&apps->orders, &(struct omap_entry){.key = successor_key(&key, definition)});
    }
    for (uint32_t i = 0; i < definition->layers.count; i++) {
        (void)sm_app_key_prefix(&key, APP_ORDER_USER, definition->layers.items[i].name);
        omap_put(&apps->orders,
                 &(struct omap_entry){.key = sm_app_key_add(&key, definition->name)});
    }
}

void sm_apps_order_version(struct sm_apps *apps, struct rk_bytes name,
                           const struct sm_app_layers *layers)
{
    struct sm_app app;
    struct app_key key;
    const bool exists = sm_app_get(APPS_ROOT(apps), name, &app);

    RK_ASSERT(exists);
    for (uint32_t i = 0; i < layers->count; i++) {
        if (!sm_app_layers_have(&app.definition.layers, layers->items[i].name)) {
            omap_put(&apps->orders,
                     &(struct omap_entry){.key = sm_app_key(&key, APP_ORDER_FORMER, name)});
            return;
        }
    }
}

/* Gives up the layers of `old` that are not among `kept`. */
static void layers_release(struct sm_apps *apps, const struct sm_app_definition *old,
                           const struct sm_app_layers *kept)
{
    struct app_key key;

    for (uint32_t i = 0; i < old->layers.count; i++) {
        const struct rk_bytes layer = old->layers.items[i].name;
        if (sm_app_layers_have(kept, layer)) {
            continue;
        }
        (void)sm_app_key_prefix(&key, APP_ORDER_USER, layer);
        (void)omap_delete(&apps->orders, sm_app_key_add(&key, old->name));
        if (users_count(apps, layer) == 0) {
            (void)omap_delete(&apps->rows, sm_app_key(&key, APP_ROW_LAYER, layer));
        }
    }
}

static bool layers_fit(const struct sm_apps *apps, const struct sm_app_layers *old,
                       const struct sm_app_layers *layers)
{
    uint64_t count = sm_app_rows_total(apps->rows.root, APP_ROW_LAYER).count;
    uint64_t freed = 0;

    for (uint32_t i = 0; i < layers->count; i++) {
        count += users_count(apps, layers->items[i].name) == 0;
    }
    for (uint32_t i = 0; i < old->count; i++) {
        freed += !sm_app_layers_have(layers, old->items[i].name) &&
                 users_count(apps, old->items[i].name) == 1;
    }
    return count <= SM_APP_DISTINCT_LAYERS_MAX + freed;
}

static bool definition_is_stored(const struct sm_apps *apps, const struct sm_command_app_set *set)
{
    struct omap_entry row;
    struct app_key key;

    if (!sm_app_row_find(apps->rows.root, sm_app_key(&key, APP_ROW_DEFINITION, set->name), &row)) {
        return false;
    }
    struct rk_reader in = {.rest = row.value};
    (void)sm_app_cause_read(&in);
    return rk_bytes_equal(in.rest, set->record);
}

/* `old` is zeroed for a new app. */
static enum sm_reason define(struct sm_apps *apps, raft_index index,
                             const struct sm_command_app_set *set, const struct sm_app *old)
{
    const struct rk_bytes cause = sm_apps_entry_cause(apps);
    struct app_status status = sm_app_status_get(apps->rows.root, set->name);
    struct sm_app_definition definition = {.name = set->name};
    struct app_key key;

    sm_app_definition_read(&(struct rk_reader){.rest = set->record}, &definition);
    if ((old->create_index == 0 && sm_apps_count(APPS_ROOT(apps)) >= SM_APPS_MAX) ||
        !layers_fit(apps, &old->definition.layers, &definition.layers)) {
        return SM_TOO_MANY_SERVICES;
    }
    /* Two concurrent definitions can each pass the API's check, and form a cycle together. */
    if (!rk_bytes_equal(definition.after, old->definition.after) &&
        !sm_app_chain_of(APPS_ROOT(apps), &definition).is_valid) {
        return SM_INVALID_CHAIN;
    }
    for (uint32_t i = 0; i < definition.layers.count; i++) {
        const struct rk_bytes row =
            sm_app_key(&key, APP_ROW_LAYER, definition.layers.items[i].name);
        if (omap_find(apps->rows.root, row) == NULL) {
            put(apps, index, row, cause);
        }
    }
    layers_release(apps, &old->definition, &definition.layers);
    (void)omap_delete(&apps->orders, successor_key(&key, &old->definition));
    sm_apps_order_definition(apps, &definition);
    const bool has_new_service = !rk_bytes_equal(old->definition.service, definition.service);
    if (has_new_service) {
        reports_remove_all(apps, set->name); /* those instances could never replace them */
    }
    rk_buf_append(&apps->value, cause.data, cause.size);
    rk_buf_append(&apps->value, set->record.data, set->record.size);
    sm_apps_put_value(
        apps, (struct omap_entry){.key = sm_app_key(&key, APP_ROW_DEFINITION, set->name),
                                  .create_index = old->create_index > 0 ? old->create_index : index,
                                  .modify_index = index});
    sm_apps_order_version(apps, set->name, &old->definition.layers);
    /* The fault is dropped, because its detail may quote a layer that readers of this definition cannot read. */
    status.fault = SM_APP_OK;
    status.fault_detail.size = 0;
    status.modify_index = index;
    sm_apps_put_status(apps, set->name, &status);
    sm_apps_follow_definition(apps, set->name, has_new_service);
    return SM_DONE;
}

static void delete_app(struct sm_apps *apps, raft_index index, const struct sm_app_definition *old)
{
    struct app_key key;

    layers_release(apps, old, &(struct sm_app_layers){.count = 0});
    (void)omap_delete(&apps->orders, successor_key(&key, old));
    reports_remove_all(apps, old->name);
    (void)omap_delete_prefix(&apps->rows, sm_app_key_prefix(&key, APP_ROW_VERSION, old->name));
    (void)omap_delete(&apps->rows, sm_app_key(&key, APP_ROW_STATUS, old->name));
    (void)omap_delete(&apps->rows, sm_app_key(&key, APP_ROW_DEFINITION, old->name));
    (void)omap_delete(&apps->orders, sm_app_key(&key, APP_ORDER_FORMER, old->name));
    (void)omap_delete(&apps->rows, sm_app_key(&key, APP_ROW_ROLLOUT, old->name));
    (void)omap_delete(&apps->rows, sm_app_key(&key, APP_ROW_HOLD, old->name));
    (void)omap_delete_prefix(&apps->rows, sm_app_key_prefix(&key, APP_ROW_RUNS, old->name));
    (void)omap_delete(&apps->rows, sm_app_key(&key, APP_ROW_PASS, old->name));
    sm_apps_order_unsettled(apps, old->name);
    sm_apps_record_deletion(apps, index);
}

void sm_apps_set(struct sm_apps *apps, raft_index index, const struct sm_command_app_set *set,
                 struct sm_result *ret)
{
    struct sm_app old = {.create_index = 0};
    const bool exists = sm_app_get(APPS_ROOT(apps), set->name, &old);

    ret->modify_index = old.modify_index;
    if (set->has_cas && set->cas != old.modify_index) {
        ret->reason = SM_STALE_INDEX;
    } else if (set->record.size == 0 && !exists) {
        ret->reason = SM_KEY_MISSING;
    } else if (set->record.size == 0) {
        delete_app(apps, index, &old.definition);
        ret->modify_index = 0;
    } else if (!definition_is_stored(apps, set)) {
        ret->reason = define(apps, index, set, &old);
        ret->modify_index = ret->reason == SM_DONE ? index : old.modify_index;
    }
}

/* -- versions -- */

void sm_apps_erase_versions(struct sm_apps *apps, struct rk_bytes name, uint64_t first,
                            uint64_t last)
{
    struct app_key keys[2];

    (void)omap_delete_range(
        &apps->rows,
        (struct omap_cut){sm_app_key_of_version(&keys[0], name, first, APP_PART_DOCUMENT),
                          OMAP_BEFORE},
        (struct omap_cut){sm_app_key_of_version(&keys[1], name, last, APP_PART_REST), OMAP_AFTER});
}

void sm_apps_put_version(struct sm_apps *apps, struct rk_bytes name,
                         const struct sm_app_version *version)
{
    struct app_key key;

    sm_apps_order_version(apps, name, &version->layers);
    sm_app_version_write(&apps->value, version);
    sm_apps_put_value(apps, (struct omap_entry){.key = sm_app_key_of_version(
                                                    &key, name, version->number, APP_PART_REST),
                                                .flags = version->standing,
                                                .create_index = version->index,
                                                .modify_index = apps->index,
                                                .lock_index = version->cause_index});
}

static bool merge_is_current(const struct sm_apps *apps, raft_index index,
                             const struct sm_app_merged *merged, const struct app_status *status)
{
    struct omap_entry definition;
    struct app_key key;

    return sm_app_row_find(apps->rows.root, sm_app_key(&key, APP_ROW_DEFINITION, merged->name),
                           &definition) &&
           merged->definition_index == definition.modify_index &&
           merged->stable_number == status->stable_number &&
           merged->unpromoted_number == status->unpromoted_number &&
           merged->merged_index > status->merged_index &&
           merged->merged_index >= status->fence_index && merged->merged_index < index;
}

/* The leader raises the feature level just before it proposes a merge, which it made under the rules of the old level. */
static bool merge_overlooks_hold(const struct sm_apps *apps, const struct sm_app_merged *merged)
{
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(apps), merged->name);

    return apps->has_guarantees && !merged->has_hold && merged->change == SM_APP_NEW_VERSION &&
           merged->unpromoted_number != 0 && !sm_rollout_is_active(&rollout);
}

static bool merge_overlooks_freeze(const struct sm_apps *apps, const struct sm_app_merged *merged)
{
    struct sm_app app;

    return merged->change == SM_APP_NEW_VERSION &&
           sm_app_get(APPS_ROOT(apps), merged->name, &app) &&
           !sm_app_admits_version(APPS_ROOT(apps), &app, merged->version.cause_index);
}

static void hold_update(struct sm_apps *apps, const struct sm_app_merged *merged)
{
    struct sm_app_hold hold = merged->hold;

    if (merged->fault != SM_APP_OK || sm_app_hold_postpones(&hold)) {
        const struct sm_app_hold stored = sm_app_hold_get(apps->rows.root, merged->name);
        hold = merged->fault == SM_APP_OK ? hold
                                          : (struct sm_app_hold){.gate_report = stored.gate_report};
        hold.record = stored.record;
        hold.has_held = stored.has_held;
    }
    sm_apps_put_hold(apps, merged->name, &hold);
}

/* Records how recently the current and the stable version agreed with the keys. */
static void indexes_update(struct app_status *status, const struct sm_app_merged *merged)
{
    const bool is_postponed = sm_app_hold_postpones(&merged->hold);
    const bool is_stable = merged->change == SM_APP_BACK_TO_STABLE ||
                           (merged->change != SM_APP_NEW_VERSION && status->unpromoted_number == 0);

    status->merged_index = merged->merged_index;
    if (merged->fault != SM_APP_OK || (is_postponed && merged->change != SM_APP_BACK_TO_STABLE)) {
        return;
    }
    status->good_index = is_stable && (merged->hold.has_held || is_postponed)
                             ? rk_min_u64(status->stable_index, merged->merged_index)
                             : merged->merged_index;
    if (is_stable) {
        status->stable_index = status->good_index;
    }
}

void sm_apps_merged(struct sm_apps *apps, raft_index index, const struct sm_app_merged *merged)
{
    struct app_status status = sm_app_status_get(apps->rows.root, merged->name);
    struct sm_app_version version;

    if (!merge_is_current(apps, index, merged, &status)) {
        return;
    }
    status.modify_index = index;
    if (merge_overlooks_hold(apps, merged) || merge_overlooks_freeze(apps, merged)) {
        sm_apps_put_status(apps, merged->name, &status); /* makes the leader merge again */
        return;
    }
    if (merged->change == SM_APP_NEW_PROVENANCE ||
        (merged->change == SM_APP_BACK_TO_STABLE && !sm_app_hold_postpones(&merged->hold))) {
        const uint64_t number = merged->change == SM_APP_BACK_TO_STABLE
                                    ? status.stable_number
                                    : sm_app_current_number(&status);
        if (!sm_app_version_get(APPS_ROOT(apps), merged->name, number, &version)) {
            return;
        }
        version.layers = merged->version.layers;
        version.sources = merged->version.sources;
        sm_apps_put_version(apps, merged->name, &version);
    }
    indexes_update(&status, merged);
    hold_update(apps, merged);
    status.fault = merged->fault;
    status.fault_detail = merged->fault_detail;
    sm_apps_put_status(apps, merged->name, &status);
    sm_apps_follow_merge(apps, merged);
    sm_apps_evict(apps, merged->name, merged->keep);
}
