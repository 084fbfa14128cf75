#include "api/schema/line_breaks.h"

#include <string.h>

#include "api/body.h"
#include "api/request.h"
#include "api/router.h"
#include "base/text/slice.h"
#include "schema/text.h"
#include "settings/settings.h"
#include "statemachine/apps/apps.h"

enum { APPS_EXAMINED_MAX = 2000 };

bool line_breaks_may_be_lost(const struct api_call *call)
{
    const struct http_request *request = call->request;

    return request->method == HTTP_PUT && request->body.size > 0 &&
           (strcmp(call->route->path, "/v1/kv/") == 0 ||
            strcmp(call->route->path, "/v1/locks/") == 0) &&
           body_has_type(request, BODY_FORM_TYPE) && !text_has_byte(request->body, '\n') &&
           !text_has_byte(request->body, '\r');
}

static bool is_comment_with_settings(struct rk_bytes text, enum settings_format format)
{
    (void)text_take(&text, "\xef\xbb\xbf");
    while (text_take(&text, " ") || text_take(&text, "\t") ||
           (format == SETTINGS_YAML && text_take(&text, "---"))) {
    }
    /* A property needs no separator. Elsewhere, a comment without one is a deliberately empty layer. */
    if (format == SETTINGS_PROPERTIES) {
        return text_take(&text, "#") || text_take(&text, "!");
    }
    return text_take(&text, "#") && text_has_byte(text, format == SETTINGS_YAML ? ':' : '=');
}

struct search {
    const struct sm_root *root;
    struct rk_bytes key;
    uint32_t apps_count;
    bool is_guarded;
};

static bool app_visit(void *context, struct rk_bytes name)
{
    struct search *search = context;
    struct sm_app app;
    const uint32_t count = sm_app_get(search->root, name, &app) ? app.definition.layers.count : 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct sm_app_layer *layer = &app.definition.layers.items[i];
        const bool has_key = sm_app_layer_has_key(layer->name, search->key);
        search->is_guarded |= has_key && layer->is_guarded;
    }
    return !search->is_guarded && ++search->apps_count < APPS_EXAMINED_MAX;
}

enum line_breaks_loss line_breaks_loss(const struct api_call *call)
{
    struct search search = {.root = call->root, .key = request_key(call)};

    if (!line_breaks_may_be_lost(call)) {
        return LINE_BREAKS_NO_LOSS;
    }
    const enum settings_format format = settings_format_of(search.key);
    if (format == SETTINGS_NONE || format == SETTINGS_JSON ||
        !is_comment_with_settings(call->request->body, format)) {
        return LINE_BREAKS_NO_LOSS;
    }
    (void)sm_apps_visit_users(call->root, search.key, false, app_visit, &search);
    return search.is_guarded ? LINE_BREAKS_LOSS_IN_LAYER : LINE_BREAKS_LOSS_IN_FILE;
}
