/* read_env.c -- parses .env files, and warns wherever Docker Compose and dotenv for Node.js disagree. */
#include "settings/cursor.h"
#include "settings/formats.h"

/* The cursor is after a dollar sign. */
static void reference_check(struct reading *reading, const struct text_cursor *cursor)
{
    if (cursor_is_at(cursor, CURSOR_LETTERS "_{($")) {
        reading_warn(reading, cursor->line,
                     "${NAME}, $NAME and $$ are not substituted; if the $ is literal, put the "
                     "value in single quotes");
    }
}

/* The padding at the end of a base64 line does not count. */
static bool is_at_assignment(struct text_cursor cursor)
{
    return cursor_span(&cursor, CURSOR_CAPITALS CURSOR_DIGITS "_").size > 0 &&
           cursor_accept(&cursor, "=") && !cursor_is_at(&cursor, "=\n\"'");
}

/* Whether only a comment follows the quote. A # right after it is part of the value if the line has another quote. */
static bool is_at_last_quote(struct text_cursor cursor)
{
    (void)cursor_take(&cursor);
    const bool has_blank = cursor_span(&cursor, CURSOR_BLANKS).size > 0;
    if (!cursor_accept(&cursor, "#")) {
        return cursor_is_at_line_end(&cursor);
    }
    while (!has_blank && !cursor_is_at_line_end(&cursor)) {
        if (cursor_take(&cursor) == '\'') {
            return false;
        }
    }
    return true;
}

/* These two functions start after a backslash, and return the next byte of the value. */

static uint8_t single_quoted_escape(struct reading *reading, struct text_cursor *cursor)
{
    if (cursor_accept(cursor, "\\")) {
        rk_buf_append_byte(&reading->value, '\\');
    } else if (cursor_peek(cursor) == '\'' && is_at_last_quote(*cursor)) {
        reading_warn(reading, cursor->line,
                     "the value ends at \\', but Docker Compose reads an escaped quote");
    } else if (cursor_accept(cursor, "'")) {
        reading_warn(reading, cursor->line,
                     "\\' is read as a quote, but dotenv keeps the backslash");
        return '\'';
    }
    return '\\';
}

static uint8_t double_quoted_escape(struct reading *reading, struct text_cursor *cursor)
{
    if (cursor_is_at(cursor, "nr")) {
        return cursor_take(cursor) == 'n' ? '\n' : '\r';
    }
    if (cursor_is_at(cursor, "t\"\\$")) {
        reading_warn(reading, cursor->line,
                     "\\t, \\\", \\\\ and \\$ are read as escapes, but dotenv keeps the backslash; "
                     "use single quotes");
        return cursor_accept(cursor, "t") ? '\t' : cursor_take(cursor);
    }
    if (cursor_is_at(cursor, "abfv0")) {
        reading_warn(
            reading, cursor->line,
            "the backslash is kept, but Docker Compose reads an escape; use single quotes");
    }
    return '\\';
}

static bool quoted_read(struct reading *reading, struct text_cursor *cursor,
                        const uint8_t **ret_end)
{
    const uint32_t line = cursor->line;
    const uint8_t quote = cursor_take(cursor);

    for (uint8_t byte = cursor_take(cursor); byte != quote; byte = cursor_take(cursor)) {
        if (byte == 0) {
            return reading_fail(reading, line, "the quoted value has no closing quote");
        }
        if (byte == '\\') {
            byte = quote == '"' ? double_quoted_escape(reading, cursor)
                                : single_quoted_escape(reading, cursor);
        } else if (byte == '$' && quote == '"') {
            reference_check(reading, cursor);
        } else if (byte == '\n' && is_at_assignment(*cursor)) {
            reading_warn(
                reading, line,
                "the quoted value includes a NAME=VALUE line; is a closing quote missing?");
        }
        rk_buf_append_byte(&reading->value, byte);
    }
    *ret_end = cursor->rest.data;
    (void)cursor_span(cursor, CURSOR_BLANKS);
    return cursor_is_at_line_end(cursor) || cursor_peek(cursor) == '#' ||
           reading_fail(reading, line, "unexpected text after the closing quote");
}

/* A comment starts at a `#` that follows whitespace. */
static void unquoted_read(struct reading *reading, struct text_cursor *cursor, bool follows_blank)
{
    struct rk_buf *value = &reading->value;
    size_t size = 0;
    bool has_open_quote = false;

    if (cursor_peek(cursor) == '`') {
        reading_warn(reading, cursor->line,
                     "the backticks are kept, but dotenv reads them as quotes");
    }
    while (!cursor_is_at_line_end(cursor) && !(follows_blank && cursor_peek(cursor) == '#')) {
        follows_blank = cursor_is_at(cursor, CURSOR_BLANKS);
        const uint8_t byte = cursor_take(cursor);
        if (byte == '#') {
            reading_warn(
                reading, cursor->line,
                "the # is part of the value, but dotenv starts a comment there; quote the value");
        } else if (byte == '$') {
            reference_check(reading, cursor);
        } else if (follows_blank && is_at_assignment(*cursor)) {
            reading_warn(
                reading, cursor->line,
                "the second NAME=VALUE is part of the value; start a new line, or quote the value");
        }
        rk_buf_append_byte(value, byte);
        has_open_quote ^= byte == '"';
        size = follows_blank ? size : value->size;
    }
    if (cursor_peek(cursor) == '#' && !text_ends_with(rk_buf_bytes(value), " ")) {
        reading_warn(reading, cursor->line,
                     "the # starts a comment, but Docker Compose makes it part of the value; quote "
                     "the value");
    }
    value->size = size;
    if (text_ends_with(rk_buf_bytes(value), "\\")) {
        reading_warn(reading, cursor->line,
                     "the backslash is kept and does not continue the line; quote the value");
    } else if (has_open_quote) {
        reading_warn(reading, cursor->line,
                     "the value has an unmatched \"; put the whole value in single quotes");
    }
}

static bool name_read(struct reading *reading, struct text_cursor *cursor)
{
    if (cursor_accept(cursor, "export ") || cursor_accept(cursor, "export\t")) {
        (void)cursor_span(cursor, CURSOR_BLANKS);
    }
    const struct rk_bytes name = cursor_span(cursor, FORMAT_ENV_NAME_BYTES);
    const bool has_blank = cursor_span(cursor, CURSOR_BLANKS).size > 0;
    const bool has_brackets = text_contains(name, "[") || text_contains(name, "]");

    if (name.size > 0 && !has_brackets && cursor_is_at_line_end(cursor)) {
        return reading_fail(reading, cursor->line,
                            "expected NAME=VALUE; a value is never taken from the environment");
    }
    if (name.size == 0 || !cursor_is_at(cursor, "=:")) {
        return reading_fail(reading, cursor->line,
                            "expected NAME=VALUE, with letters, digits, _, . and - in the name");
    }
    if (cursor_take(cursor) == ':' && (has_blank || !cursor_is_at(cursor, CURSOR_BLANKS))) {
        reading_warn(reading, cursor->line,
                     "the colon ends the name, but not for dotenv; write NAME=VALUE");
    } else if (has_brackets) {
        reading_warn(reading, cursor->line, "the name has brackets, so dotenv ignores the line");
    }
    rk_buf_append(&reading->name, name.data, name.size);
    return true;
}

static bool assignment_read(struct reading *reading, struct text_cursor *cursor)
{
    struct reading_place place = {.start = cursor->rest.data, .line = cursor->line};

    if (!name_read(reading, cursor)) {
        return false;
    }
    const bool follows_blank = cursor_span(cursor, CURSOR_BLANKS).size > 0;
    place.value = cursor->rest.data;
    if (!cursor_is_at(cursor, "\"'")) {
        unquoted_read(reading, cursor, follows_blank);
        place.end = place.value + reading->value.size;
    } else if (!quoted_read(reading, cursor, &place.end)) {
        return false;
    }
    return reading_end_assignment(reading, place);
}

bool format_read_env(struct reading *reading, struct rk_bytes text)
{
    struct text_cursor cursor = {.rest = text, .line = 1};

    while (cursor.rest.size > 0) {
        (void)cursor_span(&cursor, CURSOR_BLANKS);
        if (!cursor_is_at_line_end(&cursor) && cursor_peek(&cursor) != '#' &&
            !assignment_read(reading, &cursor)) {
            return false;
        }
        (void)cursor_take_line(&cursor);
    }
    return reading_end_document(reading);
}
