/* read_properties.c -- parses the syntax of java.util.Properties.load(), and Spring Boot's document separator. */
#include "base/text/json_read.h"
#include "settings/cursor.h"
#include "settings/formats.h"

struct parser {
    struct reading *reading;
    struct text_cursor cursor;
    bool has_non_ascii;
    bool has_profile;     /* the current document selects a profile */
    uint8_t comment_mark; /* the # or ! of the previous line, or 0 if that is not a comment */
    uint32_t rule_line;   /* the last comment with dashes inside the current document, or 0 */
};

static const char condition[] = "spring.config.activate.";

static void continuations_skip(struct parser *parser)
{
    struct text_cursor *cursor = &parser->cursor;

    while (cursor_accept(cursor, "\\\n")) {
        const bool is_indented = cursor_span(cursor, CURSOR_BLANKS).size > 0;
        struct text_cursor ahead = *cursor;
        (void)cursor_span(&ahead, CURSOR_LETTERS CURSOR_DIGITS "_.-");
        if (cursor_is_at(cursor, "#!") || (!is_indented && cursor_peek(&ahead) == '=')) {
            reading_warn(parser->reading, cursor->line,
                         "the line continues the previous one, which ends with a backslash");
        }
    }
}

/* \uXXXX has the same meaning as in JSON, where a surrogate pair is two consecutive escapes. */
static bool unicode_read(struct rk_bytes *rest, struct rk_buf *to)
{
    enum { ESCAPE_SIZE = 6 };
    uint8_t quoted[2 * ESCAPE_SIZE + 2] = {'"'};
    struct rk_json_value value;
    struct rk_json_fault fault;

    for (uint32_t size = ESCAPE_SIZE; size <= 2 * ESCAPE_SIZE && size <= rest->size;
         size += ESCAPE_SIZE) {
        memcpy(quoted + 1, rest->data, size);
        quoted[size + 1] = '"';
        if (rk_json_read((struct rk_bytes){.data = quoted, .size = size + 2}, &value, &fault) ==
            RK_OK) {
            *rest = (struct rk_bytes){.data = rest->data + size, .size = rest->size - size};
            return rk_json_read_text(&value, to) == RK_OK;
        }
    }
    return false;
}

static bool escape_read(struct parser *parser, struct rk_buf *to)
{
    static const char letters[] = "tnrf\\=:#! \"'";
    static const char meanings[] = "\t\n\r\f\\=:#! \"'";
    struct text_cursor *cursor = &parser->cursor;

    if (rk_bytes_has_prefix(cursor->rest, rk_bytes_of("\\u"))) {
        return unicode_read(&cursor->rest, to) ||
               reading_fail(parser->reading, cursor->line,
                            "invalid \\uXXXX escape; write a backslash as \\\\");
    }
    (void)cursor_take(cursor);
    const uint8_t letter = cursor_take(cursor);
    const char *known = memchr(letters, letter, strlen(letters));
    if (known == NULL) {
        reading_warn(parser->reading, cursor->line, "the backslash is dropped; write it as \\\\");
    }
    if (letter != 0) {
        rk_buf_append_byte(to, known != NULL ? (uint8_t)meanings[known - letters] : letter);
    }
    return true;
}

static void literal_read(struct parser *parser, struct rk_buf *to)
{
    struct text_cursor *cursor = &parser->cursor;
    const bool is_blank = cursor_is_at(cursor, CURSOR_BLANKS);
    const uint8_t byte = cursor_take(cursor);

    if (is_blank && cursor_peek(cursor) == '#') {
        reading_warn(parser->reading, cursor->line,
                     "the # is part of the value; move a comment to its own line, or write \\#");
    } else if (byte >= 0x80 && !parser->has_non_ascii && !parser->reading->is_latin1) {
        parser->has_non_ascii = true;
        reading_warn(parser->reading, cursor->line,
                     "the file is read as UTF-8, but Spring Boot reads ISO 8859-1; \\uXXXX means "
                     "the same in both");
    }
    rk_buf_append_byte(to, byte);
}

static bool string_read(struct parser *parser, const char *terminators, struct rk_buf *to)
{
    const struct text_cursor *cursor = &parser->cursor;

    for (continuations_skip(parser);
         !cursor_is_at_line_end(cursor) && !cursor_is_at(cursor, terminators);
         continuations_skip(parser)) {
        if (cursor_peek(cursor) != '\\') {
            literal_read(parser, to);
        } else if (!escape_read(parser, to)) {
            return false;
        }
    }
    return true;
}

static void name_check(const struct parser *parser, uint32_t line)
{
    struct reading *reading = parser->reading;
    const struct rk_bytes name = rk_buf_bytes(&reading->name);

    if (rk_bytes_has_prefix(name, rk_bytes_of(";")) ||
        rk_bytes_has_prefix(name, rk_bytes_of("//"))) {
        reading_warn(reading, line, "the line is read as a setting; start a comment with #");
    } else if (!cursor_is_at(&parser->cursor, "=:")) {
        reading_warn(reading, line, "expected NAME=VALUE; the first word is read as the name");
    } else if (text_ends_with(name, "[]")) {
        reading_warn(
            reading, line,
            "NAME[] is one setting, but Spring Boot splits it; write NAME[0], NAME[1] and so on");
    } else if (parser->rule_line != 0 && rk_bytes_has_prefix(name, rk_bytes_of(condition))) {
        reading_warn(reading, parser->rule_line,
                     "the line is not exactly #---, so the profile below also applies to the "
                     "settings above");
    }
}

/* `source` is the value as it is written. */
static void value_check(struct reading *reading, uint32_t line, struct rk_bytes source)
{
    if (text_ends_with(source, " ") || text_ends_with(source, "\t")) {
        reading_warn(reading, line,
                     "the whitespace at the end is part of the value; remove it, or write \\u0020");
    } else if (source.size > 1 && strchr("\"'", source.data[0]) != NULL &&
               source.data[source.size - 1] == source.data[0]) {
        reading_warn(
            reading, line,
            "the quotes are part of the value; remove them, or escape them with a backslash");
    }
}

static bool assignment_read(struct parser *parser)
{
    struct reading *reading = parser->reading;
    struct text_cursor *cursor = &parser->cursor;
    const uint32_t line = cursor->line;
    struct reading_place place = {.start = cursor->rest.data, .line = line};

    if (!string_read(parser, "=:" CURSOR_BLANKS, &reading->name)) {
        return false;
    }
    if (reading->name.size == 0) {
        return reading_fail(reading, line, "a name must not be empty");
    }
    place.lacks_separator = cursor_is_at_line_end(cursor);
    (void)cursor_span(cursor, CURSOR_BLANKS);
    continuations_skip(parser);
    name_check(parser, line);
    if (!cursor_accept(cursor, "=") && cursor_accept(cursor, ":") &&
        cursor_is_at_line_end(cursor)) {
        reading_warn(reading, line, "the value is empty; indented lines do not nest as in YAML");
    }
    (void)cursor_span(cursor, CURSOR_BLANKS);
    struct rk_bytes source = cursor->rest;
    if (!string_read(parser, "", &reading->value)) {
        return false;
    }
    source.size -= cursor->rest.size;
    value_check(reading, line, source);
    place.value = source.data;
    place.end = cursor->rest.data;
    return reading_end_assignment(reading, place);
}

static bool is_at_separator(struct text_cursor cursor)
{
    if (!cursor_accept(&cursor, "#---") && !cursor_accept(&cursor, "!---")) {
        return false;
    }
    (void)cursor_span(&cursor, CURSOR_BLANKS);
    return cursor_is_at_line_end(&cursor);
}

/* Whether a line before the next separator selects a profile. */
static bool precedes_profile(struct text_cursor cursor)
{
    while (cursor.rest.size > 0 && !is_at_separator(cursor)) {
        (void)cursor_span(&cursor, CURSOR_BLANKS);
        if (cursor_accept(&cursor, condition) ||
            (cursor_accept(&cursor, "spring.profiles") && !cursor_is_at(&cursor, "."))) {
            return true;
        }
        (void)cursor_take_line(&cursor);
    }
    return false;
}

/* Spring Boot ignores a separator next to a comment, because it may frame a heading. If a profile follows, however, the
 * author meant to start a document. */
static bool separator_read(struct parser *parser)
{
    struct reading *reading = parser->reading;
    const uint32_t line = parser->cursor.line;
    const uint8_t mark = cursor_take_line(&parser->cursor).data[0];
    const bool starts_profile = precedes_profile(parser->cursor);
    struct text_cursor next = parser->cursor;

    (void)cursor_span(&next, CURSOR_BLANKS "\n");
    if (parser->comment_mark == mark || cursor_is_at(&next, "#!")) {
        if (!starts_profile) {
            if (parser->has_profile) {
                reading_warn(reading, line,
                             "a separator next to a comment is ignored, as in Spring Boot, so the "
                             "profile above continues");
            }
            return true;
        }
        reading_warn(reading, line,
                     "the line starts a new document, but Spring Boot ignores a separator next to "
                     "a comment; move the comment");
    }
    parser->has_profile = starts_profile;
    parser->rule_line = 0;
    return reading_end_document(reading);
}

static void comment_read(struct parser *parser)
{
    const uint32_t line = parser->cursor.line;
    const struct rk_bytes comment = cursor_take_line(&parser->cursor);

    parser->comment_mark = comment.data[0];
    if (parser->reading->assignments.size > 0 && text_contains(comment, "--")) {
        parser->rule_line = line;
    }
}

bool format_read_properties(struct reading *reading, struct rk_bytes text)
{
    struct parser parser = {.reading = reading, .cursor = {.rest = text, .line = 1}};
    struct text_cursor *cursor = &parser.cursor;
    bool is_read = true;

    parser.has_profile = precedes_profile(*cursor);
    while (is_read && cursor->rest.size > 0) {
        const bool is_indented = cursor_span(cursor, CURSOR_BLANKS).size > 0;
        if (cursor->rest.size == 0 || cursor_accept(cursor, "\n") ||
            cursor_accept(cursor, "\\\n")) {
            parser.comment_mark = 0;
        } else if (!is_indented && is_at_separator(*cursor)) {
            is_read = separator_read(&parser);
        } else if (cursor_is_at(cursor, "#!")) {
            comment_read(&parser);
        } else {
            is_read = assignment_read(&parser);
        }
    }
    return is_read && reading_end_document(reading);
}
