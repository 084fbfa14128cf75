#include "api/apps/app_redefinition.h"

#include "api/answer.h"
#include "api/apps/app_chain.h"
#include "base/equal.h"

/* A hidden app counts as missing, or the response would confirm a guess of its definition. */
static bool stored_find(const struct api_call *call, struct rk_bytes name, struct sm_app *ret)
{
    return sm_app_get(call->root, name, ret) && app_access_shows(call->access, &ret->definition);
}

/* The definition as a GET shows it to the caller. */
static struct sm_app_definition masked(const struct api_access *access,
                                       const struct sm_app_definition *stored)
{
    struct sm_app_definition shown = *stored;

    for (uint32_t i = 0; i < shown.layers.count; i++) {
        if (!app_access_reads_layer(access, shown.layers.items[i].name)) {
            shown.layers.items[i].name.size = 0;
            shown.schema.size = 0;
        }
    }
    return shown;
}

bool app_redefinition_complete(const struct api_call *call, struct sm_app_definition *definition,
                               struct http_response *response)
{
    struct sm_app old;

    if (stored_find(call, definition->name, &old)) {
        if (rk_bytes_equal_text(definition->after, APP_AFTER_HIDDEN) &&
            old.definition.after.size > 0) {
            definition->after = old.definition.after;
        }
        const struct sm_app_definition shown = masked(call->access, &old.definition);
        if (sm_app_definition_is_like(definition, &old.definition) ||
            sm_app_definition_is_like(definition, &shown)) {
            definition->layers = old.definition.layers;
            definition->schema = old.definition.schema;
        }
    }
    if (rk_bytes_equal_text(definition->after, APP_AFTER_HIDDEN)) {
        answer_text(response, 400, "Request decode failed: After must be the name of an app");
        return false;
    }
    for (uint32_t i = 0; i < definition->layers.count; i++) {
        if (definition->layers.items[i].name.size == 0) {
            answer_text(response, 400, "Request decode failed: layer ");
            rk_buf_append_u64(&response->body, i + 1);
            rk_buf_append_text(&response->body,
                               " is hidden: this change needs 'key:read' on all layers of the app");
            return false;
        }
    }
    return true;
}

bool app_redefinition_may_try(const struct api_call *call,
                              const struct sm_app_definition *definition)
{
    struct api_access *access = call->access;
    struct sm_app old;
    const bool exists = stored_find(call, definition->name, &old);

    if (access == NULL || (exists && sm_app_definition_is_like(definition, &old.definition))) {
        return true;
    }
    if (!exists && !access_shows(access, ACL_APP, definition->name)) {
        app_access_deny(access, definition->name);
        return false;
    }
    for (uint32_t i = 0; i < definition->layers.count; i++) {
        const struct rk_bytes layer = definition->layers.items[i].name;
        if (!app_access_reads_layer(access, layer)) {
            return (sm_app_layer_is_folder(layer) ? acl_refuse_prefix : acl_refuse)(
                &access->token.rights, ACL_KEY, layer, ACL_READ, &access->why);
        }
    }
    return true;
}
