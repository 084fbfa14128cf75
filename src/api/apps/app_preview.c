#include "api/apps/app_preview.h"

#include <stdio.h>
#include <string.h>

#include "acl/secret_prefixes.h"
#include "api/app_names.h"
#include "api/app_warnings.h"
#include "api/apps/app_chain.h"
#include "api/apps/app_freeze.h"
#include "api/apps/app_response.h"
#include "apps/forecast.h"
#include "apps/json.h"
#include "apps/order.h"
#include "apps/write_check.h"
#include "base/equal.h"
#include "base/utf8.h"
#include "settings/quote.h"
#include "statemachine/apps/reporters.h"
#include "statemachine/apps/rollout.h"

enum {
    TEXT_SIZE_MAX = 16 << 10,  /* a longer name or value is truncated */
    LIST_SIZE_MAX = 512 << 10, /* further settings are only counted */
};

struct preview {
    const struct sm_root *root;
    const struct app_changes *changes;
    /* The app before and after the change, without what the caller may not read. */
    struct sm_app current;
    struct sm_app planned;
    bool exists;
    bool lacks_layers;
    bool is_partial; /* also if only a stored version has an unreadable layer */
    struct app_forecast before;
    struct app_forecast after;
};

static void apps_select(struct preview *it, const struct api_access *access,
                        const struct sm_app_definition *definition)
{
    it->exists = sm_app_get(it->root, definition->name, &it->current);
    it->is_partial = !app_access_reads(access, &definition->layers) ||
                     (it->exists && !app_held_is_shown(access, it->root, &it->current));
    if (it->is_partial) {
        it->current = (struct sm_app){.definition = it->current.definition};
        (void)app_access_reduce(access, &it->current.definition);
    }
    it->planned = it->current;
    it->planned.definition = *definition;
    it->lacks_layers = app_access_reduce(access, &it->planned.definition);
}

static void forecasts_make(struct preview *it)
{
    const struct sm_rollout rollout = sm_rollout_get(it->root, it->planned.definition.name);
    const bool releases_candidate = !it->is_partial && sm_rollout_is_active(&rollout) &&
                                    !sm_app_has_policy(&it->planned.definition);

    if (releases_candidate) {
        app_forecast_of_stable(it->root, &it->current, &it->before);
    } else if (it->exists) {
        app_forecast_make(it->root, NULL, &it->current, &it->before);
    }
    app_forecast_make(it->root, it->changes, &it->planned, &it->after);
    it->after.is_deferred &= !releases_candidate;
}

static const char *outcome_of(const struct preview *it)
{
    if (it->after.merge.fault == SM_APP_OK) {
        if (it->before.merge.fault != SM_APP_OK) {
            return "repaired";
        }
        return sm_app_versions_are_alike(&it->before.version, &it->after.version) ? "unchanged"
                                                                                  : "changed";
    }
    if (it->changes != NULL &&
        app_write_check_refuses(it->root, it->changes, &it->planned.definition)) {
        return "rejected";
    }
    return it->before.merge.fault == SM_APP_OK ? "broken" : "still-broken";
}

/* Whether the app refuses the changes only if their deletions are not confirmed with ?strict=false. */
static bool needs_confirmation(const struct preview *it, struct app_changes *changes)
{
    if (changes == NULL || strcmp(outcome_of(it), "broken") != 0) {
        return false;
    }
    const bool refuses = app_changes_mark_deletions(changes, true) &&
                         app_write_check_refuses(it->root, changes, &it->planned.definition);
    (void)app_changes_mark_deletions(changes, false);
    return refuses;
}

static const char *schema_verdict(const struct preview *it)
{
    const enum sm_app_fault fault = it->after.merge.fault;

    if (it->planned.definition.schema.size == 0) {
        return it->lacks_layers ? "not checked" : "none";
    }
    return fault == SM_APP_OK ? "passed" : fault == SM_APP_SCHEMA ? "failed" : "not checked";
}

uint64_t app_preview_count(const struct api_access *access, const struct sm_root *root,
                           const struct sm_app_definition *definition,
                           struct app_unreported *services)
{
    bool is_new = false;
    struct app_counts *unreported = app_unreported_of(services, definition->service, &is_new);
    struct sm_app_report report;
    struct sm_reporters reporters;
    struct registry_walk walk;
    struct registry_item item;
    uint64_t count = 0;

    if (!is_new) {
        for (sm_reporters_begin(&reporters, root, definition);
             sm_reporters_next(&reporters, &item);) {
            count++;
        }
        return count + unreported->instances;
    }
    registry_walk_service(&walk, &root->registry, definition->service);
    while (registry_walk_next(&walk, &item)) {
        if (sm_app_report_get(root, item.node, item.id, &report)) {
            count += rk_bytes_equal(report.app, definition->name);
        } else {
            unreported->instances += access_shows_service(access, &item);
        }
    }
    return count + unreported->instances;
}

/* A parser's message may quote the key in which it found the fault. The schema's messages quote no values. */
static void fault_render(struct rk_json *json, const struct preview *it)
{
    const struct app_merge *merge = &it->after.merge;
    const struct rk_bytes secrets = secret_prefixes_get(it->root->registry.rows).rules;
    const struct rk_bytes key = rk_buf_bytes(&merge->key);
    char masked[SM_APP_DETAIL_SIZE_MAX];

    rk_json_member_text(json, "Fault", sm_app_fault_text(merge->fault));
    if (merge->fault == SM_APP_LAYER_MISSING || key.size == 0 ||
        secret_prefixes_match(secrets, key) == 0) {
        rk_json_member_text(json, "FaultDetail", merge->detail);
        return;
    }
    (void)snprintf(masked, sizeof(masked), "%.*s: %s error in a secret key", (int)key.size,
                   key.data, sm_app_fault_text(merge->fault));
    rk_json_member_text(json, "FaultDetail", masked);
}

/* -- settings -- */

/* Writes the text as a string, and frees it. */
static void text_finish(struct rk_json *json, struct rk_buf *text)
{
    if (text->size > TEXT_SIZE_MAX) {
        text->size = rk_utf8_prefix_size(text->data, (uint32_t)text->size, TEXT_SIZE_MAX);
        rk_buf_append_text(text, "...");
    }
    (void)rk_json_bytes(json, rk_buf_bytes(text));
    rk_buf_done(text);
}

static void path_render(struct rk_json *json, struct rk_bytes path)
{
    struct rk_buf text;

    rk_buf_init(&text, SIZE_MAX);
    app_path_print(&text, path);
    text_finish(json, &text);
}

static void names_append(struct rk_buf *text, const struct document_node *object)
{
    rk_buf_append_byte(text, '[');
    for (uint32_t i = 0; object->kind == DOCUMENT_OBJECT && i < object->count; i++) {
        rk_buf_append_text(text, i > 0 ? "," : "");
        quote_json(text, object->members[i].key.text);
    }
    rk_buf_append_byte(text, ']');
}

/* Returns whether the document has the setting. */
static bool value_render(struct rk_json *json, const char *name, const struct sm_root *root,
                         const struct app_forecast *side, struct rk_bytes path)
{
    const bool is_order = app_path_take_order(&path);
    const struct document_node *value = app_path_value(side->content.root, path);
    struct rk_buf text;

    if (value == NULL) {
        return false;
    }
    rk_buf_init(&text, SIZE_MAX);
    if (is_order) {
        names_append(&text, value);
    } else if (app_forecast_is_secret(root, side, path)) {
        rk_buf_append_text(&text, "(secret)");
    } else {
        app_json_node(&text, value);
    }
    rk_json_name(json, name);
    text_finish(json, &text);
    return true;
}

/* This and held_render() return the number of omitted settings. */
static size_t settings_render(struct rk_json *json, const struct preview *it)
{
    const size_t size_max = json->buf->size + LIST_SIZE_MAX;
    struct app_paths paths = {.count = 0};
    size_t count = 0;

    if (it->after.merge.fault == SM_APP_OK) {
        app_paths_compare(it->before.content.root, it->after.content.root, &paths);
        app_order_compare(it->before.content.root, it->after.content.root, NULL, &paths);
    }
    rk_json_member_array_begin(json, "Settings");
    for (; count < paths.count && json->buf->size < size_max; count++) {
        const struct rk_bytes path = paths.at[count].path;
        rk_json_object_begin(json);
        rk_json_name(json, "Path");
        path_render(json, path);
        const bool existed = value_render(json, "Before", it->root, &it->before, path);
        const bool exists = value_render(json, "After", it->root, &it->after, path);
        rk_json_member_text(json, "Action", !exists ? "delete" : existed ? "update" : "create");
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
    const size_t omitted_count = paths.count - count;
    app_paths_done(&paths);
    return omitted_count;
}

static size_t held_render(struct rk_json *json, const struct app_paths *held)
{
    const size_t size_max = json->buf->size + LIST_SIZE_MAX;
    size_t count = 0;

    rk_json_member_array_begin(json, "HeldBack");
    for (; count < held->count && json->buf->size < size_max; count++) {
        path_render(json, held->at[count].path);
    }
    rk_json_array_end(json);
    return held->count - count;
}

/* -- warnings -- */

/* These are separate merges, because the additional work must not turn into a fault that the leader would not find. */
static void warnings_render(struct rk_json *json, const struct api_access *access,
                            const struct preview *it, const struct sm_app_definition *definition)
{
    struct app_warnings before = {.count = 0};
    struct app_warnings after = {.count = 0};
    struct app_trial trial = {
        .root = it->root, .changes = it->changes, .budget = {APP_MERGE_STEPS}, .warnings = &after};
    struct sm_app stored;

    app_warnings_collect(access, &trial, definition);
    if (after.count > 0 && sm_app_get(it->root, definition->name, &stored)) {
        trial =
            (struct app_trial){.root = it->root, .budget = {APP_MERGE_STEPS}, .warnings = &before};
        app_warnings_collect(access, &trial, &stored.definition);
        app_warnings_subtract(&after, &before);
    }
    app_warnings_render(&after, json);
    app_warnings_done(&after);
    app_warnings_done(&before);
}

void app_preview_render(struct rk_json *json, const struct api_access *access,
                        const struct sm_root *root, const struct sm_app_definition *definition,
                        struct app_changes *changes, uint64_t instances_count)
{
    struct preview it = {.root = root, .changes = changes};
    struct app_view view = {.access = access, .root = root};

    apps_select(&it, access, definition);
    forecasts_make(&it);
    rk_json_object_begin(json);
    app_text_render(json, "Name", definition->name);
    rk_json_member_u64(json, "Instances", instances_count);
    rk_json_member_bool(json, "HasPolicy", sm_app_has_policy(definition));
    rk_json_member_text(json, "Outcome", outcome_of(&it));
    if (needs_confirmation(&it, changes)) {
        rk_json_member_bool(json, "NeedsConfirmation", true);
    }
    fault_render(json, &it);
    rk_json_member_text(json, "Schema", schema_verdict(&it));
    rk_json_member_bool(json, "Partial", it.is_partial);
    rk_json_member_bool(json, "Deferred", it.after.is_deferred);
    if (sm_app_get(root, definition->name, &view.app)) {
        app_freeze_render(json, &view);
    }
    if (!it.is_partial) {
        app_gate_preview_render(json, &(struct app_view){access, root, it.planned}, &it.after.hold);
    }
    size_t omitted_count = settings_render(json, &it);
    omitted_count += held_render(json, &it.after.merge.held);
    rk_json_member_u64(json, "Omitted", omitted_count);
    warnings_render(json, access, &it, definition);
    rk_json_object_end(json);
    app_forecast_done(&it.after);
    app_forecast_done(&it.before);
}

void app_preview_deferred_render(struct rk_json *json, const struct sm_root *root,
                                 const struct sm_app *app)
{
    struct preview it = {.root = root};

    app_forecast_of_stable(root, app, &it.before);
    app_forecast_make(root, NULL, app, &it.after);
    rk_json_member_u64(json, "Omitted", settings_render(json, &it));
    app_forecast_done(&it.after);
    app_forecast_done(&it.before);
}
