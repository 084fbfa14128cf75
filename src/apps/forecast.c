#include "apps/forecast.h"

#include "acl/secret_prefixes.h"
#include "apps/held.h"
#include "apps/result.h"
#include "base/equal.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/apps/rollout.h"

void app_forecast_make(const struct sm_root *root, const struct app_changes *changes,
                       const struct sm_app *app, struct app_forecast *ret)
{
    static const struct rk_uuid no_id;
    const struct rk_bytes name = app->definition.name;
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    struct sm_app_merged result;

    app_merge_changed(root, changes, &app->definition, &ret->merge);
    app_result_make(root, app, &ret->merge, &no_id, 0, &result);
    ret->version = result.version;
    ret->hold = result.hold;
    ret->is_deferred =
        result.hold.is_deferred && (app->unpromoted_number > 0 || sm_freeze_of(root, name, NULL));
    if (result.fault != SM_APP_OK) {
        (void)sm_app_version_get(root, name,
                                 sm_rollout_is_active(&rollout) ? app->unpromoted_number
                                                                : app->stable_number,
                                 &ret->version);
    } else if (!result.has_hold && sm_rollout_holds_back(&rollout, app) &&
               (result.change == SM_APP_KEEP_VERSION || result.change == SM_APP_NEW_PROVENANCE)) {
        /* The keys still merge into the version that was withdrawn. */
        (void)sm_app_version_get(root, name, app->stable_number, &ret->version);
        app_held_list(root, app, &ret->merge.held);
    }
    ret->content = (struct app_content){.root = NULL};
    if (ret->version.document.size > 0) {
        app_content_open(&ret->version, &ret->content);
    }
}

void app_forecast_of_stable(const struct sm_root *root, const struct sm_app *app,
                            struct app_forecast *ret)
{
    *ret = (struct app_forecast){.is_deferred = false};
    if (sm_app_version_get(root, app->definition.name, app->stable_number, &ret->version)) {
        app_content_open(&ret->version, &ret->content);
    }
}

void app_forecast_done(struct app_forecast *forecast)
{
    app_content_close(&forecast->content);
    app_merge_done(&forecast->merge);
}

bool app_forecast_is_secret(const struct sm_root *root, const struct app_forecast *forecast,
                            struct rk_bytes path)
{
    const struct rk_bytes secrets = secret_prefixes_get(root->registry.rows).rules;
    const struct app_paths *sources = &forecast->content.sources;
    const struct app_path *source = app_paths_above(sources, path);

    if (source != NULL) {
        return app_source_is_secret(source->item, secrets);
    }
    source = app_paths_below(sources, path);
    if (source == NULL) {
        return secrets.size > 0;
    }
    for (; source < sources->at + sources->count && rk_bytes_has_prefix(source->path, path);
         source++) {
        if (app_source_is_secret(source->item, secrets)) {
            return true;
        }
    }
    return false;
}
