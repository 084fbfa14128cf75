#include "api/app_warnings.h"

#include "api/app_access.h"
#include "api/warning.h"
#include "apps/sample.h"
#include "statemachine/apps/freeze.h"

/* Leaves room for the note about omissions. */
enum { HEADER_LINE_SIZE_MAX = WARNINGS_SIZE_MAX - 40 };

void app_warnings_send(struct api_call *call, const struct app_warnings *warnings)
{
    char line[APP_WARNING_SIZE];

    for (uint32_t i = 0; app_warnings_line(warnings, i, line); i++) {
        line[HEADER_LINE_SIZE_MAX] = '\0';
        for (char *at = line; *at != '\0'; at++) {
            *at = (char)(*at == ';' ? ':' : (uint8_t)*at > '~' ? '?' : *at);
        }
        warning_add(call, line);
    }
}

bool app_warnings_collect(const struct api_access *access, struct app_trial *trial,
                          const struct sm_app_definition *definition)
{
    struct sm_app_definition readable = *definition;
    struct app_merge merge;

    trial->is_partial = app_access_reduce(access, &readable);
    trial->has_hidden_schema = readable.schema.size < definition->schema.size;
    trial->has_left_out_keys = false;
    app_merge_try(trial, &readable, &merge);
    const bool merges = merge.fault == SM_APP_OK && trial->budget.steps >= 0;
    app_merge_done(&merge);
    return merges && !trial->is_partial && !trial->has_left_out_keys;
}

void app_warnings_report(struct rk_json *json, const struct api_access *access,
                         const struct sm_root *root, const struct sm_app_definition *definition)
{
    struct app_warnings warnings = {.count = 0};
    struct app_trial trial = {.root = root, .budget = {APP_MERGE_STEPS}, .warnings = &warnings};

    app_warnings_collect(access, &trial, definition);
    if (warnings.count > 0) {
        warnings.is_incomplete |= trial.budget.steps < 0;
        app_warnings_render(&warnings, json);
    }
    app_warnings_done(&warnings);
}

/* -- writes -- */

/* Every write of a layer pays for this, and the apps that share a layer mostly share its warnings. */
enum {
    VISITS_MAX = 2000,
    PREDICTION_STEPS = SCHEMA_BUDGET_STEPS,
};

struct prediction {
    const struct api_call *call;
    const struct app_changes *changes;
    struct app_trial trial;
    struct app_prediction *result;
    struct app_set examined;
    uint32_t visits_count;
    bool has_frozen;
};

static void app_predict(struct prediction *it, const struct sm_app_definition *definition)
{
    struct app_prediction *result = it->result;
    struct app_warnings before = {.count = 0};
    struct app_warnings after = {.count = 0};

    /* With Spring's rules, any key of a folder may activate a profile or belong to a list. */
    it->trial.folder_keys_max = definition->is_spring ? 0 : APP_SAMPLE_KEYS;
    it->trial.changes = it->changes;
    it->trial.warnings = &after;
    it->trial.is_quiet_on_unchanged_files = true;
    if (app_warnings_collect(it->call->access, &it->trial, definition)) {
        result->merged.names[result->merged.count++] = definition->name;
    }
    if (after.count > 0) {
        it->trial.changes = NULL;
        it->trial.warnings = &before;
        it->trial.is_quiet_on_unchanged_files = false;
        app_warnings_collect(it->call->access, &it->trial, definition);
        app_warnings_subtract(&after, &before);
    }
    /* Without all of the earlier warnings, old ones would pass for new. */
    if (it->trial.budget.steps >= 0) {
        for (uint32_t i = 0; i < after.count; i++) {
            app_warnings_add(&result->warnings, after.items[i]);
        }
        result->warnings.is_incomplete |= after.is_incomplete;
    }
    it->trial.warnings = NULL;
    app_warnings_done(&before);
    app_warnings_done(&after);
}

static bool user_visit(void *context, struct rk_bytes name)
{
    struct prediction *it = context;
    struct sm_app app;

    if (!app_set_has(&it->examined, name) && sm_app_get(it->call->root, name, &app) &&
        app_access_shows(it->call->access, &app.definition)) {
        it->examined.names[it->examined.count++] = name;
        app_predict(it, &app.definition);
    }
    return it->examined.count < APP_SET_MAX && ++it->visits_count < VISITS_MAX &&
           it->trial.budget.steps > it->trial.compile_steps;
}

static bool users_visit(struct prediction *it, const struct rk_buf *list,
                        bool (*visit)(void *context, struct rk_bytes name))
{
    const struct app_change *changes = (const void *)list->data;
    bool continues = true;

    for (size_t i = 0; continues && i < list->size / sizeof(*changes); i++) {
        continues =
            sm_apps_visit_users(it->call->root, changes[i].key, changes[i].is_prefix, visit, it);
    }
    return continues;
}

void app_warnings_predict(const struct api_call *call, const struct app_changes *changes,
                          struct app_prediction *ret)
{
    struct prediction it = {.call = call,
                            .changes = changes,
                            .result = ret,
                            .trial = {.root = call->root, .budget = {PREDICTION_STEPS}}};

    *ret = (struct app_prediction){.merged.count = 0};
    if (users_visit(&it, &changes->keys, user_visit)) {
        (void)users_visit(&it, &changes->prefixes, user_visit);
    }
}

static bool frozen_visit(void *context, struct rk_bytes name)
{
    struct prediction *it = context;

    it->has_frozen = sm_freeze_of(it->call->root, name, NULL);
    return !it->has_frozen && ++it->visits_count < VISITS_MAX;
}

void app_warnings_send_freeze(struct api_call *call, const struct app_changes *changes)
{
    struct prediction it = {.call = call};

    if (sm_freezes_count(call->root) > 0 && users_visit(&it, &changes->keys, frozen_visit)) {
        (void)users_visit(&it, &changes->prefixes, frozen_visit);
    }
    if (it.has_frozen) {
        warning_add(call, "an app that uses these keys is frozen, so changes other than hotfixes "
                          "wait (see `raftkv app freezes`)");
    }
}
