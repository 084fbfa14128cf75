#include "api/apps/app_readable.h"

#include "apps/merge.h"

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
