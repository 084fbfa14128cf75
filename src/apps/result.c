#include "apps/result.h"

#include "apps/attempt.h"
#include "apps/json.h"
#include "apps/paths.h"
#include "base/equal.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/apps/sources_format.h"

static bool layers_are_equal(const struct sm_app_layers *a, const struct sm_app_layers *b)
{
    bool is_equal = a->count == b->count;

    for (uint32_t i = 0; is_equal && i < a->count; i++) {
        is_equal = rk_bytes_equal(a->items[i].name, b->items[i].name) &&
                   a->items[i].is_optional == b->items[i].is_optional &&
                   a->items[i].is_mixed == b->items[i].is_mixed &&
                   a->items[i].format == b->items[i].format;
    }
    return is_equal;
}

/* `current_number`: the version that needs no successor if it has the same document. */
static enum sm_app_change change_of(const struct sm_root *root, const struct sm_app *app,
                                    uint64_t current_number, const struct sm_app_version *result)
{
    struct sm_app_version old;

    if (sm_app_version_get(root, app->definition.name, current_number, &old) &&
        sm_app_versions_are_alike(&old, result)) {
        return rk_bytes_equal(old.sources, result->sources) &&
                       layers_are_equal(&old.layers, &result->layers)
                   ? SM_APP_KEEP_VERSION
                   : SM_APP_NEW_PROVENANCE;
    }
    if (app->unpromoted_number > 0 &&
        sm_app_version_get(root, app->definition.name, app->stable_number, &old) &&
        sm_app_versions_are_alike(&old, result)) {
        return SM_APP_BACK_TO_STABLE;
    }
    return SM_APP_NEW_VERSION;
}

/* Without a record, the pending version says all that is needed as long as the keys still merge into it. */
static bool needs_record(const struct sm_root *root, const struct sm_app *app,
                         const struct app_merge *merge)
{
    struct sm_app_version pending;

    return merge->fault == SM_APP_OK && app->stable_number > 0 &&
           (app->hold.record.size > 0 || app->definition.after.size > 0 ||
            (sm_app_version_get(root, app->definition.name, app->unpromoted_number, &pending) &&
             !rk_bytes_equal(pending.document, rk_buf_bytes(&merge->document))));
}

/* Replaces a new version with a note that it has to wait. */
static void change_postpone(const struct app_merge *merge, bool is_deferred,
                            struct sm_app_merged *item)
{
    item->change = merge->gate.retracts ? SM_APP_BACK_TO_STABLE : SM_APP_KEEP_VERSION;
    item->has_hold = true;
    item->hold = (struct sm_app_hold){.is_deferred = is_deferred,
                                      .is_waiting = !is_deferred,
                                      .inherits = item->hold.inherits,
                                      .gate_report = item->hold.gate_report};
}

static void change_decide(const struct sm_root *root, const struct sm_app *app,
                          const struct app_merge *merge, struct sm_app_merged *item)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    /* The record takes over from a pending version whose rollout has ended. */
    const uint64_t unpromoted_number =
        item->has_hold && !sm_rollout_is_active(&rollout) ? 0 : app->unpromoted_number;
    struct sm_app_version stable;

    if (item->hold.has_held && sm_app_version_get(root, item->name, app->stable_number, &stable) &&
        rk_bytes_equal(stable.document, item->version.document)) {
        item->version = stable; /* its sources are more complete than composed ones */
    }
    item->change =
        change_of(root, app, app->unpromoted_number > 0 ? unpromoted_number : app->stable_number,
                  &item->version);
    const bool is_deferred = sm_rollout_defers_changes(&rollout) ||
                             !sm_app_admits_version(root, app, sm_app_cause(root, app).index);
    if (item->change == SM_APP_NEW_VERSION && (is_deferred || merge->gate.is_closed)) {
        change_postpone(merge, is_deferred, item);
    }
}

/* Whether `earlier` has all the settings in which `result` differs from `stable`. */
static bool has_changes_of(const struct sm_app_version *earlier,
                           const struct sm_app_version *stable, const struct sm_app_version *result)
{
    struct document *old = app_json_parse(earlier->document);
    struct document *before = app_json_parse(stable->document);
    struct document *after = app_json_parse(result->document);
    bool has_all = old != NULL && before != NULL && after != NULL;

    if (has_all) {
        struct app_paths changed;
        app_paths_compare(document_root(before), document_root(after), &changed);
        for (size_t i = 0; has_all && i < changed.count; i++) {
            has_all = app_path_digest(document_root(old), changed.at[i].path) ==
                      app_path_digest(document_root(after), changed.at[i].path);
        }
        app_paths_done(&changed);
    }
    document_free(after);
    document_free(before);
    document_free(old);
    return has_all;
}

/* If the last write is already stable, as after a hotfix, the new version consists of older changes. It takes the author of
 * the candidate that had them. If a hotfix has overtaken changes that no candidate had, their author is unknown. */
static void author_correct(const struct sm_root *root, const struct sm_app *app,
                           struct sm_app_version *result)
{
    const struct rk_bytes name = app->definition.name;
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    struct sm_app_version earlier = {.number = UINT64_MAX};
    struct sm_app_version stable;
    bool is_found = false;

    if (!sm_app_version_get(root, name, app->stable_number, &stable) ||
        stable.cause_index != result->cause_index) {
        return;
    }
    /* The versions of another definition may have had other readers. */
    while (!is_found && sm_app_version_before(root, name, earlier.number, &earlier) &&
           earlier.index > app->modify_index) {
        is_found =
            earlier.standing == SM_APP_UNPROMOTED && earlier.cause_index < result->cause_index;
    }
    if (is_found && has_changes_of(&earlier, &stable, result)) {
        result->author = earlier.author;
    } else if (rollout.state == SM_ROLLOUT_SUCCEEDED && rollout.steps.count == 0) {
        result->author = (struct sm_author){.has_accessor = false};
    }
}

void app_result_make(const struct sm_root *root, const struct sm_app *app, struct app_merge *merge,
                     const struct rk_uuid *id, uint64_t wall_ms, struct sm_app_merged *ret)
{
    const bool has_hold = needs_record(root, app, merge);
    struct sm_app_layers layers = app->definition.layers;

    if (has_hold) {
        app_attempt_make(&(struct app_trial){.root = root,
                                             .changes = merge->changes,
                                             .budget = {APP_MERGE_STEPS}},
                         app, true, merge, &layers);
    }
    *ret = (struct sm_app_merged){.name = app->definition.name,
                                  .definition_index = app->modify_index,
                                  .merged_index = root->last_applied,
                                  .stable_number = app->stable_number,
                                  .unpromoted_number = app->unpromoted_number,
                                  .fault = merge->fault,
                                  .keep = SM_APP_VERSIONS_MAX};
    if (merge->fault != SM_APP_OK) {
        ret->fault_detail = rk_bytes_of(merge->detail);
        return;
    }
    const struct sm_app_cause cause = sm_app_cause(root, app);
    ret->version = (struct sm_app_version){.id = *id,
                                           .cause_index = cause.index,
                                           .wall_ms = cause.wall_ms > 0 ? cause.wall_ms : wall_ms,
                                           .author = cause.author,
                                           .layers = layers,
                                           .document = rk_buf_bytes(&merge->document),
                                           .sources = rk_buf_bytes(&merge->sources)};
    ret->has_hold = has_hold;
    ret->hold = (struct sm_app_hold){.record = rk_buf_bytes(&merge->record),
                                     .has_held = merge->held.count > 0,
                                     .inherits = merge->gate.inherits,
                                     .gate_report = rk_buf_bytes(&merge->gate.report)};
    change_decide(root, app, merge, ret);
    if (ret->change == SM_APP_NEW_VERSION) {
        author_correct(root, app, &ret->version);
    }
}
