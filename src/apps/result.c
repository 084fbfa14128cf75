#include "apps/result.h"

#include "base/equal.h"

static bool layers_are_equal(const struct sm_app_layers *a, const struct sm_app_layers *b)
{
    bool is_equal = a->count == b->count;

    for (uint32_t i = 0; is_equal && i < a->count; i++) {
        is_equal = rk_bytes_equal(a->items[i].name, b->items[i].name) &&
                   a->items[i].is_optional == b->items[i].is_optional;
    }
    return is_equal;
}

static enum sm_app_change change_of(const struct sm_root *root, const struct sm_app *app,
                                    const struct sm_app_version *result)
{
    const uint64_t current_number =
        app->pending_number > 0 ? app->pending_number : app->served_number;
    struct sm_app_version old;

    if (sm_app_version_get(root, app->definition.name, current_number, &old) &&
        rk_bytes_equal(old.document, result->document)) {
        return rk_bytes_equal(old.sources, result->sources) &&
                       layers_are_equal(&old.layers, &result->layers)
                   ? SM_APP_KEEP_VERSION
                   : SM_APP_NEW_PROVENANCE;
    }
    if (app->pending_number > 0 &&
        sm_app_version_get(root, app->definition.name, app->served_number, &old) &&
        rk_bytes_equal(old.document, result->document)) {
        return SM_APP_BACK_TO_STABLE;
    }
    return SM_APP_NEW_VERSION;
}

void app_result_make(const struct sm_root *root, const struct sm_app *app,
                     const struct app_merge *merge, const struct rk_uuid *id, uint64_t wall_ms,
                     struct sm_app_merged *ret)
{
    *ret = (struct sm_app_merged){.name = app->definition.name,
                                  .definition_index = app->modify_index,
                                  .merged_index = root->last_applied,
                                  .served_number = app->served_number,
                                  .pending_number = app->pending_number,
                                  .fault = merge->fault,
                                  .keep = SM_APP_VERSIONS_MAX};
    if (merge->fault != SM_APP_OK) {
        ret->fault_detail = (struct rk_bytes){.data = (const uint8_t *)merge->detail,
                                              .size = (uint32_t)strlen(merge->detail)};
        return;
    }
    const struct sm_app_cause cause = sm_app_cause(root, app);
    ret->version = (struct sm_app_version){.id = *id,
                                           .cause_index = cause.index,
                                           .wall_ms = cause.wall_ms > 0 ? cause.wall_ms : wall_ms,
                                           .author = cause.author,
                                           .layers = app->definition.layers,
                                           .document = rk_buf_bytes(&merge->document),
                                           .sources = rk_buf_bytes(&merge->sources)};
    ret->change = change_of(root, app, &ret->version);
}
