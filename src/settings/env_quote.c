#include "settings/env_quote.h"

#include "base/equal.h"
#include "schema/text.h"
#include "settings/cursor.h"
#include "settings/quote.h"

#define NAME_BYTES      CURSOR_LETTERS CURSOR_DIGITS "_"
#define PLAIN_BYTES     NAME_BYTES ".,:/@%+=-*?!^"
#define SHELL_OPERATORS " \t;&|<>()"
#define SHELL_QUOTES    "'\"\\"

enum { ASCII_COUNT = 128, REFERENCES_COMPARED_MAX = 32 };

/* A pass over a value without quotes or in double quotes, which collects the notations that readers disagree about. */
struct scan {
    struct text_cursor cursor;
    uint8_t quote;
    uint32_t open_braces;
    struct rk_bytes tail; /* from the first operator on, where a shell ends the assignment */
    bool has_unsafe_default;
    bool has_special[ASCII_COUNT]; /* outside quotes and expansions */
    bool has_escape[ASCII_COUNT];  /* by the character after the backslash */
};

/* Takes a whole command, or a reference without its default, so that a patch can change the 80 in ${PORT:-80}. */
static struct rk_bytes expansion_take(struct scan *scan)
{
    struct text_cursor *cursor = &scan->cursor;
    const struct rk_bytes all = cursor->rest;

    if (cursor_take(cursor) == '`' || cursor_accept(cursor, "(")) {
        const uint8_t *last = memrchr(all.data + 1, *all.data == '`' ? '`' : ')', all.size - 1);
        const uint32_t size = last != NULL ? (uint32_t)(last + 1 - all.data) : all.size;
        cursor->rest = (struct rk_bytes){all.data + size, all.size - size};
    } else if (cursor_accept(cursor, "{")) {
        (void)cursor_span(cursor, NAME_BYTES ".");
        (void)cursor_accept(cursor, ":");
        scan->open_braces += cursor_take(cursor) != '}';
    } else if (cursor_span(cursor, NAME_BYTES).size == 0 &&
               !cursor_is_at(cursor, SHELL_OPERATORS SHELL_QUOTES "`")) {
        (void)cursor_take(cursor);
    }
    return (struct rk_bytes){all.data, all.size - cursor->rest.size};
}

/* Returns the next expansion, which is empty at the end of the value. */
static struct rk_bytes scan_next(struct scan *scan)
{
    struct text_cursor *cursor = &scan->cursor;

    for (uint8_t previous = ':'; cursor->rest.size > 0;) {
        if (cursor_is_at(cursor, "$`")) {
            return expansion_take(scan);
        }
        if (scan->open_braces > 0) {
            scan->has_unsafe_default |= cursor_is_at(cursor, SHELL_QUOTES "<>()");
        } else if (scan->tail.size == 0 && cursor_is_at(cursor, SHELL_OPERATORS)) {
            scan->tail = cursor->rest;
        }
        const uint8_t byte = cursor_take(cursor);
        if (byte == '\\' && (scan->quote != 0 || cursor_is_at(cursor, "\\$`"))) {
            const uint8_t next = cursor_take(cursor);
            scan->has_escape[next < ASCII_COUNT ? next : 0] = true;
        } else if (scan->open_braces > 0 && byte != '#') {
            scan->open_braces -= byte == '}';
        } else if (scan->quote == 0 && byte < ASCII_COUNT && strchr(PLAIN_BYTES, byte) == NULL) {
            scan->has_special[byte] |= byte != '~' || previous == ':';
        }
        previous = byte;
    }
    return cursor->rest;
}

/* Finds the next variable or command. The $2 and $$ of a password are neither. */
static bool reference_next(struct scan *scan, struct rk_bytes *ret_name)
{
    while (scan->cursor.rest.size > 0) {
        struct text_cursor cursor = {.rest = scan_next(scan)};
        (void)cursor_accept(&cursor, "$");
        if (cursor_span(&cursor, "{(`").size > 0 || cursor_is_at(&cursor, CURSOR_LETTERS "_")) {
            *ret_name = cursor_span(&cursor, NAME_BYTES);
            return true;
        }
    }
    return false;
}

static bool shares_reference(struct rk_bytes value, struct scan old)
{
    struct rk_bytes wanted;
    struct rk_bytes name;

    for (int i = 0; i < REFERENCES_COMPARED_MAX && reference_next(&old, &wanted); i++) {
        for (struct scan now = {.cursor.rest = value}; reference_next(&now, &name);) {
            if (rk_bytes_equal(name, wanted)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the texts differ only in their ordinary words, as {"a":1} and {"b":20} do. */
static bool has_same_punctuation(struct text_cursor a, struct text_cursor b)
{
    while (a.rest.size > 0 || b.rest.size > 0) {
        if ((cursor_span(&a, PLAIN_BYTES).size > 0) != (cursor_span(&b, PLAIN_BYTES).size > 0) ||
            cursor_take(&a) != cursor_take(&b)) {
            return false;
        }
    }
    return true;
}

/* Whether the tail has only pieces such as &b=2, or options such as -b if the old tail began with one. */
static bool names_no_command(struct rk_bytes tail, struct rk_bytes old_tail)
{
    const bool has_options = text_take(&old_tail, " -");
    struct text_cursor cursor = {.rest = tail};

    while (cursor.rest.size > 0) {
        if (!(has_options && cursor_accept(&cursor, " -")) &&
            (cursor_span(&cursor, " ;&").size != 1 || cursor_is_at(&cursor, CURSOR_DIGITS) ||
             cursor_span(&cursor, NAME_BYTES).size == 0 || !cursor_accept(&cursor, "="))) {
            return rk_bytes_equal(tail, rk_bytes_of(";"));
        }
        (void)cursor_span(&cursor, PLAIN_BYTES "${}");
        tail = cursor.rest;
    }
    return true;
}

/* Whether the tail is like that of NAME=My Shop. No shell can read such a line, but quotes would change it for Docker. */
static bool is_phrase(struct rk_bytes tail)
{
    for (uint32_t i = 0; i < tail.size; i++) {
        if (strchr(";&|<>()", tail.data[i]) != NULL) {
            return false;
        }
    }
    return !names_no_command(tail, tail);
}

static bool has_quoting(struct rk_bytes text)
{
    return text_contains(text, "'") || text_contains(text, "\"") || text_contains(text, "\\");
}

/* Whether `now` has only notations, commands and expansions that `old` has too, the latter in the same order. */
static bool adds_no_notation(struct scan now, struct scan old, bool expands)
{
    const struct text_cursor now_text = now.cursor;
    const struct text_cursor old_text = old.cursor;

    for (struct rk_bytes wanted = scan_next(&now); wanted.size > 0; wanted = scan_next(&now)) {
        if (!expands) {
            return false;
        }
        while (!rk_bytes_equal(scan_next(&old), wanted)) {
            if (old.cursor.rest.size == 0) {
                return false;
            }
        }
    }
    while (scan_next(&old).size > 0) {
    }
    for (int i = 1; i < ASCII_COUNT; i++) {
        const bool was_escaped = old.has_escape[i] && old.quote == now.quote;
        if ((now.has_special[i] && !old.has_special[i]) || (now.has_escape[i] && !was_escaped)) {
            return false;
        }
    }
    /* If the old value also had a literal $, the new value does not show which is which. */
    if (now.open_braces > 0 || now.has_unsafe_default ||
        (expands && (old.has_escape['$'] || old.has_special['\'']))) {
        return false;
    }
    if (now.quote != 0 ||
        (rk_bytes_equal(now.tail, old.tail) && has_same_punctuation(now_text, old_text))) {
        return true;
    }
    return !has_quoting(now_text.rest) &&
           (now.tail.size == 0 || (!has_quoting(old_text.rest) &&
                                   (is_phrase(old.tail) || names_no_command(now.tail, old.tail))));
}

/* Readers end an unquoted value at a comment, and trim whitespace, including that of Unicode. */
static bool fits_unquoted(struct rk_bytes value)
{
    for (struct rk_bytes rest = value; rest.size > 0;) {
        const uint32_t code = quote_take_character(&rest);
        if (code < ' ' || (code >= 0x7f && code <= 0xa0) || code == 0x1680 ||
            (code >= 0x2000 && code <= 0x205f) || code == 0x3000 || code == 0xfeff) {
            return false;
        }
    }
    return !cursor_is_at(&(struct text_cursor){.rest = value}, " '\"#") &&
           !text_contains(value, " #") && !text_ends_with(value, " ");
}

/* Appends the value in these quotes, which may be 0. Returns whether the readers of `old` understand that. */
static bool value_write(struct rk_buf *out, struct rk_bytes value, uint8_t quote, struct scan old,
                        bool expands)
{
    const uint32_t quote_size = quote != 0 ? 1 : 0;
    const bool escapes_lines = old.quote == '"' && text_contains(old.cursor.rest, "\\n");

    rk_buf_append(out, &quote, quote_size);
    const size_t start = out->size;
    for (uint32_t i = 0; i < value.size; i++) {
        const uint8_t byte = value.data[i];
        const bool is_escaped =
            quote == '"' && (strchr(expands ? "\"\\\r" : "\"\\\r$", byte) != NULL ||
                             (byte == '\n' && escapes_lines));
        rk_buf_append_text(out, is_escaped ? "\\" : "");
        rk_buf_append_byte(out, is_escaped && byte == '\n' ? 'n' : byte == '\r' ? 'r' : byte);
    }
    rk_buf_append(out, &quote, quote_size);
    if (out->overflowed || value.size == 0) {
        return true;
    }
    if (quote == '\'') { /* python-dotenv reads two backslashes as one */
        return !expands && !text_contains(value, "'") && !text_contains(value, "\r") &&
               (!text_contains(value, "\\\\") ||
                (old.quote == quote && text_contains(old.cursor.rest, "\\\\")));
    }
    const struct rk_bytes written = {out->data + start, (uint32_t)(out->size - start) - quote_size};
    old.cursor.rest.size = old.quote == '\'' ? 0 : old.cursor.rest.size;
    return (quote != 0 || fits_unquoted(value)) &&
           adds_no_notation((struct scan){.cursor.rest = written, .quote = quote}, old, expands);
}

/* Tries the old quotes first. For some readers, a final backslash escapes the closing quote or the line break. */
static bool quotes_try(struct rk_buf *out, struct rk_bytes value, struct scan old, bool expands)
{
    const size_t start = out->size;
    const uint8_t quotes[] = {old.quote, '\'', '"'};
    const size_t count =
        !text_ends_with(value, "\\") ? sizeof(quotes) : text_ends_with(old.cursor.rest, "\\");

    for (size_t i = 0; i < count; i++) {
        if (value_write(out, value, quotes[i], old, expands)) {
            return true;
        }
        out->size = start;
    }
    return false;
}

/* Two hashes share a prefix such as $argon2id$, which only looks like a reference. */
static bool is_password_hash(struct rk_bytes value)
{
    struct text_cursor cursor = {.rest = value};

    return cursor_accept(&cursor, "$") && !cursor_is_at(&cursor, CURSOR_CAPITALS) &&
           cursor_span(&cursor, CURSOR_LETTERS CURSOR_DIGITS "-").size > 0 &&
           cursor_accept(&cursor, "$");
}

const char *env_quote(struct rk_buf *out, struct rk_bytes value, struct rk_bytes old,
                      const struct patch_listener *listener)
{
    const size_t start = out->size;
    struct scan before = {.cursor.rest = old};

    if (cursor_is_at(&before.cursor, "'\"")) {
        before.quote = cursor_take(&before.cursor);
        before.cursor.rest.size--;
    }
    struct scan probe = before;
    const bool has_expanded = before.quote != '\'' && scan_next(&probe).size > 0;
    const bool shares = has_expanded && shares_reference(value, before);
    const bool expands = shares && quotes_try(out, value, before, true);

    if (shares && !expands && !is_password_hash(value)) {
        return "the old value has a $ or backtick that a shell expands, and the new value "
               "cannot keep it without adding another one or other shell syntax";
    }
    if (!expands && !quotes_try(out, value, before, false)) {
        /* Only a shell reads \` as a backtick, and only the other readers take \r for a carriage return. */
        if (text_contains(value, "`") || text_contains(value, "\r")) {
            return "the new value needs an escape, which the readers of .env files interpret "
                   "differently";
        }
        /* The old value's notation is ignored, because a shell does not read \n as a line break. */
        (void)value_write(out, value, '"', (struct scan){0}, false);
        if (out->size - start > value.size + strlen("\"\"")) {
            patch_warn(listener, "a value needs backslash escapes, which a shell removes, but "
                                 "python-dotenv and dotenv for Node.js can misread");
        }
    }
    if (out->size > start && ((before.quote == 0 && out->size - start > value.size) ||
                              (memchr(out->data + start, '\n', out->size - start) != NULL &&
                               !text_contains(old, "\n")))) {
        patch_warn(listener, "a value needs quotes or several lines, which docker run "
                             "--env-file does not support");
    }
    if (before.quote == 0 && out->size - start > value.size &&
        (rk_bytes_has_prefix(value, rk_bytes_of("~")) || text_contains(value, ":~"))) {
        patch_warn(listener, "a ~ is written in quotes, where a shell does not expand it");
    }
    if (!expands && text_contains(value, "${")) {
        patch_warn(listener, "${NAME} is written as literal text, but python-dotenv expands it "
                             "by default: to add a reference, write the whole file");
    } else if (!expands && has_expanded &&
               (text_contains(value, "$") || text_contains(value, "`"))) {
        patch_warn(listener, "a $ or backtick is now literal text, unlike in the old value: to add "
                             "a reference, write the whole file");
    }
    return NULL;
}
