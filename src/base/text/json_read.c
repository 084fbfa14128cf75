#include "base/text/json_read.h"

#include <string.h>

#include "base/assert.h"
#include "base/hex.h"
#include "base/le.h"
#include "base/text/json_check.h"
#include "base/text/json_scan.h"
#include "base/text/json_usage.h"
#include "base/utf8.h"

/* What is walked was checked before: only its ends are looked for. */

static void step(struct rk_bytes *rest, uint32_t size)
{
    RK_ASSERT(size <= rest->size);
    rest->data += size;
    rest->size -= size;
}

static inline void skip_blanks(struct rk_bytes *rest)
{
    while (rest->size > 0 && rk_json_is_blank(*rest->data)) {
        step(rest, 1);
    }
}

/* Most strings are names, for which a call to memchr() would cost more than the search. */
static const uint8_t *next_quote(const uint8_t *from, size_t size)
{
    const uint64_t matches = size >= 8 ? rk_word_match(rk_le_u64(from), '"') : 0;

    return matches != 0 ? from + rk_word_first(matches) : memchr(from, '"', size);
}

/* A quote ends a text if an even number of backslashes stands before it. */
static void skip_text(struct rk_bytes *rest)
{
    const uint8_t *begin = rest->data + 1;
    const uint8_t *quote = rest->data;
    const uint8_t *plain = NULL;

    do {
        quote = next_quote(quote + 1, rest->size - (size_t)(quote + 1 - rest->data));
        RK_ASSERT(quote != NULL);
        plain = quote;
        while (plain > begin && plain[-1] == '\\') {
            plain--;
        }
    } while ((quote - plain) % 2 != 0);
    step(rest, (uint32_t)(quote + 1 - rest->data));
}

static void skip_nested(struct rk_bytes *rest)
{
    uint32_t depth = 0;

    do {
        const uint8_t byte = *rest->data;
        if (byte == '"') {
            skip_text(rest);
            continue;
        }
        depth += byte == '[' || byte == '{' ? 1 : 0;
        depth -= byte == ']' || byte == '}' ? 1 : 0;
        step(rest, 1);
    } while (depth > 0);
}

/* Takes a value off the front. */
static struct rk_bytes take_value(struct rk_bytes *rest)
{
    struct rk_bytes value = *rest;

    if (*rest->data == '"') {
        skip_text(rest);
    } else if (*rest->data == '[' || *rest->data == '{') {
        skip_nested(rest);
    } else {
        while (memchr(",]} \t\r\n", *rest->data, 7) == NULL) {
            step(rest, 1);
        }
    }
    value.size -= rest->size;
    return value;
}

static enum rk_json_kind kind_of(uint8_t byte)
{
    switch (byte) {
    case '{':
        return RK_JSON_OBJECT;
    case '[':
        return RK_JSON_ARRAY;
    case '"':
        return RK_JSON_TEXT;
    case 't':
    case 'f':
        return RK_JSON_BOOL;
    case 'n':
        return RK_JSON_NULL;
    default:
        return RK_JSON_NUMBER;
    }
}

enum rk_status rk_json_read(struct rk_bytes document, struct rk_json_value *ret,
                            struct rk_json_fault *fault)
{
    struct rk_bytes text;
    const enum rk_status status = rk_json_check(document, RK_JSON_READ_DEPTH_MAX, &text, fault);

    if (status == RK_OK) {
        *ret = (struct rk_json_value){.kind = kind_of(*text.data), .text = text};
    }
    return status;
}

/* --- walking --- */

void rk_json_walk_begin(struct rk_json_walk *walk, const struct rk_json_value *of)
{
    RK_ASSERT(of->kind == RK_JSON_OBJECT || of->kind == RK_JSON_ARRAY);
    walk->rest = of->text;
    walk->usage = of->usage;
    step(&walk->rest, 1);
    skip_blanks(&walk->rest);
}

/* Takes a value off the front, and the comma behind it. */
static void walk_value(struct rk_json_walk *walk, struct rk_json_value *ret)
{
    const struct rk_bytes text = take_value(&walk->rest);

    *ret = (struct rk_json_value){.kind = kind_of(*text.data), .text = text, .usage = walk->usage};
    skip_blanks(&walk->rest);
    if (*walk->rest.data == ',') {
        step(&walk->rest, 1);
        skip_blanks(&walk->rest);
    }
}

bool rk_json_walk_member(struct rk_json_walk *walk, struct rk_bytes *name,
                         struct rk_json_value *ret)
{
    if (*walk->rest.data == '}') {
        return false;
    }
    *name = take_value(&walk->rest);
    skip_blanks(&walk->rest);
    step(&walk->rest, 1); /* the colon */
    skip_blanks(&walk->rest);
    walk_value(walk, ret);
    return true;
}

bool rk_json_walk_element(struct rk_json_walk *walk, struct rk_json_value *ret)
{
    if (*walk->rest.data == ']') {
        return false;
    }
    walk_value(walk, ret);
    return true;
}

/* --- texts --- */

static uint32_t lower(uint32_t code)
{
    return code >= 'A' && code <= 'Z' ? code + ('a' - 'A') : code;
}

/* The four digits behind `\u`. */
static uint32_t take_code(struct rk_bytes *rest)
{
    uint32_t value = 0;

    for (int i = 0; i < 4; i++) {
        value = value << 4 | rk_hex_value(rest->data[i]);
    }
    step(rest, 4);
    return value;
}

/* The character, or the half of a surrogate pair, that an escape stands for; its backslash is gone. */
static uint32_t take_escape(struct rk_bytes *rest)
{
    static const char names[] = "bfnrt";
    static const char bytes[] = "\b\f\n\r\t";
    const uint8_t name = *rest->data;
    const char *found = strchr(names, name);

    step(rest, 1);
    if (name == 'u') {
        return take_code(rest);
    }
    return found != NULL ? (uint8_t)bytes[found - names] : name;
}

static struct rk_bytes inside(struct rk_bytes quoted)
{
    RK_ASSERT(quoted.size >= 2);
    return (struct rk_bytes){.data = quoted.data + 1, .size = quoted.size - 2};
}

/* The next byte, or what the escape stands for: enough to compare with ASCII. */
static uint32_t take_unit(struct rk_bytes *rest)
{
    const uint8_t byte = *rest->data;

    step(rest, 1);
    return byte == '\\' ? take_escape(rest) : byte;
}

bool rk_json_name_is(struct rk_bytes quoted, const char *name)
{
    struct rk_bytes rest = inside(quoted);

    while (*name != '\0' && rest.size > 0 && lower(take_unit(&rest)) == lower((uint8_t)*name)) {
        name++;
    }
    return *name == '\0' && rest.size == 0;
}

bool rk_json_name_is_in(struct rk_bytes quoted, const char *const *names)
{
    while (*names != NULL && !rk_json_name_is(quoted, *names)) {
        names++;
    }
    return *names != NULL;
}

void rk_json_pick(const struct rk_json_value *object, const char *const *names, uint32_t count,
                  struct rk_json_value *ret)
{
    struct rk_json_walk walk;
    struct rk_json_value value;
    struct rk_bytes name;
    bool has_others = false;

    for (uint32_t i = 0; i < count; i++) {
        ret[i] = (struct rk_json_value){.kind = RK_JSON_NULL};
    }
    rk_json_walk_begin(&walk, object);
    while (rk_json_walk_member(&walk, &name, &value)) {
        uint32_t i = 0;
        while (i < count && !rk_json_name_is(name, names[i])) {
            i++;
        }
        if (i == count) {
            has_others = true;
            continue;
        }
        if (rk_json_is_given(&ret[i])) {
            rk_json_mark_ignored(&ret[i]); /* the last value counts */
        }
        ret[i] = value;
    }
    if (object->usage != NULL) {
        rk_json_mark_searched(object, has_others);
        for (uint32_t i = 0; i < count; i++) {
            rk_json_mark_used(&ret[i]);
        }
    }
}

bool rk_json_is_given(const struct rk_json_value *value)
{
    return value->text.size > 0;
}

static void append_utf8(struct rk_buf *buf, uint32_t code)
{
    uint8_t character[RK_UTF8_SIZE_MAX];

    rk_buf_append(buf, character, rk_utf8_encode(code, character));
}

/* An escape whose backslash is gone; with a pair, both. */
static void append_escape(struct rk_bytes *rest, struct rk_buf *buf)
{
    uint32_t code = take_escape(rest);

    if (code >= 0xd800 && code < 0xdc00) {
        step(rest, 1);
        code = 0x10000 + ((code - 0xd800) << 10) + (take_escape(rest) - 0xdc00);
    }
    append_utf8(buf, code);
}

enum rk_status rk_json_read_text(const struct rk_json_value *value, struct rk_buf *buf)
{
    if (value->kind != RK_JSON_TEXT) {
        return RK_INVALID;
    }
    struct rk_bytes rest = inside(value->text);
    while (rest.size > 0) {
        const uint8_t *escape = memchr(rest.data, '\\', rest.size);
        const uint32_t plain = escape == NULL ? rest.size : (uint32_t)(escape - rest.data);
        rk_buf_append(buf, rest.data, plain);
        step(&rest, plain);
        if (rest.size > 0) {
            step(&rest, 1);
            append_escape(&rest, buf);
        }
    }
    return rk_buf_status(buf);
}

static enum rk_status read_digits(struct rk_bytes digits, uint64_t *ret)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < digits.size; i++) {
        if (digits.data[i] < '0' || digits.data[i] > '9') {
            return RK_INVALID;
        }
        const uint64_t digit = (uint64_t)(digits.data[i] - '0');
        if (sum > (UINT64_MAX - digit) / 10) {
            return RK_TOO_LARGE;
        }
        sum = 10 * sum + digit;
    }
    *ret = sum;
    return RK_OK;
}

enum rk_status rk_json_read_u64(const struct rk_json_value *value, uint64_t *ret)
{
    return value->kind == RK_JSON_NUMBER ? read_digits(value->text, ret) : RK_INVALID;
}

enum rk_status rk_json_read_i64(const struct rk_json_value *value, int64_t *ret)
{
    struct rk_bytes digits = value->text;
    uint64_t size = 0;

    if (value->kind != RK_JSON_NUMBER) {
        return RK_INVALID;
    }
    const bool is_negative = *digits.data == '-';
    if (is_negative) {
        step(&digits, 1);
    }
    const enum rk_status status = read_digits(digits, &size);
    if (status != RK_OK || size > INT64_MAX) {
        return status != RK_OK ? status : RK_TOO_LARGE;
    }
    *ret = is_negative ? -(int64_t)size : (int64_t)size;
    return RK_OK;
}
