#include "apps/render.h"

#include "apps/json.h"
#include "apps/rendering.h"
#include "base/equal.h"

static const struct {
    const char *name;
    const char *content_type;
    bool (*render)(const struct rendering *rendering);
} formats[] = {
    [APP_FORMAT_JSON] = {"json", "application/json", NULL},
    [APP_FORMAT_YAML] = {"yaml", "application/yaml", render_yaml},
    [APP_FORMAT_ENV] = {"env", "text/plain; charset=utf-8", render_env},
    [APP_FORMAT_PROPERTIES] = {"properties", "text/plain; charset=utf-8", render_properties},
};

bool app_format_parse(struct rk_bytes name, enum app_format *ret)
{
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        if (rk_bytes_equal_text(name, formats[i].name)) {
            *ret = (enum app_format)i;
            return true;
        }
    }
    return false;
}

const char *app_format_content_type(enum app_format format)
{
    return formats[format].content_type;
}

static struct document *parse(struct rk_bytes text, struct rk_buf *why)
{
    struct document *document = app_json_parse(text);

    if (document == NULL) {
        rk_buf_append_text(why, "the document is not a JSON object");
    }
    return document;
}

enum rk_status app_render(struct rk_bytes document, struct rk_bytes sources,
                          const struct sm_app_layers *layers, enum app_format format,
                          struct rk_buf *out, struct rk_buf *why)
{
    const struct rk_buf before = *out;
    struct document *parsed = parse(document, why);
    bool is_rendered = parsed != NULL;

    if (is_rendered && format == APP_FORMAT_JSON) {
        rk_buf_append(out, document.data, document.size);
    } else if (is_rendered) {
        is_rendered = formats[format].render(&(struct rendering){.root = document_root(parsed),
                                                                 .sources = sources,
                                                                 .layers = layers,
                                                                 .out = out,
                                                                 .why = why});
    }
    document_free(parsed);
    if (is_rendered && !out->overflowed) {
        return RK_OK;
    }
    rk_buf_append_text(why, is_rendered ? "the document is too large in this format" : "");
    out->size = before.size;
    out->overflowed = before.overflowed;
    return RK_INVALID;
}

enum rk_status app_variables(struct rk_bytes document,
                             void (*visit)(void *context, struct rk_bytes name,
                                           struct rk_bytes value),
                             void *context, struct rk_buf *why)
{
    struct document *parsed = parse(document, why);
    const bool is_visited =
        parsed != NULL &&
        render_variables(&(struct rendering){.root = document_root(parsed), .why = why}, visit,
                         context);

    document_free(parsed);
    return is_visited ? RK_OK : RK_INVALID;
}
