#include "base/text/json_write.h"

#include <string.h>

#include "base/assert.h"
#include "base/text/json_scan.h"
#include "base/text/parse.h"
#include "base/utf8.h"

enum { INDENT = 4, SHORT_SIZE_MAX = 32 };

/* Listings consist of short names and values, so a call to rk_buf for each piece would cost more than the
 * copying. Returns the end of the buffer if `size` more bytes are allocated, else NULL. */
static inline uint8_t *room_for(const struct rk_buf *buf, size_t size)
{
    return !buf->overflowed && buf->capacity - buf->size >= size ? buf->data + buf->size : NULL;
}

static inline void append_byte(struct rk_buf *buf, uint8_t byte)
{
    uint8_t *place = room_for(buf, 1);

    if (place == NULL) {
        rk_buf_append_byte(buf, byte);
        return;
    }
    *place = byte;
    buf->size++;
}

/* Everything but the plain bytes, which are copied in runs: control, quote, backslash, <>&, and
 * what is not ASCII. */
static inline bool is_special(uint8_t byte)
{
    static const bool is_listed[UINT8_MAX + 1] = {
        ['"'] = true, ['\\'] = true, ['<'] = true, ['>'] = true, ['&'] = true};

    return (uint8_t)(byte - 0x20) >= 0x60 || is_listed[byte];
}

/* The same for eight bytes at once. '<' and '>' differ in one bit, and so do '"' and '&'. */
static bool has_special(const uint8_t *data)
{
    uint64_t word;
    memcpy(&word, data, sizeof(word));
    return (rk_word_match_unprintable(word) | rk_word_match(word | RK_EACH('<' ^ '>'), '>') |
            rk_word_match(word | RK_EACH('"' ^ '&'), '&') | rk_word_match(word, '\\')) != 0;
}

/* How many bytes at the start of `data` are plain. */
static uint32_t plain_size(const uint8_t *data, uint32_t size)
{
    uint32_t at = 0;
    while (size - at >= sizeof(uint64_t) && !has_special(data + at)) {
        at += (uint32_t)sizeof(uint64_t);
    }
    while (at < size && !is_special(data[at])) {
        at++;
    }
    return at;
}

static void append_escaped(struct rk_buf *buf, uint8_t byte)
{
    if (byte == '"' || byte == '\\') {
        const uint8_t escape[] = {'\\', byte};
        rk_buf_append(buf, escape, sizeof(escape));
        return;
    }
    const char *const digits = "0123456789abcdef";
    const char escape[] = {'\\', 'u', '0', '0', digits[byte >> 4], digits[byte & 15]};
    rk_buf_append(buf, escape, sizeof(escape));
}

static const char replacement[] = "\xef\xbf\xbd"; /* U+FFFD */

/* Appends the special byte or character at the start of `data`; returns how many bytes it was. Of the
 * replacement *ret_is_exact becomes false: nobody can tell what it stands for. */
static uint32_t append_special(struct rk_buf *buf, const uint8_t *data, uint32_t size,
                               bool *ret_is_exact)
{
    if (data[0] < 0x80) {
        append_escaped(buf, data[0]);
        return 1;
    }
    const uint32_t character_size = rk_utf8_size(data, size);
    if (character_size == 0 || memcmp(data, replacement, character_size) == 0) {
        rk_buf_append_text(buf, replacement);
        *ret_is_exact = false;
        return character_size == 0 ? 1 : character_size;
    }
    rk_buf_append(buf, data, character_size);
    return character_size;
}

static bool append_any_string(struct rk_buf *buf, struct rk_bytes text)
{
    bool is_exact = true;

    append_byte(buf, '"');
    uint32_t at = 0;
    while (at < text.size) {
        uint32_t end = at + plain_size(text.data + at, text.size - at);
        rk_buf_append(buf, text.data + at, end - at);
        if (end < text.size) {
            end += append_special(buf, text.data + end, text.size - end, &is_exact);
        }
        at = end;
    }
    append_byte(buf, '"');
    return is_exact;
}

static inline bool append_string(struct rk_buf *buf, struct rk_bytes text)
{
    uint8_t *place = text.size <= SHORT_SIZE_MAX ? room_for(buf, text.size + 2) : NULL;
    uint32_t at = 0;

    for (; place != NULL && at < text.size && !is_special(text.data[at]); at++) {
        place[1 + at] = text.data[at];
    }
    if (place == NULL || at < text.size) {
        return append_any_string(buf, text);
    }
    place[0] = '"';
    place[1 + at] = '"';
    buf->size += at + 2;
    return true;
}

static inline void new_line(struct rk_json *json)
{
    static const char spaces[INDENT * RK_JSON_DEPTH_MAX + 1] =
        "                                                                ";
    if (json->pretty) {
        append_byte(json->buf, '\n');
        rk_buf_append(json->buf, spaces, (size_t)INDENT * json->depth);
    }
}

/* Before a member's name, an element, or the document itself. */
static inline void separate(struct rk_json *json)
{
    if (json->depth == 0) {
        return;
    }
    if (json->has_member[json->depth]) {
        append_byte(json->buf, ',');
    }
    json->has_member[json->depth] = true;
    new_line(json);
}

static void value_begin(struct rk_json *json)
{
    if (!json->after_name) {
        separate(json);
    }
    json->after_name = false;
}

static void value_end(struct rk_json *json)
{
    if (json->pretty && json->depth == 0) {
        append_byte(json->buf, '\n');
    }
}

static void literal(struct rk_json *json, const char *text)
{
    value_begin(json);
    rk_buf_append_text(json->buf, text);
    value_end(json);
}

static void open_level(struct rk_json *json, uint8_t bracket)
{
    value_begin(json);
    RK_ASSERT(json->depth < RK_JSON_DEPTH_MAX);
    append_byte(json->buf, bracket);
    json->depth++;
    json->has_member[json->depth] = false;
}

static void close_level(struct rk_json *json, uint8_t bracket)
{
    RK_ASSERT(json->depth > 0);
    RK_ASSERT(!json->after_name);
    const bool was_empty = !json->has_member[json->depth];
    json->depth--;
    if (!was_empty) {
        new_line(json);
    }
    append_byte(json->buf, bracket);
    value_end(json);
}

void rk_json_init(struct rk_json *json, struct rk_buf *buf, bool pretty)
{
    *json = (struct rk_json){.buf = buf, .pretty = pretty};
}

void rk_json_object_begin(struct rk_json *json)
{
    open_level(json, '{');
}

void rk_json_object_end(struct rk_json *json)
{
    close_level(json, '}');
}

void rk_json_array_begin(struct rk_json *json)
{
    open_level(json, '[');
}

void rk_json_array_end(struct rk_json *json)
{
    close_level(json, ']');
}

static inline void name_begin(struct rk_json *json)
{
    RK_ASSERT(json->depth > 0);
    RK_ASSERT(!json->after_name);
    separate(json);
}

static inline void name_end(struct rk_json *json)
{
    append_byte(json->buf, ':');
    if (json->pretty) {
        append_byte(json->buf, ' ');
    }
    json->after_name = true;
}

/* The terminating NUL is special, so a short name is measured while it is copied. */
void rk_json_name(struct rk_json *json, const char *name)
{
    const uint8_t *bytes = (const uint8_t *)name;
    uint32_t at = 0;

    name_begin(json);
    uint8_t *place = room_for(json->buf, SHORT_SIZE_MAX + 2);
    for (; place != NULL && at < SHORT_SIZE_MAX && !is_special(bytes[at]); at++) {
        place[1 + at] = bytes[at];
    }
    if (place != NULL && bytes[at] == '\0') {
        place[0] = '"';
        place[1 + at] = '"';
        json->buf->size += at + 2;
    } else {
        (void)append_any_string(json->buf,
                                (struct rk_bytes){.data = bytes, .size = (uint32_t)strlen(name)});
    }
    name_end(json);
}

void rk_json_name_bytes(struct rk_json *json, struct rk_bytes name)
{
    name_begin(json);
    (void)append_string(json->buf, name);
    name_end(json);
}

void rk_json_text(struct rk_json *json, const char *text)
{
    (void)rk_json_bytes(
        json, (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)});
}

bool rk_json_bytes(struct rk_json *json, struct rk_bytes text)
{
    value_begin(json);
    const bool is_exact = append_string(json->buf, text);
    value_end(json);
    return is_exact;
}

void rk_json_base64(struct rk_json *json, struct rk_bytes bytes)
{
    if (bytes.size == 0) {
        rk_json_null(json);
        return;
    }
    value_begin(json);
    append_byte(json->buf, '"');
    rk_base64_encode(bytes, json->buf);
    append_byte(json->buf, '"');
    value_end(json);
}

void rk_json_u64(struct rk_json *json, uint64_t value)
{
    value_begin(json);
    rk_buf_append_u64(json->buf, value);
    value_end(json);
}

void rk_json_i64(struct rk_json *json, int64_t value)
{
    value_begin(json);
    rk_buf_append_i64(json->buf, value);
    value_end(json);
}

void rk_json_number(struct rk_json *json, struct rk_bytes number)
{
    value_begin(json);
    rk_buf_append(json->buf, number.data, number.size);
    value_end(json);
}

void rk_json_bool(struct rk_json *json, bool value)
{
    literal(json, value ? "true" : "false");
}

void rk_json_null(struct rk_json *json)
{
    literal(json, "null");
}

void rk_json_hex64(struct rk_json *json, uint64_t value)
{
    value_begin(json);
    append_byte(json->buf, '"');
    rk_buf_append_hex64(json->buf, value);
    append_byte(json->buf, '"');
    value_end(json);
}

void rk_json_member_text(struct rk_json *json, const char *name, const char *text)
{
    rk_json_name(json, name);
    rk_json_text(json, text);
}

void rk_json_member_u64(struct rk_json *json, const char *name, uint64_t value)
{
    rk_json_name(json, name);
    rk_json_u64(json, value);
}

void rk_json_member_bool(struct rk_json *json, const char *name, bool value)
{
    rk_json_name(json, name);
    rk_json_bool(json, value);
}

void rk_json_member_bytes(struct rk_json *json, const char *name, const char *exact_name,
                          struct rk_bytes bytes)
{
    rk_json_name(json, name);
    if (!rk_json_bytes(json, bytes)) {
        rk_json_name(json, exact_name);
        rk_json_base64(json, bytes);
    }
}

void rk_json_member_object_begin(struct rk_json *json, const char *name)
{
    rk_json_name(json, name);
    rk_json_object_begin(json);
}

void rk_json_member_array_begin(struct rk_json *json, const char *name)
{
    rk_json_name(json, name);
    rk_json_array_begin(json);
}
