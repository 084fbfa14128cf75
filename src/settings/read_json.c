/* read_json.c -- parses JSON with comments and trailing commas, as .NET's configuration does. Both are replaced with
 * spaces for the strict parser, so that positions do not change. */
#include "base/text/json_read.h"
#include "schema/parse.h"
#include "settings/formats.h"

static uint32_t string_end(struct rk_bytes text, uint32_t at)
{
    for (at++; at < text.size && text.data[at] != '"'; at++) {
        at += text.data[at] == '\\' ? 1 : 0;
    }
    return at + 1;
}

/* `strict` is a copy of `text`. */
static bool extensions_blank(struct reading *reading, struct rk_bytes text, uint8_t *strict)
{
    const struct layout layout = {.text = text, .is_json = true};
    bool follows_value = false;
    uint32_t comma = 0; /* the offset of the last token if it is a comma after a value, or 0 */

    for (uint32_t at = 0, end = 0; at < text.size; at = end) {
        const uint8_t byte = text.data[at];
        end = byte == '"' ? string_end(text, at) : at + 1;
        if (byte == '/' && layout_is_at(&layout, at + 1, "/*")) {
            end = layout_comment_end(&layout, at);
            if (text.data[at + 1] == '*' &&
                (end < at + 4 || memcmp(text.data + end - 2, "*/", 2) != 0)) {
                return reading_fail(reading, rk_json_line(text, text.data + at),
                                    "the comment has no closing */");
            }
            memset(strict + at, ' ', end - at);
        } else if (byte > ' ') {
            if (comma != 0 && (byte == ']' || byte == '}')) {
                strict[comma] = ' ';
            }
            comma = byte == ',' && follows_value ? at : 0;
            follows_value = byte != '[' && byte != '{' && byte != ',' && byte != ':';
        }
    }
    return true;
}

bool format_read_json(struct reading *reading, struct rk_bytes text)
{
    struct rk_buf strict;

    rk_buf_init(&strict, (size_t)text.size + 1);
    rk_buf_reserve(&strict, (size_t)text.size + 1);
    rk_buf_append(&strict, text.data, text.size);
    const bool is_read = extensions_blank(reading, text, strict.data) &&
                         parse_json(&reading->builder, rk_buf_bytes(&strict), text);
    if (is_read) {
        rk_buf_append(&reading->documents, builder_last(&reading->builder),
                      sizeof(struct document_node));
    }
    rk_buf_done(&strict);
    return is_read;
}
