/* read_json.c -- parses JSON with comments and trailing commas, as .NET's configuration does. Both are replaced with
 * spaces for the strict parser, so that lines and columns do not change. */
#include "schema/parse.h"
#include "settings/cursor.h"
#include "settings/formats.h"

/* The cursor is after the opening quote. */
static void string_copy(struct text_cursor *cursor, struct rk_buf *strict)
{
    for (bool is_escaped = false; cursor->rest.size > 0;) {
        const uint8_t byte = cursor_take(cursor);
        rk_buf_append_byte(strict, byte);
        if (byte == '"' && !is_escaped) {
            return;
        }
        is_escaped = byte == '\\' && !is_escaped;
    }
}

static bool block_comment_blank(struct reading *reading, struct text_cursor *cursor,
                                struct rk_buf *strict)
{
    const uint32_t line = cursor->line;

    rk_buf_append_text(strict, "  ");
    while (!cursor_accept(cursor, "*/")) {
        const uint8_t byte = cursor_take(cursor);
        if (byte == 0) {
            return reading_fail(reading, line, "the comment has no closing */");
        }
        if ((byte & 0xc0) != 0x80) {
            rk_buf_append_byte(strict, byte == '\n' ? '\n' : ' ');
        }
    }
    rk_buf_append_text(strict, "  ");
    return true;
}

static bool extensions_blank(struct reading *reading, struct rk_bytes text, struct rk_buf *strict)
{
    struct text_cursor cursor = {.rest = text, .line = 1};
    bool follows_value = false;
    size_t comma = 0; /* the offset of the last token if it is a comma after a value, or 0 */

    while (cursor.rest.size > 0) {
        const uint8_t byte = cursor_take(&cursor);
        if (byte == '/' && cursor_accept(&cursor, "/")) {
            (void)cursor_take_line(&cursor);
            rk_buf_append_byte(strict, '\n');
        } else if (byte == '/' && cursor_accept(&cursor, "*")) {
            if (!block_comment_blank(reading, &cursor, strict)) {
                return false;
            }
        } else if (byte <= ' ') {
            rk_buf_append_byte(strict, byte);
        } else {
            if (comma != 0 && (byte == ']' || byte == '}')) {
                strict->data[comma] = ' ';
            }
            comma = byte == ',' && follows_value ? strict->size : 0;
            follows_value = strchr("[{,:", byte) == NULL;
            rk_buf_append_byte(strict, byte);
            if (byte == '"') {
                string_copy(&cursor, strict);
            }
        }
    }
    return true;
}

bool format_read_json(struct reading *reading, struct rk_bytes text)
{
    struct rk_buf strict;

    rk_buf_init(&strict, (size_t)text.size + 1);
    rk_buf_reserve(&strict, (size_t)text.size + 1);
    const bool is_read = extensions_blank(reading, text, &strict) &&
                         parse_json(&reading->builder, rk_buf_bytes(&strict));
    if (is_read) {
        rk_buf_append(&reading->documents, builder_last(&reading->builder),
                      sizeof(struct document_node));
    }
    rk_buf_done(&strict);
    return is_read;
}
