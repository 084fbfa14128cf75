#include "statemachine/access/app_identity.h"

#include "base/equal.h"
#include "registry/check.h"
#include "statemachine/levels.h"

static bool has_default_service(const struct sm_app_definition *app)
{
    bool is_default = app->service.size == app->name.size;

    for (uint32_t i = 0; is_default && i < app->name.size; i++) {
        is_default = app->service.data[i] == (app->name.data[i] == '/' ? '-' : app->name.data[i]);
    }
    return is_default;
}

bool sm_app_service_is_allowed(const struct sm_app_definition *app)
{
    return app->is_service_granted || (!app->is_service_denied && has_default_service(app));
}

void sm_app_service_record(const struct sm_root *root, const struct acl_rights *definer,
                           struct sm_app_definition *definition)
{
    struct sm_app old;

    if (!sm_rules_at(root->feature_level).has_guarantees) {
        return;
    }
    bool is_allowed =
        definer == NULL || acl_allows(definer, ACL_SERVICE, definition->service, ACL_WRITE);
    /* An administrator who edits another field has not approved the service. */
    if (sm_app_get(root, definition->name, &old) &&
        rk_bytes_equal(old.definition.service, definition->service)) {
        is_allowed = sm_app_service_is_allowed(&old.definition) ||
                     (is_allowed && definition->is_service_granted);
    }
    /* Only exceptions are recorded, so that storing an older definition again does not change it. */
    definition->is_service_granted = is_allowed && !has_default_service(definition);
    definition->is_service_denied = !is_allowed && has_default_service(definition);
}

bool sm_app_identity_runs(const struct acl_rights *rights, const struct sm_app_definition *app)
{
    return acl_has_app_identity(rights, app->name) && sm_app_service_is_allowed(app) &&
           !acl_denies_by_name(rights, ACL_SERVICE, app->service);
}

/* Finds the next app that has this service, and whose identity the token has. */
static bool app_next(const struct sm_root *root, const struct acl_rights *rights,
                     struct rk_bytes service, struct acl_app_cursor *cursor, struct sm_app *ret)
{
    while (acl_app_identity_next(rights, cursor)) {
        if (sm_app_name_is_valid(cursor->app) && sm_app_get(root, cursor->app, ret) &&
            rk_bytes_equal(ret->definition.service, service)) {
            return true;
        }
    }
    return false;
}

bool sm_app_identity_has_service(const struct sm_root *root, const struct acl_rights *rights,
                                 struct rk_bytes service)
{
    struct acl_app_cursor cursor = {.set = 0};
    struct sm_app app;

    while (app_next(root, rights, service, &cursor, &app)) {
        if (sm_app_identity_runs(rights, &app.definition)) {
            return true;
        }
    }
    return false;
}

bool sm_app_identity_owns(const struct acl_rights *rights, const struct registry_record *instance)
{
    struct rk_bytes app;

    return registry_map_get(registry_text(instance, REGISTRY_SERVICE_META),
                            REGISTRY_BYTES("raftkv-app"), &app) &&
           acl_has_app_identity(rights, app) &&
           !acl_denies_by_name(rights, ACL_SERVICE, registry_text(instance, REGISTRY_SERVICE_NAME));
}

void sm_app_identity_explain(const struct sm_root *root, const struct acl_rights *rights,
                             struct rk_bytes service, struct rk_buf *why)
{
    struct acl_app_cursor cursor = {.set = 0};
    struct sm_app app;

    if (app_next(root, rights, service, &cursor, &app) &&
        !sm_app_service_is_allowed(&app.definition)) {
        rk_buf_append_text(why, ": the app has not been granted its service; choose it again with "
                                "`raftkv app set --service` and a token that may write it");
    }
}
