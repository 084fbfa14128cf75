#include "settings/cursor.h"

uint8_t cursor_peek(const struct text_cursor *cursor)
{
    if (cursor->rest.size == 0) {
        return 0;
    }
    return cursor->rest.data[0] == '\r' ? '\n' : cursor->rest.data[0];
}

uint8_t cursor_take(struct text_cursor *cursor)
{
    const uint8_t byte = cursor_peek(cursor);
    struct rk_bytes *rest = &cursor->rest;

    if (byte != 0) {
        const uint32_t size =
            rest->size > 1 && rest->data[0] == '\r' && rest->data[1] == '\n' ? 2 : 1;
        *rest = (struct rk_bytes){.data = rest->data + size, .size = rest->size - size};
        cursor->line += byte == '\n' ? 1 : 0;
    }
    return byte;
}

bool cursor_is_at(const struct text_cursor *cursor, const char *set)
{
    return cursor_peek(cursor) != 0 && strchr(set, cursor_peek(cursor)) != NULL;
}

bool cursor_is_at_line_end(const struct text_cursor *cursor)
{
    return cursor_peek(cursor) == 0 || cursor_peek(cursor) == '\n';
}

bool cursor_accept(struct text_cursor *cursor, const char *text)
{
    struct text_cursor ahead = *cursor;

    for (; *text != '\0'; text++) {
        if (cursor_take(&ahead) != (uint8_t)*text) {
            return false;
        }
    }
    *cursor = ahead;
    return true;
}

struct rk_bytes cursor_span(struct text_cursor *cursor, const char *set)
{
    struct rk_bytes span = cursor->rest;

    while (cursor_is_at(cursor, set)) {
        (void)cursor_take(cursor);
    }
    span.size -= cursor->rest.size;
    return span;
}

struct rk_bytes cursor_take_line(struct text_cursor *cursor)
{
    struct rk_bytes line = cursor->rest;

    while (!cursor_is_at_line_end(cursor)) {
        (void)cursor_take(cursor);
    }
    line.size -= cursor->rest.size;
    (void)cursor_take(cursor);
    return line;
}
