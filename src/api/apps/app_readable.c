#include "api/apps/app_readable.h"

#include "acl/secret_prefixes.h"
#include "apps/merge.h"
#include "apps/rollback.h"

struct app_partial app_readable_part(const struct api_access *access,
                                     const struct sm_app_version *version)
{
    struct app_partial partial = {.version = version};

    for (uint32_t i = 0; i < version->layers.count; i++) {
        partial.hidden |=
            app_access_reads_layer(access, version->layers.items[i].name) ? 0 : 1U << i;
    }
    return partial;
}

struct ordinary {
    struct rk_bytes prefixes;
    struct app_paths paths;
    struct rk_buf text;
};

static bool ordinary_collect(void *context, const struct sources_setting *setting)
{
    struct ordinary *it = context;

    rk_buf_reset(&it->text);
    sources_append_key_of(&it->text, setting->layer, setting);
    if (secret_prefixes_match(it->prefixes, rk_buf_bytes(&it->text)) == 0) {
        rk_buf_reset(&it->text);
        app_path_append_steps(&it->text, setting->path);
        app_paths_add(&it->paths, rk_buf_bytes(&it->text), NULL, 0);
    }
    return true;
}

/* If a readable setting that is not secret differs, the result would tell whether it equals the hidden value that it
 * overrides, so the caller could test guesses. */
bool app_readable_is_of_secrets(const struct app_view *view, const struct sm_app_version *a,
                                const struct sm_app_version *b)
{
    const struct app_partial first = app_readable_part(view->access, a);
    const struct app_partial second = app_readable_part(view->access, b);
    struct ordinary it = {.prefixes = secret_prefixes_get(view->root->registry.rows).rules};
    bool is_of_secrets = app_rollback_is_of_secrets(view->root, a, b);

    if (is_of_secrets && (first.hidden != 0 || second.hidden != 0)) {
        app_paths_init(&it.paths);
        rk_buf_init(&it.text, SIZE_MAX); /* a layer and a path of the document */
        app_partial_visit(first, ordinary_collect, &it);
        app_partial_visit(second, ordinary_collect, &it);
        app_paths_sort(&it.paths);
        app_partial_keep_changed(first, second, &it.paths);
        is_of_secrets = it.paths.count == 0;
        rk_buf_done(&it.text);
        app_paths_done(&it.paths);
    }
    return is_of_secrets;
}

void app_readable_filter_held(const struct app_view *view, struct app_paths *held)
{
    struct sm_app_definition definition = view->app.definition;
    struct sm_app_version stable;
    struct app_merge merge;

    if (held->count == 0) {
        return;
    }
    (void)app_access_reduce(view->access, &definition);
    app_merge(view->root, &definition, &merge);
    if (merge.fault == SM_APP_OK &&
        sm_app_version_get(view->root, definition.name, view->app.stable_number, &stable)) {
        const struct sm_app_version keys = {.layers = definition.layers,
                                            .document = rk_buf_bytes(&merge.document),
                                            .sources = rk_buf_bytes(&merge.sources)};
        app_partial_keep_changed(app_readable_part(view->access, &stable),
                                 (struct app_partial){.version = &keys}, held);
    } else {
        held->count = 0;
    }
    app_merge_done(&merge);
}

void app_readable_fault_render(struct rk_json *json, const struct app_view *view, bool may_merge)
{
    struct sm_app_definition definition = view->app.definition;
    struct app_merge merge;

    if (!app_access_reduce(view->access, &definition)) {
        app_text_render(json, "FaultDetail", view->app.fault_detail);
    } else if (view->app.fault == SM_APP_OK || !may_merge) {
        rk_json_member_text(json, "FaultDetail", "");
    } else {
        app_merge(view->root, &definition, &merge);
        rk_json_member_text(json, "FaultDetail",
                            merge.layer < SM_APP_LAYERS_MAX ? merge.detail : "");
        app_merge_done(&merge);
    }
}
