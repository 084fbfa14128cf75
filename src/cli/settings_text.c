#include "cli/settings_text.h"

#include <string.h>

#include "base/equal.h"
#include "base/text/slice.h"

/* Removes the first line from *rest, which is not empty, and returns it with its line break. */
static struct rk_bytes line_take(struct rk_bytes *rest)
{
    const uint8_t *end = rest->data + rest->size;
    const uint8_t *newline = memchr(rest->data, '\n', rest->size);
    const struct rk_bytes line = text_between(rest->data, newline != NULL ? newline + 1 : end);

    *rest = text_between(line.data + line.size, end);
    return line;
}

static struct rk_bytes export_skip(struct rk_bytes line)
{
    const struct rk_bytes text = text_trim(line);
    const uint32_t size = sizeof("export") - 1;

    return text.size > size && memcmp(text.data, "export", size) == 0 &&
                   (text.data[size] == ' ' || text.data[size] == '\t')
               ? text_between(text.data + size, line.data + line.size)
               : line;
}

static bool line_sets(struct rk_bytes line, const char *name, struct rk_bytes *ret_value)
{
    const uint8_t *equals = memchr(line.data, '=', line.size);

    if (equals == NULL ||
        !rk_bytes_equal_text(text_trim(export_skip(text_between(line.data, equals))), name)) {
        return false;
    }
    *ret_value = text_trim(text_between(equals + 1, line.data + line.size));
    return true;
}

static struct rk_bytes value_unwrap(struct rk_bytes value)
{
    if (value.size < 2) {
        return value;
    }
    const bool is_quoted = value.data[0] == '\'' || value.data[0] == '"';
    const uint8_t *end = is_quoted ? memchr(value.data + 1, value.data[0], value.size - 1)
                                   : memmem(value.data, value.size, " #", 2);
    if (end == NULL) {
        return value;
    }
    return is_quoted ? text_between(value.data + 1, end) : text_trim(text_between(value.data, end));
}

bool settings_text_get(struct rk_bytes text, const char *name, char *ret, size_t ret_size)
{
    struct rk_bytes value = {.size = 0};

    while (text.size > 0) {
        (void)line_sets(line_take(&text), name, &value);
    }
    value = value_unwrap(value);
    ret[0] = '\0';
    if (value.size > 0 && value.size < ret_size) {
        memcpy(ret, value.data, value.size);
        ret[value.size] = '\0';
    }
    return ret[0] != '\0';
}

void settings_text_set(struct rk_buf *text, const char *name, const char *equals, const char *value)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/";
    struct rk_bytes rest = rk_buf_bytes(text);
    struct rk_bytes old;
    bool is_exported = false;

    text->size = 0;
    while (rest.size > 0) {
        const struct rk_bytes line = line_take(&rest);
        if (line_sets(line, name, &old)) {
            is_exported |= export_skip(line).size < line.size;
        } else {
            memmove(text->data + text->size, line.data, line.size);
            text->size += line.size;
        }
    }
    if (value != NULL) {
        const char *quote = value[strspn(value, plain)] != '\0' ? "'" : "";
        const bool is_line_open = text->size > 0 && text->data[text->size - 1] != '\n';
        rk_buf_printf(text, "%s%s%s%s%s%s%s\n", is_line_open ? "\n" : "",
                      is_exported ? "export " : "", name, equals, quote, value, quote);
    }
}
