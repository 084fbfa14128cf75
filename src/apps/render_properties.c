/* render_properties.c -- writes a .properties file. It is ASCII, so it means the same in ISO 8859-1 and in UTF-8. */
#include "apps/flat.h"
#include "settings/quote.h"

static void text_write(struct rk_buf *out, struct rk_bytes text, bool is_name)
{
    for (bool is_first = true; text.size > 0; is_first = false) {
        const uint32_t code = quote_take_character(&text);
        const bool is_edge = is_first || text.size == 0;
        if (code > 0xffff) {
            quote_escape(out, 0xd800 + ((code - 0x10000) >> 10));
            quote_escape(out, 0xdc00 + (code & 0x3ff));
        } else if (code == '\n' || code == '\\') {
            rk_buf_append_text(out, code == '\n' ? "\\n" : "\\\\");
        } else if (code < ' ' || code > '~' || (code == ' ' && is_edge)) {
            quote_escape(out, code);
        } else {
            rk_buf_append_text(out, is_name && strchr(" =:#!", (int)code) != NULL ? "\\" : "");
            rk_buf_append_byte(out, (uint8_t)code);
        }
    }
}

bool render_properties(const struct rendering *rendering)
{
    struct flat flat;
    const bool is_listed = flat_list(rendering, FLAT_PROPERTIES, &flat);

    for (size_t i = 0; is_listed && i < flat.count; i++) {
        const struct document_node *value = flat.settings[i].value;
        text_write(rendering->out, flat.settings[i].name, true);
        rk_buf_append_byte(rendering->out, '=');
        if (value->kind == DOCUMENT_STRING || value->kind == DOCUMENT_NUMBER ||
            value->kind == DOCUMENT_BOOLEAN) {
            text_write(rendering->out, value->text, false);
        } else if (value->kind == DOCUMENT_NULL) {
            render_warn(rendering, value,
                        "is null, which this format turns into an empty string; use JSON or YAML");
        }
        rk_buf_append_byte(rendering->out, '\n');
    }
    flat_done(&flat);
    return is_listed;
}
