#include "api/apps/app_body.h"

#include "api/answer.h"
#include "api/app_access.h"
#include "api/app_warnings.h"
#include "apps/sources.h"
#include "settings/quote.h"

const char *app_body_fault(const struct api_call *call, enum app_format format)
{
    const struct api_parameters *given = &call->parameters;

    if ((given->variables || given->env_separator != NULL) && format != APP_FORMAT_ENV) {
        return "?variables and ?env-separator are available only in the env format";
    }
    return given->env_separator == NULL || app_separator_is_valid(given->env_separator)
               ? NULL
               : "Invalid value for ?env-separator: expected 1 to 4 underscores";
}

struct findings {
    const struct app_view *view;
    bool hides_keys; /* from an app identity */
    struct app_warnings warnings;
};

/* A version does not record lines. Those of the current file are also the ones to edit. */
static void finding_add(void *context, const struct sm_app_layer *layer,
                        const struct schema_path *path, const char *message)
{
    struct findings *findings = context;
    const struct app_view *view = findings->view;
    struct app_warning warning = {.message = message};
    struct rk_buf key;

    rk_buf_init(&key, SIZE_MAX);
    if (layer != NULL && !findings->hides_keys) {
        sources_append_key(&key, layer, path);
        warning.place.key = rk_buf_bytes(&key);
        warning.place.line =
            app_merge_find_line(view->root, layer, view->app.definition.profile, path);
    }
    app_warnings_add(&findings->warnings, warning);
    rk_buf_done(&key);
}

static void variable_write(void *context, struct rk_bytes name, struct rk_bytes value)
{
    struct rk_buf *body = context;

    rk_buf_append_text(body, body->size > strlen("{") ? "," : "");
    quote_json(body, name);
    rk_buf_append_byte(body, ':');
    quote_json(body, value);
}

static uint32_t env_layers_count(const struct sm_app_layers *layers)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < layers->count; i++) {
        count += app_layer_is_env(&layers->items[i]);
    }
    return count;
}

void app_body_render(struct api_call *call, const struct app_view *view,
                     const struct sm_app_version *version, enum app_format format,
                     struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;
    struct findings findings = {.view = view,
                                .hides_keys = !app_access_reads(call->access, &version->layers)};
    const bool is_spring = sources_are_spring(version->sources);
    const struct app_rendition rendition = {.document = version->document,
                                            .sources = version->sources,
                                            .layers = &version->layers,
                                            .hides_keys = findings.hides_keys,
                                            .is_spring = is_spring,
                                            .separator = given->env_separator,
                                            .warn = is_spring ? NULL : finding_add,
                                            .context = &findings};
    enum rk_status status = RK_OK;
    struct rk_buf why;

    rk_buf_init(&why, ANSWER_BODY_SIZE_MAX);
    if (given->format == NULL) { /* app_render() would parse it first */
        rk_buf_append(&response->body, version->document.data, version->document.size);
    } else if (given->variables) {
        rk_buf_append_byte(&response->body, '{');
        status = app_variables(&rendition, variable_write, &response->body, &why);
        rk_buf_append_byte(&response->body, '}');
    } else {
        status = app_render(&rendition, format, &response->body, &why);
    }
    if (status == RK_OK && !response->body.overflowed) {
        http_response_header_static(
            response, "Content-Type",
            app_format_content_type(given->variables ? APP_FORMAT_JSON : format));
        http_response_header_u64(response, "X-Raftkv-App-Env-Layers",
                                 env_layers_count(&version->layers));
        if (is_spring) {
            http_response_header_static(response, "X-Raftkv-App-Merge", "spring");
        }
        app_warnings_send(call, &findings.warnings);
    } else {
        rk_buf_reset(&response->body);
        answer_text(response, 422, "Cannot write the document in this format: ");
        rk_buf_append_text(&why, status == RK_OK ? "the variables are too large" : "");
        rk_buf_append(&response->body, why.data, why.size);
    }
    app_warnings_done(&findings.warnings);
    rk_buf_done(&why);
}
