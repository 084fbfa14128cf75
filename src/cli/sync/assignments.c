#include "cli/sync/assignments.h"

#include <string.h>

#include "base/text/json_read.h"

static const char blanks[] = " \t\f";

void assignments_init(struct assignments *file, struct rk_bytes text)
{
    *file = (struct assignments){.rest = text, .line = 1};
    rk_buf_init(&file->name, (size_t)text.size + 1);
    rk_buf_init(&file->value, (size_t)text.size + 1);
    if (text.size >= 3 && memcmp(text.data, "\xef\xbb\xbf", 3) == 0) {
        file->rest = (struct rk_bytes){.data = text.data + 3, .size = text.size - 3};
    }
}

void assignments_done(struct assignments *file)
{
    rk_buf_done(&file->name);
    rk_buf_done(&file->value);
}

/* Returns '\n' for any line ending, and 0 at the end of the file. */
static uint8_t peek(const struct assignments *file)
{
    if (file->rest.size == 0) {
        return 0;
    }
    return file->rest.data[0] == '\r' ? '\n' : file->rest.data[0];
}

static bool starts_with(const struct assignments *file, const char *text)
{
    return file->rest.size >= strlen(text) && memcmp(file->rest.data, text, strlen(text)) == 0;
}

static void skip(struct assignments *file, uint32_t size)
{
    file->rest = (struct rk_bytes){.data = file->rest.data + size, .size = file->rest.size - size};
}

static uint8_t take(struct assignments *file)
{
    const uint8_t byte = peek(file);

    if (byte != 0) {
        skip(file, starts_with(file, "\r\n") ? 2 : 1);
        file->line += byte == '\n' ? 1 : 0;
    }
    return byte;
}

static bool is_at(const struct assignments *file, const char *set)
{
    return peek(file) != 0 && strchr(set, peek(file)) != NULL;
}

static bool is_at_line_end(const struct assignments *file)
{
    return peek(file) == 0 || peek(file) == '\n';
}

static void blanks_skip(struct assignments *file)
{
    while (is_at(file, blanks)) {
        (void)take(file);
    }
}

static void line_skip(struct assignments *file)
{
    while (!is_at_line_end(file)) {
        (void)take(file);
    }
    (void)take(file);
}

/* Skips empty lines and comments. Returns false at the end of the file. */
static bool assignment_begin(struct assignments *file, const char *comment_marks)
{
    for (blanks_skip(file); peek(file) == '\n' || is_at(file, comment_marks); blanks_skip(file)) {
        line_skip(file);
    }
    file->start_line = file->line;
    rk_buf_reset(&file->name);
    rk_buf_reset(&file->value);
    return peek(file) != 0;
}

static bool fail(struct assignments *file, const char *fault)
{
    file->fault = fault;
    return false;
}

/* Returns the control character of the escape \t, \n or \r, or else `letter`. */
static uint8_t control_of(uint8_t letter)
{
    switch (letter) {
    case 't':
        return '\t';
    case 'n':
        return '\n';
    case 'r':
        return '\r';
    default:
        return letter;
    }
}

/* ---- .env ---- */

static bool quoted_read(struct assignments *file)
{
    const uint8_t quote = take(file);

    for (uint8_t byte = take(file); byte != quote; byte = take(file)) {
        if (byte == 0) {
            return fail(file, "the quoted value has no closing quote");
        }
        if (quote == '"' && byte == '\\' && is_at(file, "tnr\"\\$")) {
            byte = control_of(take(file));
        }
        rk_buf_append_byte(&file->value, byte);
    }
    blanks_skip(file);
    return is_at_line_end(file) || peek(file) == '#' ||
           fail(file, "unexpected text after the closing quote");
}

/* A comment starts at a `#` that follows whitespace. */
static void unquoted_read(struct assignments *file, bool follows_blank)
{
    size_t size = 0;

    while (!is_at_line_end(file) && !(follows_blank && peek(file) == '#')) {
        follows_blank = is_at(file, blanks);
        rk_buf_append_byte(&file->value, take(file));
        size = follows_blank ? size : file->value.size;
    }
    file->value.size = size;
}

bool assignments_next_env(struct assignments *file)
{
    static const char name_bytes[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-";

    if (!assignment_begin(file, "#")) {
        return false;
    }
    if (starts_with(file, "export ") || starts_with(file, "export\t")) {
        skip(file, sizeof("export") - 1);
        blanks_skip(file);
    }
    while (is_at(file, name_bytes)) {
        rk_buf_append_byte(&file->name, take(file));
    }
    blanks_skip(file);
    if (file->name.size == 0 || take(file) != '=') {
        return fail(file, "expected NAME=VALUE, with letters, digits, _, . and - in the name");
    }
    const bool follows_blank = is_at(file, blanks);
    blanks_skip(file);
    if (!is_at(file, "\"'")) {
        unquoted_read(file, follows_blank);
    } else if (!quoted_read(file)) {
        return false;
    }
    line_skip(file);
    return true;
}

/* ---- .properties, as defined by java.util.Properties.load() ---- */

static void continuations_skip(struct assignments *file)
{
    while (starts_with(file, "\\\n") || starts_with(file, "\\\r")) {
        (void)take(file);
        (void)take(file);
        blanks_skip(file);
    }
}

/* \uXXXX has the same meaning as in JSON, where a surrogate pair is two consecutive escapes. */
static bool unicode_read(struct assignments *file, struct rk_buf *to)
{
    enum { ESCAPE_SIZE = 6 };
    uint8_t quoted[2 * ESCAPE_SIZE + 2] = {'"'};
    struct rk_json_value value;
    struct rk_json_fault fault;

    for (uint32_t size = ESCAPE_SIZE; size <= 2 * ESCAPE_SIZE && size <= file->rest.size;
         size += ESCAPE_SIZE) {
        memcpy(quoted + 1, file->rest.data, size);
        quoted[size + 1] = '"';
        if (rk_json_read((struct rk_bytes){.data = quoted, .size = size + 2}, &value, &fault) ==
            RK_OK) {
            skip(file, size);
            return rk_json_read_text(&value, to) == RK_OK;
        }
    }
    return false;
}

static bool escaped_read(struct assignments *file, const char *terminators, struct rk_buf *to)
{
    for (continuations_skip(file); !is_at_line_end(file) && !is_at(file, terminators);
         continuations_skip(file)) {
        if (starts_with(file, "\\u")) {
            if (!unicode_read(file, to)) {
                return fail(file, "invalid \\uXXXX escape; write a backslash as \\\\");
            }
        } else if (peek(file) != '\\') {
            rk_buf_append_byte(to, take(file));
        } else {
            skip(file, 1);
            const uint8_t letter = take(file);
            if (letter != 0) {
                rk_buf_append_byte(to, letter == 'f' ? '\f' : control_of(letter));
            }
        }
    }
    return true;
}

bool assignments_next_property(struct assignments *file)
{
    if (!assignment_begin(file, "#!") || !escaped_read(file, "=: \t\f", &file->name)) {
        return false;
    }
    blanks_skip(file);
    continuations_skip(file);
    if (is_at(file, "=:")) {
        (void)take(file);
        blanks_skip(file);
    }
    return escaped_read(file, "", &file->value);
}
