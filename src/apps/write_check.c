#include "apps/write_check.h"

#include <stdlib.h>

#include "apps/attempt.h"
#include "apps/merger.h"
#include "apps/sample.h"
#include "base/equal.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/key_visitor.h"

enum { USER_STEPS = 60, APP_STEPS = 200, LAYER_STEPS = 10, HOLD_BYTE_STEPS = 2 };

/* ---- the changes of a command ---- */

struct collection {
    const struct sm_root *root;
    struct app_changes *changes;
};

static bool stop(void *context, struct rk_bytes app_name)
{
    (void)context;
    (void)app_name;
    return false;
}

bool app_write_check_is_used(const struct sm_root *root, struct rk_bytes key, bool is_prefix)
{
    return !sm_apps_visit_users(root, key, is_prefix, stop, NULL);
}

static void change_add(const struct collection *collection, struct app_change change)
{
    if (app_write_check_is_used(collection->root, change.key, change.is_prefix)) {
        app_changes_add(collection->changes, change);
    }
}

static bool store_add(void *context, const struct sm_schema_value *value)
{
    change_add(context,
               (struct app_change){.key = value->key, .value = value->value, .is_refusable = true});
    return true;
}

static bool deletion_add(void *context, struct rk_bytes key, enum sm_deletion deletion)
{
    change_add(context, (struct app_change){.key = key,
                                            .is_deletion = true,
                                            .is_prefix = deletion == SM_DELETION_PREFIX});
    return true;
}

void app_write_check_collect(const struct sm_root *root, const struct sm_command *command,
                             struct app_changes *ret)
{
    app_changes_init(ret);
    if (root->apps.rows == NULL) {
        return;
    }
    struct collection collection = {.root = root, .changes = ret};
    const struct sm_key_visitor visitor = {.root = root,
                                           .context = &collection,
                                           .on_store = store_add,
                                           .on_delete = deletion_add,
                                           .is_relevant = app_write_check_is_used,
                                           .omits_skipped = true};
    (void)sm_command_visit_keys(&visitor, command);
    app_changes_seal(ret);
}

/* ---- the apps that use them ---- */

bool app_set_has(const struct app_set *set, struct rk_bytes name)
{
    for (uint32_t i = 0; i < set->count; i++) {
        if (rk_bytes_equal(set->names[i], name)) {
            return true;
        }
    }
    return false;
}

struct guard {
    const struct app_changes *changes;
    const struct app_set *merged;
    struct app_trial trial;
    int64_t reserved_steps; /* not spent on finding apps, so that some are checked */
    struct rk_buf names;    /* struct rk_bytes; the budget limits their number */
    bool is_incomplete;
};

static bool user_add(void *context, struct rk_bytes app_name)
{
    struct guard *guard = context;

    rk_buf_append(&guard->names, &app_name, sizeof(app_name));
    (void)schema_budget_spend(&guard->trial.budget, USER_STEPS);
    guard->is_incomplete = guard->trial.budget.steps < guard->reserved_steps;
    return !guard->is_incomplete;
}

static void users_add(struct guard *guard, const struct rk_buf *list)
{
    const struct app_change *changes = (const void *)list->data;

    for (size_t i = 0; i < list->size / sizeof(*changes) && !guard->is_incomplete; i++) {
        (void)sm_apps_visit_users(guard->trial.root, changes[i].key, changes[i].is_prefix, user_add,
                                  guard);
    }
}

static int name_compare(const void *a, const void *b)
{
    return rk_bytes_compare(*(const struct rk_bytes *)a, *(const struct rk_bytes *)b);
}

/* Leaves distinct, sorted names in guard->names, and returns their number. */
static size_t users_find(struct guard *guard)
{
    size_t kept_count = 0;

    users_add(guard, &guard->changes->keys);
    users_add(guard, &guard->changes->prefixes);
    struct rk_bytes *names = (void *)guard->names.data;
    const size_t count = guard->names.size / sizeof(*names);
    if (count > 0) {
        qsort(names, count, sizeof(*names), name_compare);
    }
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || !rk_bytes_equal(names[kept_count - 1], names[i])) {
            names[kept_count++] = names[i];
        }
    }
    return kept_count;
}

/* ---- verdicts ---- */

/* How the changes concern one app. */
struct exposure {
    struct rk_bytes key; /* the first refusable change of a guarded layer, or empty */
    bool has_others;     /* there may also be changes that cannot be refused */
};

static void exposure_add(struct exposure *exposure, const struct sm_app_layer *layer,
                         const struct app_change *change)
{
    if (!change->is_refusable || !layer->is_guarded) {
        exposure->has_others = true;
    } else if (exposure->key.size == 0) {
        exposure->key = change->is_prefix ? layer->name : change->key;
    }
}

static struct exposure exposure_of(struct guard *guard, const struct sm_app_layers *layers)
{
    const struct app_change *prefixes = (const void *)guard->changes->prefixes.data;
    const size_t prefixes_count = guard->changes->prefixes.size / sizeof(*prefixes);
    struct exposure exposure = {.has_others = false};

    for (uint32_t i = 0; i < layers->count; i++) {
        const struct sm_app_layer *layer = &layers->items[i];
        const struct app_change *change = NULL;
        while (schema_budget_spend(&guard->trial.budget, LAYER_STEPS + prefixes_count) &&
               (change = app_changes_next(guard->changes, layer->name, change)) != NULL &&
               (app_layer_is_folder(layer) || change->key.size == layer->name.size)) {
            exposure_add(&exposure, layer, change);
        }
        for (size_t k = 0; k < prefixes_count; k++) {
            if (rk_bytes_has_prefix(layer->name, prefixes[k].key) ||
                (app_layer_is_folder(layer) && rk_bytes_has_prefix(prefixes[k].key, layer->name))) {
                exposure_add(&exposure, layer, &prefixes[k]);
            }
        }
    }
    return exposure;
}

static bool is_exhausted(const struct guard *guard)
{
    return guard->trial.budget.steps < 0 || guard->trial.compile_steps > 2 * SCHEMA_COMPILE_STEPS;
}

/* Replaces *merge. The result is meaningless if the budget is exhausted afterwards. */
static bool merges(struct guard *guard, const struct sm_app *app, const struct app_changes *changes,
                   bool is_refusable_only, struct app_merge *merge)
{
    guard->trial.changes = changes;
    guard->trial.is_refusable_only = is_refusable_only;
    app_merge_done(merge);
    app_merge_try(&guard->trial, &app->definition, merge);
    return merge->fault == SM_APP_OK;
}

static bool has_hold(const struct sm_root *root, const struct sm_app *app)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);

    return app->hold.has_held || sm_rollout_holds_back(&rollout, app);
}

static enum app_outcome hold_judge(struct guard *guard, const struct sm_app *app,
                                   struct app_merge *merge)
{
    const struct sm_root *root = guard->trial.root;
    const struct rk_bytes name = app->definition.name;
    struct sm_app_version pending = {.number = 0};
    struct sm_app_version stable;
    struct sm_app_layers layers;

    if (!has_hold(root, app) || !sm_app_version_get(root, name, app->stable_number, &stable)) {
        return APP_UNHARMED;
    }
    (void)sm_app_version_get(root, name, app->unpromoted_number, &pending);
    if (!schema_budget_spend(&guard->trial.budget,
                             HOLD_BYTE_STEPS * (merge->document.size + stable.document.size +
                                                pending.document.size + app->hold.record.size))) {
        return APP_UNHARMED;
    }
    app_attempt_make(&guard->trial, app, false, merge, &layers);
    if (merge->fault == SM_APP_SCHEMA) {
        return APP_HARMED;
    }
    return merge->held.count > 0 ? APP_HELD : APP_UNHARMED;
}

/* A command is refused only if its refusable changes alone would also break the app. Otherwise a valid write could make
 * the confirmed deletions in its transaction refusable. */
static enum app_outcome app_judge(struct guard *guard, const struct sm_app *app,
                                  struct exposure exposure, struct app_merge *merge)
{
    struct app_merge other = {.fault = SM_APP_OK};
    enum app_outcome outcome = APP_UNHARMED;
    const bool is_merged =
        guard->merged != NULL && app_set_has(guard->merged, app->definition.name);

    /* A sample can miss the key that keeps an app broken. */
    if (!has_hold(guard->trial.root, app) &&
        (is_merged || (app->fault == SM_APP_OK &&
                       app_sample_merges(&guard->trial, guard->changes, &app->definition)))) {
        return APP_UNHARMED;
    }
    if (merges(guard, app, guard->changes, false, merge)) {
        return hold_judge(guard, app, merge);
    }
    if (merges(guard, app, NULL, false, &other)) {
        outcome = exposure.key.size > 0 ? APP_REFUSED : APP_HARMED;
    } else if (!is_exhausted(guard)) {
        outcome = APP_STILL_BROKEN;
    }
    if (outcome == APP_REFUSED && exposure.has_others) {
        if (merges(guard, app, guard->changes, true, &other) || guard->trial.budget.steps < 0) {
            outcome = APP_HARMED;
        } else {
            const struct app_merge whole = *merge;
            *merge = other;
            other = whole;
        }
    }
    app_merge_done(&other);
    return outcome;
}

bool app_write_check_refuses(const struct sm_root *root, const struct app_changes *changes,
                             const struct sm_app_definition *definition)
{
    struct guard guard = {.changes = changes, .trial = {.root = root, .budget = {APP_MERGE_STEPS}}};
    const struct sm_app app = {.definition = *definition}; /* held settings never cause a refusal */
    const struct exposure exposure = exposure_of(&guard, &definition->layers);
    struct app_merge merge = {.fault = SM_APP_OK};
    const bool refuses =
        exposure.key.size > 0 && app_judge(&guard, &app, exposure, &merge) == APP_REFUSED;

    app_merge_done(&merge);
    return refuses;
}

/* Checks either the apps that can refuse the command, or the others. */
static void apps_judge(struct guard *guard, size_t count, bool can_refuse, struct app_verdict *ret)
{
    const struct rk_bytes *names = (const void *)guard->names.data;
    struct app_merge merge = {.fault = SM_APP_OK};
    struct sm_app app;

    for (size_t i = 0; i < count && ret->outcome < APP_REFUSED && !is_exhausted(guard); i++) {
        if (!schema_budget_spend(&guard->trial.budget, APP_STEPS) ||
            !sm_app_get(guard->trial.root, names[i], &app)) {
            continue;
        }
        const struct exposure exposure = exposure_of(guard, &app.definition.layers);
        const enum app_outcome outcome = (exposure.key.size > 0) == can_refuse
                                             ? app_judge(guard, &app, exposure, &merge)
                                             : APP_UNHARMED;
        if (outcome > ret->outcome) {
            app_merge_done(&ret->merge);
            *ret = (struct app_verdict){
                .outcome = outcome, .app = app, .merge = merge, .key = exposure.key};
            merge = (struct app_merge){.fault = SM_APP_OK};
        } else if (outcome == APP_HARMED && ret->others.count < APP_SET_MAX) {
            ret->others.names[ret->others.count++] = names[i];
        }
    }
    app_merge_done(&merge);
}

void app_write_check_judge(const struct sm_root *root, const struct app_changes *changes,
                           const struct app_set *merged, int64_t steps, struct app_verdict *ret)
{
    struct guard guard = {.changes = changes,
                          .merged = merged,
                          .trial = {.root = root, .budget = {steps}},
                          .reserved_steps = steps / 2};

    *ret = (struct app_verdict){.outcome = APP_UNHARMED};
    rk_buf_init(&guard.names, SIZE_MAX);
    const size_t count = users_find(&guard);
    /* In this order, apps that anyone with read permission can define do not use up the budget of the others. */
    apps_judge(&guard, count, true, ret);
    apps_judge(&guard, count, false, ret);
    if (ret->outcome == APP_UNHARMED && (guard.is_incomplete || is_exhausted(&guard))) {
        ret->outcome = APP_UNCHECKED;
    }
    rk_buf_done(&guard.names);
}
