#include "settings/yaml11.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/ascii.h"
#include "base/equal.h"
#include "base/hex.h"
#include "settings/cursor.h"

/* Longer numbers stay strings. The limit leaves room for converting hexadecimal digits to decimal. */
enum { INPUT_SIZE_MAX = 200, TEXT_SIZE = DOCUMENT_NUMBER_SIZE_MAX, FLOAT_STEPS = 400 };

static bool boolean_read(struct rk_bytes text, char *out)
{
    static const char *const words[] = {"true", "false", "True", "False", "TRUE", "FALSE",
                                        "yes",  "no",    "Yes",  "No",    "YES",  "NO",
                                        "on",   "off",   "On",   "Off",   "ON",   "OFF"};

    for (size_t i = 0; i < RK_COUNT_OF(words); i++) {
        if (rk_bytes_equal_text(text, words[i])) {
            (void)snprintf(out, TEXT_SIZE, "%s", words[i % 2]);
            return true;
        }
    }
    return false;
}

/* Returns whether the sign is a minus. */
static bool sign_take(struct text_cursor *cursor)
{
    return !cursor_accept(cursor, "+") && cursor_accept(cursor, "-");
}

/* Takes a colon and a digit of base 60, as in 1:30. Returns -1 if none follows. */
static int sexagesimal_take(struct text_cursor *cursor)
{
    struct text_cursor ahead = *cursor;

    if (!cursor_accept(&ahead, ":") || !cursor_is_at(&ahead, CURSOR_DIGITS)) {
        return -1;
    }
    int value = cursor_take(&ahead) - '0';
    if (value < 6 && cursor_is_at(&ahead, CURSOR_DIGITS)) {
        value = 10 * value + cursor_take(&ahead) - '0';
    }
    *cursor = ahead;
    return value;
}

/* ---- integers ---- */

struct integer {
    uint8_t digits[TEXT_SIZE]; /* decimal; the least significant is first */
    uint32_t count;
};

static void integer_push(struct integer *integer, uint32_t base, uint32_t digit)
{
    uint32_t i = 0;

    for (uint32_t carry = digit; i == 0 || i < integer->count || carry > 0; i++) {
        carry += integer->digits[i] * base;
        integer->digits[i] = (uint8_t)(carry % 10);
        carry /= 10;
    }
    integer->count = i;
}

static uint32_t base_take(struct text_cursor *cursor)
{
    if (cursor_accept(cursor, "0x")) {
        return 16;
    }
    if (cursor_accept(cursor, "0b")) {
        return 2;
    }
    return cursor->rest.size > 1 && cursor_accept(cursor, "0") ? 8 : 10;
}

static bool integer_read(struct rk_bytes text, char *out)
{
    struct text_cursor cursor = {.rest = text};
    const bool is_negative = sign_take(&cursor);
    struct integer integer = {.count = 0};

    if (!cursor_is_at(&cursor, CURSOR_DIGITS)) {
        return false;
    }
    const uint32_t base = base_take(&cursor);
    while (cursor.rest.size > 0 && cursor_peek(&cursor) != ':') {
        const uint8_t byte = cursor_take(&cursor);
        if (rk_hex_value(byte) < base) {
            integer_push(&integer, base, rk_hex_value(byte));
        } else if (byte != '_') {
            return false;
        }
    }
    for (int digit = 0; base == 10 && (digit = sexagesimal_take(&cursor)) >= 0;) {
        integer_push(&integer, 60, (uint32_t)digit);
    }
    if (integer.count == 0 || cursor.rest.size > 0) {
        return false;
    }
    if (is_negative && integer.digits[integer.count - 1] != 0) {
        *out++ = '-';
    }
    while (integer.count > 0) {
        *out++ = (char)('0' + integer.digits[--integer.count]);
    }
    *out = '\0';
    return true;
}

/* ---- floating-point numbers ---- */

/* Prints as Double.toString() does. */
static void float_print(double value, char *out)
{
    int precision = 0;

    do {
        (void)snprintf(out, TEXT_SIZE, "%.*E", ++precision, value);
    } while (precision < 16 && islessgreater(strtod(out, NULL), value));
    char *mark = out + strcspn(out, "E");
    const int exponent = (int)strtol(mark + 1, NULL, 10);
    const int decimals = precision - exponent - (mark[-1] == '0');
    if (exponent >= -3 && exponent < 7) {
        (void)snprintf(out, TEXT_SIZE, "%.*f", decimals > 1 ? decimals : 1, value);
    } else {
        (void)snprintf(mark, TEXT_SIZE - (size_t)(mark - out), "E%d", exponent);
    }
}

/* Converts the decimal number at the start of the text. */
static double decimal_of(struct rk_bytes text)
{
    char plain[TEXT_SIZE] = "";

    for (uint32_t i = 0, size = 0; i < text.size; i++) {
        if (text.data[i] != '_') {
            plain[size++] = (char)text.data[i];
        }
    }
    return strtod(plain, NULL);
}

static bool magnitude_take(struct text_cursor *cursor, double *ret)
{
    const bool has_integer = cursor_is_at(cursor, CURSOR_DIGITS);

    if (cursor_accept(cursor, ".inf") || cursor_accept(cursor, ".Inf") ||
        cursor_accept(cursor, ".INF")) {
        *ret = HUGE_VAL;
        return true;
    }
    *ret = decimal_of(cursor->rest);
    (void)cursor_span(cursor, has_integer ? CURSOR_DIGITS "_" : "");
    const bool is_sexagesimal = has_integer && cursor_peek(cursor) == ':';
    for (int digit = 0; is_sexagesimal && (digit = sexagesimal_take(cursor)) >= 0;) {
        *ret = *ret * 60 + digit + (cursor_peek(cursor) == '.' ? decimal_of(cursor->rest) : 0);
    }
    const bool has_point = cursor_accept(cursor, ".");
    const bool has_fraction = has_point && cursor_span(cursor, CURSOR_DIGITS "_").size > 0;
    if (!has_integer && !has_fraction) {
        return false;
    }
    if (!is_sexagesimal && (cursor_accept(cursor, "e") || cursor_accept(cursor, "E"))) {
        (void)sign_take(cursor);
        return cursor_span(cursor, CURSOR_DIGITS).size > 0;
    }
    return has_point;
}

/* Infinity and NaN become strings, because JSON lacks them. Leaves `out` alone if the text is not a number. */
static enum document_kind number_read(struct builder *builder, struct rk_bytes text, char *out)
{
    struct text_cursor cursor = {.rest = text};
    const bool is_negative = sign_take(&cursor);
    double value = 0;

    if (text.size > INPUT_SIZE_MAX || !cursor_is_at(&cursor, CURSOR_DIGITS ".") ||
        !schema_budget_spend(builder->budget, (uint64_t)text.size * text.size / 4)) {
        return DOCUMENT_STRING;
    }
    if (integer_read(text, out)) {
        return DOCUMENT_NUMBER;
    }
    if (rk_bytes_equal_text(text, ".nan") || rk_bytes_equal_text(text, ".NaN") ||
        rk_bytes_equal_text(text, ".NAN")) {
        (void)snprintf(out, TEXT_SIZE, "NaN");
    } else if (magnitude_take(&cursor, &value) && cursor.rest.size == 0) {
        if (isfinite(value)) {
            (void)schema_budget_spend(builder->budget, FLOAT_STEPS);
            float_print(is_negative ? -value : value, out);
            return DOCUMENT_NUMBER;
        }
        (void)snprintf(out, TEXT_SIZE, "%sInfinity", is_negative ? "-" : "");
    }
    return DOCUMENT_STRING;
}

void yaml11_resolve(struct builder *builder, struct document_node *node)
{
    char text[TEXT_SIZE] = "";
    char key[TEXT_SIZE + 2];

    if (node->kind == DOCUMENT_NULL) {
        return;
    }
    node->kind =
        boolean_read(node->text, text) ? DOCUMENT_BOOLEAN : number_read(builder, node->text, text);
    if (text[0] != '\0') {
        (void)snprintf(key, sizeof(key), "[%s]", text);
        node->text =
            arena_copy(builder->arena, rk_bytes_of(builder_expects_key(builder) ? key : text));
    }
}
