#include "apps/render.h"

#include "apps/json.h"
#include "apps/rendering.h"
#include "base/array.h"
#include "base/equal.h"
#include "schema/text.h"

static bool is_unsafe_integer(struct rk_bytes number)
{
    (void)text_take(&number, "-");
    return text_compare(number, rk_bytes_of("9007199254740992")) > 0 &&
           !render_has_any(number, ".eE");
}

static void numbers_check(const struct rendering *rendering, const struct document_node *node)
{
    if (node->kind == DOCUMENT_NUMBER && is_unsafe_integer(node->text)) {
        render_warn(
            rendering, node,
            "is an integer beyond 2^53, which JavaScript rounds; quote it if every digit matters");
    }
    for (uint32_t i = 0; i < node->count; i++) {
        numbers_check(rendering,
                      node->kind == DOCUMENT_ARRAY ? &node->items[i] : &node->members[i].value);
    }
}

static bool render_json(const struct rendering *rendering)
{
    const struct rk_bytes document = rendering->rendition->document;

    numbers_check(rendering, rendering->root);
    rk_buf_append(rendering->out, document.data, document.size);
    return true;
}

static const struct {
    const char *name;
    const char *content_type;
    bool (*render)(const struct rendering *rendering);
} formats[] = {
    [APP_FORMAT_JSON] = {"json", "application/json", render_json},
    [APP_FORMAT_YAML] = {"yaml", "application/yaml", render_yaml},
    [APP_FORMAT_ENV] = {"env", "text/plain; charset=utf-8", render_env},
    [APP_FORMAT_PROPERTIES] = {"properties", "text/plain; charset=utf-8", render_properties},
};

bool app_format_parse(struct rk_bytes name, enum app_format *ret)
{
    for (size_t i = 0; i < RK_COUNT_OF(formats); i++) {
        if (rk_bytes_equal_text(name, formats[i].name)) {
            *ret = (enum app_format)i;
            return true;
        }
    }
    return false;
}

const char *app_format_name(enum app_format format)
{
    return formats[format].name;
}

const char *app_format_content_type(enum app_format format)
{
    return formats[format].content_type;
}

bool app_separator_is_valid(const char *separator)
{
    const size_t size = strspn(separator, "_");

    return size > 0 && size <= APP_SEPARATOR_SIZE_MAX && separator[size] == '\0';
}

static struct document *parse(struct rk_bytes text, struct rk_buf *why)
{
    struct document *document = app_json_parse(text);

    if (document == NULL) {
        rk_buf_append_text(why, "the document is not a JSON object");
    }
    return document;
}

enum rk_status app_render(const struct app_rendition *rendition, enum app_format format,
                          struct rk_buf *out, struct rk_buf *why)
{
    const struct rk_buf before = *out;
    struct document *parsed = parse(rendition->document, why);
    const bool is_rendered =
        parsed != NULL &&
        formats[format].render(&(struct rendering){.root = document_root(parsed),
                                                   .rendition = rendition,
                                                   .warnings_count = &(uint32_t){0},
                                                   .out = out,
                                                   .why = why});

    document_free(parsed);
    if (is_rendered && !out->overflowed) {
        return RK_OK;
    }
    rk_buf_append_text(why, is_rendered ? "the document is too large in this format" : "");
    out->size = before.size;
    out->overflowed = before.overflowed;
    return RK_INVALID;
}

enum rk_status app_variables(const struct app_rendition *rendition,
                             void (*visit)(void *context, struct rk_bytes name,
                                           struct rk_bytes value),
                             void *context, struct rk_buf *why)
{
    struct document *parsed = parse(rendition->document, why);
    const bool is_visited =
        parsed != NULL && render_variables(&(struct rendering){.root = document_root(parsed),
                                                               .rendition = rendition,
                                                               .warnings_count = &(uint32_t){0},
                                                               .why = why},
                                           visit, context);

    document_free(parsed);
    return is_visited ? RK_OK : RK_INVALID;
}
