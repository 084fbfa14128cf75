#include "api/apps/app_blame.h"

#include "api/apps/app_rewind.h"
#include "apps/held.h"
#include "apps/json.h"
#include "apps/merge.h"
#include "apps/order.h"
#include "statemachine/versions/versions.h"

/* A failing check alone is no evidence against a version that is older than this. */
enum { RECENT_MS = 60 * 60 * 1000 };

static void blame_add(struct app_blame *blame, raft_index index, bool is_certain)
{
    for (uint32_t i = 0; i < blame->count; i++) {
        if (blame->writes[i].index == index) {
            blame->writes[i].is_certain |= is_certain;
            return;
        }
    }
    if (index != 0 && blame->count < APP_BLAME_WRITES_MAX) {
        blame->writes[blame->count++] = (struct app_blamed_write){index, is_certain};
    }
}

/* An app's layers as they were after `index`. */
struct past {
    const struct sm_app *app;
    struct app_trial trial;
    raft_index index;
    uint32_t undone_count;
    uint32_t keys_count;
    struct document *document; /* NULL if they cannot be merged */
};

/* Returns false if the result is unknown. */
static bool past_merge(struct past *past)
{
    const struct sm_root *root = past->trial.root;
    const struct sm_app_layers *layers = &past->app->definition.layers;
    struct app_changes changes;
    struct app_merge merge;
    bool is_known = true;

    document_free(past->document);
    past->document = NULL;
    app_changes_init(&changes);
    for (uint32_t i = 0; is_known && i < layers->count; i++) {
        const struct rk_bytes layer = layers->items[i].name;
        is_known = sm_app_layer_index(root, layer) <= past->index ||
                   app_rewind_layer(root, layer, past->index, &changes, &past->keys_count);
    }
    if (is_known) {
        app_changes_seal(&changes);
        past->trial.changes = &changes;
        app_merge_try(&past->trial, &past->app->definition, &merge);
        past->trial.changes = NULL;
        is_known = schema_budget_spend(&past->trial.budget, 0);
        if (merge.fault == SM_APP_OK) {
            past->document = app_json_parse(rk_buf_bytes(&merge.document));
        }
        app_merge_done(&merge);
    }
    app_changes_done(&changes);
    return is_known;
}

/* Undoes one more write, whose index is then past->index + 1. Stops at the definition, because earlier writes to a layer
 * that it added never reached the app. */
static bool past_undo(struct past *past)
{
    const struct sm_root *root = past->trial.root;
    const struct sm_app_layers *layers = &past->app->definition.layers;
    raft_index latest = 0;

    for (uint32_t i = 0; i < layers->count; i++) {
        const struct rk_bytes layer = layers->items[i].name;
        const struct sm_versions_query query = {.scope = {layer, sm_app_layer_is_folder(layer)},
                                                .since_index = past->app->modify_index,
                                                .after_position =
                                                    sm_versions_position_after(root, past->index)};
        struct sm_version version = {.index = sm_app_layer_index(root, layer)};
        if (version.index <= past->index || sm_versions_log(root, &query, &version, 1) == 1) {
            latest = version.index > latest ? version.index : latest;
        }
    }
    if (latest <= past->app->modify_index || past->undone_count++ == APP_BLAME_WRITES_MAX) {
        return false;
    }
    past->index = latest - 1;
    return past_merge(past);
}

static void fault_blame(struct past *past, struct app_blame *blame)
{
    while (past_undo(past)) {
        if (past->document != NULL) {
            blame_add(blame, past->index + 1, true);
            return;
        }
    }
    if (!past->trial.root->versions.state.is_enabled) {
        blame_add(blame, sm_app_cause(past->trial.root, past->app).index, false);
    }
}

/* Keeps the settings that have the same value in `document` as in `keys`, or with !is_same those that differ. */
static void settings_keep(struct app_paths *settings, const struct document *stable,
                          const struct document *keys, const struct document *document,
                          bool is_same)
{
    const struct document_node *base = document_root(stable);
    size_t count = 0;

    for (size_t i = 0; i < settings->count; i++) {
        const struct rk_bytes path = settings->at[i].path;
        if (is_same == (app_setting_digest(base, document_root(keys), path) ==
                        app_setting_digest(base, document_root(document), path))) {
            settings->at[count++] = settings->at[i];
        }
    }
    settings->count = count;
}

/* Removes the settings whose writes it finds from `held`. */
static void held_trace(struct past *past, const struct document *stable, struct app_paths *held,
                       struct app_blame *blame)
{
    struct document *keys = past->document;

    past->document = NULL;
    settings_keep(held, stable, keys, stable, false); /* a revert may not be merged yet */
    while (held->count > 0 && past_undo(past)) {
        const size_t count = held->count;
        if (past->document != NULL) {
            settings_keep(held, stable, keys, past->document, true);
        }
        if (held->count < count) {
            blame_add(blame, past->index + 1, true);
        }
    }
    document_free(keys);
}

static void held_blame(struct past *past, const struct sm_rollout *rollout, struct app_blame *blame)
{
    const struct sm_root *root = past->trial.root;
    const struct sm_app *app = past->app;
    struct sm_app_version version = {.number = 0};
    struct app_paths held;

    if (!sm_app_version_get(root, app->definition.name, app->stable_number, &version)) {
        return;
    }
    struct document *stable = app_json_parse(version.document);
    app_held_list(root, app, &held);
    if (stable != NULL) {
        held_trace(past, stable, &held, blame);
    }
    /* The last rollout says nothing about settings that a predecessor holds back. */
    if (held.count > 0 && blame->count == 0 && !app_held_is_only_inherited(app) &&
        rollout->state >= SM_ROLLOUT_FAILED && rollout->state <= SM_ROLLOUT_ROLLED_BACK &&
        rollout->number != app->stable_number) {
        blame_add(blame, rollout->cause_index, false);
    }
    app_paths_done(&held);
    document_free(stable);
}

void app_blame_settings(const struct sm_root *root, const struct sm_app *app,
                        struct app_blame *blame)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    struct past past = {.app = app,
                        .trial = {.root = root, .budget = {APP_MERGE_STEPS}},
                        .index = root->last_applied};

    if (app->fault == SM_APP_OK && !app->hold.has_held && !sm_rollout_holds_back(&rollout, app)) {
        return;
    }
    const bool is_known = past_merge(&past);
    if (past.document != NULL) {
        held_blame(&past, &rollout, blame);
    } else if (is_known) {
        fault_blame(&past, blame);
    }
    document_free(past.document);
}

/* Instances that are still recovering from a failed candidate must not implicate the stable version. */
static bool has_later_write(const struct app_blame *blame, raft_index index)
{
    return blame->count > 0 && blame->writes[0].index > index;
}

void app_blame_instance(const struct sm_root *root, const struct sm_app *app,
                        const struct sm_app_instance *instance, uint64_t wall_ms,
                        struct app_blame *blame)
{
    const struct rk_bytes name = app->definition.name;
    const bool has_rejected = instance->rejected_number == app->stable_number;
    const bool is_failing =
        instance->applied_number == app->stable_number && instance->own_health == SM_APP_CRITICAL;
    struct sm_app_version version = {.number = 0};
    uint64_t number = app->stable_number;

    if (!has_rejected && !is_failing) {
        return;
    }
    /* Later versions inherit the fault of the first one that the instance could not run. */
    uint64_t previous = sm_app_stable_before(root, name, number);
    while (instance->applied_number != 0 && previous > instance->applied_number) {
        number = previous;
        previous = sm_app_stable_before(root, name, number);
    }
    if (previous != 0 && sm_app_version_get(root, name, number, &version) &&
        !has_later_write(blame, version.cause_index) &&
        (has_rejected || version.wall_ms + RECENT_MS > wall_ms)) {
        blame_add(blame, version.cause_index, false);
    }
}
