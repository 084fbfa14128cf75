#include "api/app_access.h"

#include <stdlib.h>

#include "base/heap.h"
#include "statemachine/access/app_identity.h"

bool app_access_reads_layer(const struct api_access *access, struct rk_bytes layer)
{
    return access == NULL || sm_app_layer_is_readable(&access->token.rights, layer);
}

bool app_access_reads(const struct api_access *access, const struct sm_app_layers *layers)
{
    return access == NULL || sm_app_layers_are_readable(&access->token.rights, layers);
}

bool app_access_reduce(const struct api_access *access, struct sm_app_definition *definition)
{
    struct sm_app_layers *layers = &definition->layers;
    const uint32_t count = layers->count;

    layers->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (app_access_reads_layer(access, layers->items[i].name)) {
            layers->items[layers->count++] = layers->items[i];
        }
    }
    if (layers->count < count) {
        definition->schema.size = 0;
    }
    return layers->count < count;
}

bool app_access_writes_layer(const struct api_access *access, struct rk_bytes layer)
{
    return access == NULL || (sm_app_layer_is_folder(layer)
                                  ? acl_allows_all(&access->token.rights, ACL_KEY, layer, ACL_WRITE)
                                  : acl_allows(&access->token.rights, ACL_KEY, layer, ACL_WRITE));
}

bool app_access_is_instance(const struct api_access *access, struct rk_bytes name)
{
    return access == NULL || acl_has_app_identity(&access->token.rights, name);
}

bool app_access_owns_instance(const struct api_access *access, const struct sm_root *root,
                              const struct registry_item *instance)
{
    return access == NULL ||
           sm_app_identity_has_service(root, &access->token.rights,
                                       registry_text(&instance->record, REGISTRY_SERVICE_NAME));
}

bool app_access_owns_check(const struct api_access *access, const struct sm_root *root,
                           const struct registry_item *check)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_item instance;

    return access == NULL ||
           (registry_get(&root->registry, REGISTRY_SERVICE, check->node, id, &instance) &&
            app_access_owns_instance(access, root, &instance));
}

bool app_access_shows(const struct api_access *access, const struct sm_app_definition *app)
{
    return access_shows(access, ACL_APP, app->name) || app_access_reads(access, &app->layers);
}

void app_access_deny(struct api_access *access, struct rk_bytes name)
{
    rk_buf_reset(&access->why);
    access->code = ERROR_APP_NOT_READABLE;
    (void)acl_refuse(&access->token.rights, ACL_APP, name, ACL_READ, &access->why);
    rk_buf_append_text(
        &access->why,
        " (the app does not exist, or the token lacks 'key:read' on one of its layers)");
}

void app_access_name_service(struct api_access *access, const struct sm_root *root,
                             const struct sm_app_definition *app)
{
    const struct acl_rights *rights = &access->token.rights;

    if (sm_app_identity_runs(rights, app) ||
        acl_allows(rights, ACL_SERVICE, app->service, ACL_WRITE)) {
        return;
    }
    rk_buf_reset(&access->why);
    access->code = ERROR_PERMISSION_DENIED;
    (void)acl_refuse(rights, ACL_SERVICE, app->service, ACL_WRITE, &access->why);
    sm_app_identity_explain(root, rights, app->service, &access->why);
}

/* NULL stands for all apps. */
struct visible_apps {
    size_t count;
    char names[][SM_APP_NAME_SIZE_MAX]; /* sorted, and padded with NUL bytes */
};

struct visible_apps *app_access_remember(const struct api_access *access,
                                         const struct sm_root *root)
{
    const struct rk_bytes all = {.size = 0};
    struct sm_app app = {.create_index = 0};

    if (access == NULL || acl_allows_all(&access->token.rights, ACL_APP, all, ACL_READ)) {
        return NULL;
    }
    struct visible_apps *visible =
        rk_heap_zalloc(1, sizeof(*visible) + sm_apps_count(root) * sizeof(visible->names[0]));
    while (sm_app_next(root, app.definition.name, &app)) {
        if (app_access_shows(access, &app.definition)) {
            rk_bytes_copy(visible->names[visible->count++], app.definition.name);
        }
    }
    return visible;
}

static int names_compare(const void *a, const void *b)
{
    return memcmp(a, b, SM_APP_NAME_SIZE_MAX);
}

bool app_access_recalls(const struct visible_apps *visible, struct rk_bytes name)
{
    char padded[SM_APP_NAME_SIZE_MAX] = "";

    if (!sm_app_name_is_valid(name)) {
        return false;
    }
    rk_bytes_copy(padded, name);
    return visible == NULL ||
           bsearch(padded, visible->names, visible->count, sizeof(padded), names_compare) != NULL;
}
