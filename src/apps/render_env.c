/* render_env.c -- writes the env format. Docker Compose defines its meaning, and a shell that sources it never runs a
 * command or expands a variable. */
#include "apps/flat.h"
#include "apps/json.h"
#include "base/text/slice.h"
#include "settings/quote.h"

#define SPRING_VARIABLE "SPRING_APPLICATION_JSON"

/* The result is valid until `scratch` changes. */
static struct rk_bytes value_of(const struct document_node *node, struct rk_buf *scratch)
{
    rk_buf_reset(scratch);
    if (node->kind == DOCUMENT_ARRAY || node->kind == DOCUMENT_OBJECT) {
        app_json_node(scratch, node);
        return rk_buf_bytes(scratch);
    }
    return (struct rk_bytes){.data = node->text.data,
                             .size = node->kind == DOCUMENT_NULL ? 0 : node->text.size};
}

static bool variables_list(const struct rendering *rendering, enum flat_style style,
                           struct flat *ret)
{
    bool is_listed = flat_list(rendering, style, ret);

    for (size_t i = 0; is_listed && i < ret->count; i++) {
        const struct document_node *value = ret->settings[i].value;
        is_listed =
            value->kind != DOCUMENT_STRING || !text_has_byte(value->text, 0) ||
            flat_fail(rendering, value, "has a NUL character, which a variable cannot hold");
    }
    return is_listed;
}

bool render_variables(const struct rendering *rendering,
                      void (*visit)(void *context, struct rk_bytes name, struct rk_bytes value),
                      void *context)
{
    struct rk_buf scratch;
    struct flat flat;

    if (rendering->rendition->is_spring) {
        visit(context, rk_bytes_of(SPRING_VARIABLE), rendering->rendition->document);
        return true;
    }
    const bool is_listed = variables_list(rendering, FLAT_VARIABLES, &flat);
    rk_buf_init(&scratch, SIZE_MAX);
    for (size_t i = 0; is_listed && i < flat.count; i++) {
        visit(context, flat.settings[i].name, value_of(flat.settings[i].value, &scratch));
    }
    rk_buf_done(&scratch);
    flat_done(&flat);
    return is_listed;
}

static bool needs_quotes(struct rk_bytes text)
{
    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        const bool is_letter = (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z';
        if (!is_letter && strchr("0123456789_-.,/:@%+=", byte) == NULL) {
            return true;
        }
    }
    return false;
}

/* Compose reads a backslash before the closing quote as an escape, and most readers change a carriage return. */
static bool fits_single_quotes(struct rk_bytes text)
{
    return !text_has_byte(text, '\'') && !text_has_byte(text, '\r') &&
           text.data[text.size - 1] != '\\';
}

/* Returns false if the value needs double quotes and has a backtick: a shell requires an escape, which Compose lacks. */
static bool value_write(struct rk_buf *out, struct rk_bytes text)
{
    const bool is_quoted = needs_quotes(text);

    if (!is_quoted || fits_single_quotes(text)) {
        rk_buf_append_text(out, is_quoted ? "'" : "");
        rk_buf_append(out, text.data, text.size);
        rk_buf_append_text(out, is_quoted ? "'" : "");
        return true;
    }
    rk_buf_append_byte(out, '"');
    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        rk_buf_append_text(out, strchr("\"\\$\r", byte) != NULL ? "\\" : "");
        rk_buf_append_byte(out, byte == '\r' ? 'r' : byte);
    }
    rk_buf_append_byte(out, '"');
    return !text_has_byte(text, '`');
}

/* No notation for these values means the same to all readers. */
static void value_check(const struct rendering *rendering, const struct document_node *value,
                        struct rk_bytes text)
{
    if (!needs_quotes(text)) {
        return;
    }
    if (!fits_single_quotes(text) && render_has_any(text, "\"\\$\r")) {
        render_warn(rendering, value,
                    "needs escapes that dotenv and shells read differently; use another format, or "
                    "`app run` without --file");
    } else if (text_contains(text, "${") || text_contains(text, "\\\\")) {
        render_warn(rendering, value,
                    "has text that python-dotenv expands even in single quotes; use another "
                    "format, or `app run` without --file");
    }
}

/* JSON can escape an apostrophe, so the value always fits in single quotes. */
static void spring_write(struct rk_buf *out, struct rk_bytes document)
{
    rk_buf_append_text(out, SPRING_VARIABLE "='");
    for (uint32_t i = 0; i < document.size; i++) {
        if (document.data[i] == '\'') {
            quote_escape(out, '\'');
        } else {
            rk_buf_append_byte(out, document.data[i]);
        }
    }
    rk_buf_append_text(out, "'\n");
}

bool render_env(const struct rendering *rendering)
{
    struct rk_buf *out = rendering->out;
    struct rk_buf scratch;
    struct flat flat;

    if (rendering->rendition->is_spring) {
        spring_write(out, rendering->rendition->document);
        return true;
    }
    bool is_written = variables_list(rendering, FLAT_ENV_FILE, &flat);
    rk_buf_init(&scratch, SIZE_MAX);
    for (size_t i = 0; is_written && i < flat.count; i++) {
        const struct flat_setting *setting = &flat.settings[i];
        rk_buf_append(out, setting->name.data, setting->name.size);
        rk_buf_append_byte(out, '=');
        const struct rk_bytes text = value_of(setting->value, &scratch);
        if (!setting->is_alias) {
            value_check(rendering, setting->value, text);
        }
        is_written = value_write(out, text) ||
                     flat_fail(rendering, setting->value,
                               "has a backtick and does not fit in single quotes, so an env file "
                               "cannot hold it safely; use another format");
        rk_buf_append_byte(out, '\n');
    }
    rk_buf_done(&scratch);
    flat_done(&flat);
    return is_written;
}
