/* cursor.h -- reads a text without NUL bytes and counts its lines, which end with LF, CRLF or CR.
 *
 * To look ahead, copy the cursor. Thread: any.
 */
#ifndef RK_SETTINGS_CURSOR_H
#define RK_SETTINGS_CURSOR_H

#include "base/text/slice.h"

#define CURSOR_BLANKS   " \t\f"
#define CURSOR_DIGITS   "0123456789"
#define CURSOR_CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define CURSOR_LETTERS  CURSOR_CAPITALS "abcdefghijklmnopqrstuvwxyz"

struct text_cursor {
    struct rk_bytes rest;
    uint32_t line; /* at which `rest` starts */
};

/* Both return '\n' for any line ending, and 0 at the end of the text. */
uint8_t cursor_peek(const struct text_cursor *cursor);
uint8_t cursor_take(struct text_cursor *cursor);

/* Whether the next byte is in `set`. */
bool cursor_is_at(const struct text_cursor *cursor, const char *set);
bool cursor_is_at_line_end(const struct text_cursor *cursor);

/* Takes `text` if it comes next. */
bool cursor_accept(struct text_cursor *cursor, const char *text);
/* Takes bytes for as long as they are in `set`, and returns them. */
struct rk_bytes cursor_span(struct text_cursor *cursor, const char *set);
/* Moves to the next line, and returns the rest of this one without its line ending. */
struct rk_bytes cursor_take_line(struct text_cursor *cursor);

#endif
