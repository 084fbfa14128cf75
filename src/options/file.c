/* The configuration file: `key = value`, a line each, as editors of any system save it. '#' begins a
 * comment at the start of a line or behind a blank, so that a value may hold one; in quotes it may stand
 * anywhere. */
#include "options/file.h"

#include <string.h>

#include "base/assert.h"
#include "base/text/typed.h"
#include "base/utf8.h"
#include "options/table.h"

enum { ROWS_MAX = 128 };

struct reader {
    const char *name; /* of the file, for messages */
    uint32_t line;
    uint32_t seen[ROWS_MAX]; /* per row: the line that set it, 0 none */
    struct options *options;
    char *message;
    size_t message_size;
};

/* `value` is all behind the '='. What stands in quotes at its beginning is no comment. */
static void comment_cut(char *value)
{
    char *first = value;

    while (rk_blank_size(first) > 0) {
        first += rk_blank_size(first);
    }
    char *end = *first == '"' || *first == '\'' ? strchr(first + 1, *first) : NULL;
    options_cut_comment(end != NULL ? end : value);
}

static enum rk_status refuse(const struct reader *reader, const char *key, const char *value,
                             const char *why)
{
    char place[512];

    snprintf(place, sizeof(place), "%.480s:%u", reader->name, (unsigned)reader->line);
    options_refuse(place, key, value, why, reader->message, reader->message_size);
    return RK_INVALID;
}

static enum rk_status pair_apply(struct reader *reader, const char *key, const char *value)
{
    char why[512];
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);
    const struct options_row *row = options_row_find(key, strlen(key));

    RK_ASSERT(count <= ROWS_MAX);
    if (row == NULL) {
        options_say_unknown("unknown key", "", key, (const char *const[]){NULL}, why, sizeof(why));
        return refuse(reader, key, value, why);
    }
    uint32_t *seen = &reader->seen[row - rows];
    if (*seen != 0) {
        snprintf(why, sizeof(why), "already set in line %u; allowed: once", (unsigned)*seen);
        return refuse(reader, key, value, why);
    }
    *seen = reader->line;
    if (options_row_set(row, value, reader->options, why, sizeof(why)) != RK_OK) {
        return refuse(reader, key, value, why);
    }
    return RK_OK;
}

static enum rk_status line_apply(struct reader *reader, const char *text, size_t size)
{
    char line[OPTIONS_LINE_SIZE_MAX];

    if (size >= sizeof(line) || memchr(text, '\0', size) != NULL) {
        return refuse(reader, NULL, NULL, "not a line of text; allowed: key = value");
    }
    memcpy(line, text, size);
    line[size] = '\0';
    options_trim(line);
    if (*line == '\0' || *line == '#' || *line == ';') {
        return RK_OK;
    }
    char *equals = strchr(line, '=');
    if (equals == NULL) {
        options_cut_comment(line);
        return refuse(reader, line, NULL, "no value; allowed: key = value");
    }
    *equals = '\0';
    comment_cut(equals + 1);
    options_trim(line);
    options_trim(equals + 1);
    return pair_apply(reader, line, equals + 1);
}

/* Line ends are those of Unix, of Windows, and of old Macs. Returns the line's size; *ret_end is the
 * size of its end. */
static size_t line_size(const char *text, size_t size, size_t *ret_end)
{
    size_t at = 0;

    while (at < size && text[at] != '\n' && text[at] != '\r') {
        at++;
    }
    const bool is_pair = size - at >= 2 && text[at] == '\r' && text[at + 1] == '\n';
    *ret_end = at == size ? 0 : is_pair ? 2 : 1;
    return at;
}

enum rk_status options_apply_text(const char *name, struct rk_bytes text, struct options *ret,
                                  char *message, size_t message_size)
{
    struct reader reader = {
        .name = name, .line = 1, .options = ret, .message = message, .message_size = message_size};
    const struct rk_bytes unmarked = rk_utf8_skip_mark(text);
    const char *at = (const char *)unmarked.data;
    size_t left = unmarked.size;

    for (; left > 0; reader.line++) {
        size_t end = 0;
        const size_t size = line_size(at, left, &end);
        const enum rk_status status = line_apply(&reader, at, size);
        if (status != RK_OK) { /* a comment may be in any encoding */
            return rk_utf8_is_text((struct rk_bytes){(const uint8_t *)at, (uint32_t)size})
                       ? status
                       : refuse(&reader, NULL, NULL, RK_UTF8_REFUSAL);
        }
        at += size + end;
        left -= size + end;
    }
    return RK_OK;
}
