#include "api/apps/app_change.h"

#include "api/apps/app_readable.h"
#include "api/apps/app_rollout.h"
#include "api/attribution.h"
#include "apps/json.h"
#include "statemachine/versions/versions.h"

/* A notifier should not need access to an app's passwords. If a layer is hidden, the author therefore comes from the history of
 * a layer that is not. */
static struct sm_author author_of(const struct app_view *view, const struct sm_app_version *version)
{
    struct sm_version write;

    if (app_access_reads(view->access, &version->layers)) {
        return version->author;
    }
    for (uint32_t i = 0; version->cause_index > 0 && i < version->layers.count; i++) {
        const struct rk_bytes layer = version->layers.items[i].name;
        const struct sm_versions_query query = {
            .scope = {layer, sm_app_layer_is_folder(layer)},
            .since_index = version->cause_index - 1,
            .after_position = sm_versions_position_after(view->root, version->cause_index)};
        if (app_access_reads_layer(view->access, layer) &&
            sm_versions_log(view->root, &query, &write, 1) == 1) {
            return write.author;
        }
    }
    return (struct sm_author){.has_accessor = false};
}

/* Returns whether the names are complete. */
static bool settings_render(struct rk_json *json, const struct app_view *view,
                            const struct sm_app_version *previous,
                            const struct sm_app_version *version)
{
    const struct app_partial before = app_readable_part(view->access, previous);
    const struct app_partial after = app_readable_part(view->access, version);
    struct document *old = previous->number > 0 ? app_json_parse(previous->document) : NULL;
    struct document *new = old != NULL ? app_json_parse(version->document) : NULL;
    const bool has_hidden = before.hidden != 0 || after.hidden != 0;
    const bool is_compared = new != NULL;
    struct app_paths changed;

    app_paths_compare(is_compared ? document_root(old) : NULL,
                      is_compared ? document_root(new) : NULL, &changed);
    if (is_compared && has_hidden) {
        app_partial_keep_changed(before, after, &changed);
    }
    app_names_render(json, "Settings", &changed);
    const bool is_complete = is_compared && !has_hidden;
    app_paths_done(&changed);
    document_free(old);
    document_free(new);
    return is_complete;
}

void app_change_render(struct rk_json *json, const struct app_view *view,
                       const struct sm_app_version *version)
{
    const struct rk_bytes name = view->app.definition.name;
    const struct sm_author author = author_of(view, version);
    struct sm_app_version previous = {.number = 0};

    (void)sm_app_version_get(view->root, name,
                             sm_app_stable_before(view->root, name, version->number), &previous);
    rk_json_object_begin(json);
    rk_json_member_u64(json, "Version", version->number);
    rk_json_member_u64(json, "Previous", previous.number);
    attribution_time_render(json, version->wall_ms);
    attribution_render(json, &author);
    const bool is_complete = settings_render(json, view, &previous, version);
    rk_json_member_bool(json, "Partial", !is_complete);
    rk_json_object_end(json);
}
