/* json_check.c -- validates JSON syntax. It recognizes common mistakes in hand-edited files, so that the
 * error message can name the cause. */
#include "base/text/json_check.h"

#include <string.h>

#include "base/array.h"
#include "base/hex.h"
#include "base/le.h"
#include "base/text/json_scan.h"
#include "base/utf8.h"

static const char no_end[] = "unexpected end of JSON input";

struct scan {
    struct rk_bytes rest;
    const char *reason; /* NULL until the first error */
    uint32_t depth;
    uint32_t depth_max;
    uint32_t element; /* 1-based position in the outermost array */
};

static void step(struct scan *scan, uint32_t size)
{
    scan->rest.data += size;
    scan->rest.size -= size;
}

static bool starts_with(const struct scan *scan, const char *text)
{
    const size_t size = strlen(text);
    return scan->rest.size >= size && memcmp(scan->rest.data, text, size) == 0;
}

static void skip_blanks(struct scan *scan)
{
    while (scan->rest.size > 0 && rk_json_is_blank(*scan->rest.data)) {
        step(scan, 1);
    }
}

/* --- errors --- */

/* Invalid syntax that commonly comes from editors, spreadsheets and other languages. */
static const struct {
    const char *text;
    const char *reason;
} strangers[] = {
    {"//", "JSON does not allow comments"},
    {"/*", "JSON does not allow comments"},
    {"#", "JSON does not allow comments"},
    {"'", "single quote: JSON strings and names need double quotes"},
    {"\xe2\x80\x98", "typographic quote: JSON strings and names need plain double quotes"},
    {"\xe2\x80\x99", "typographic quote: JSON strings and names need plain double quotes"},
    {"\xe2\x80\x9c", "typographic quote: JSON strings and names need plain double quotes"},
    {"\xe2\x80\x9d", "typographic quote: JSON strings and names need plain double quotes"},
    {"\xe2\x80\x9e", "typographic quote: JSON strings and names need plain double quotes"},
    {"\xc2\xa0", "no-break space: JSON allows only spaces, tabs and line breaks as whitespace"},
    {RK_UTF8_MARK, "a byte-order mark that is not at the beginning: were files joined?"},
    {"True", "True must be written as true in JSON"},
    {"False", "False must be written as false in JSON"},
    {"None", "None must be written as null in JSON"},
    {"NaN", "NaN is not a valid JSON number"},
    {"Infinity", "Infinity is not a valid JSON number"},
    {"```", "Markdown code fence: remove the backticks"},
};

/* Records the error, unless there is an earlier one, and returns false. */
static bool fail_here(struct scan *scan, const char *reason)
{
    if (scan->reason == NULL) {
        scan->reason = scan->rest.size == 0 ? no_end : reason;
    }
    return false;
}

/* Like fail_here(), but prefers a more specific message from `strangers`. For errors between values. */
static bool fail(struct scan *scan, const char *reason)
{
    for (size_t i = 0; i < RK_COUNT_OF(strangers); i++) {
        if (starts_with(scan, strangers[i].text)) {
            return fail_here(scan, strangers[i].reason);
        }
    }
    return fail_here(scan, reason);
}

/* --- values --- */

static bool take(struct scan *scan, const char *any)
{
    for (; scan->rest.size > 0 && *any != '\0'; any++) {
        if (*scan->rest.data == (uint8_t)*any) {
            step(scan, 1);
            return true;
        }
    }
    return false;
}

static bool scan_word(struct scan *scan, const char *word)
{
    if (!starts_with(scan, word)) {
        return fail_here(scan, "invalid literal");
    }
    step(scan, (uint32_t)strlen(word));
    return true;
}

static uint32_t scan_digits(struct scan *scan)
{
    uint32_t count = 0;

    while (take(scan, "0123456789")) {
        count++;
    }
    return count;
}

static bool scan_number(struct scan *scan)
{
    (void)take(scan, "-");
    const bool has_zero = take(scan, "0");
    if ((!has_zero && scan_digits(scan) == 0) || (has_zero && scan_digits(scan) > 0)) {
        return fail_here(scan, "invalid number");
    }
    if (take(scan, ".") && scan_digits(scan) == 0) {
        return fail_here(scan, "invalid number");
    }
    if (take(scan, "eE")) {
        (void)take(scan, "+-");
        if (scan_digits(scan) == 0) {
            return fail_here(scan, "invalid number");
        }
    }
    return true;
}

/* Parses the four hex digits after `\u`. */
static bool scan_code(struct scan *scan, uint32_t *ret)
{
    *ret = 0;
    for (int i = 0; i < 4; i++) {
        if (scan->rest.size == 0 || rk_hex_value(*scan->rest.data) == RK_HEX_NONE) {
            return fail_here(scan, "invalid escape in string");
        }
        *ret = *ret << 4 | rk_hex_value(*scan->rest.data);
        step(scan, 1);
    }
    return true;
}

static bool scan_escape(struct scan *scan)
{
    uint32_t code = 0;
    uint32_t low = 0;

    if (take(scan, "\"\\/bfnrt")) {
        return true;
    }
    if (!take(scan, "u")) {
        return fail_here(scan, "invalid escape in string");
    }
    if (!scan_code(scan, &code)) {
        return false;
    }
    if (code < 0xd800 || code >= 0xe000) {
        return true;
    }
    const bool is_pair = code < 0xdc00 && starts_with(scan, "\\u");
    if (is_pair) {
        step(scan, 2);
    }
    return (is_pair && scan_code(scan, &low) && low >= 0xdc00 && low < 0xe000) ||
           fail_here(scan, "half of a surrogate pair: alone it is no character");
}

static bool scan_character(struct scan *scan)
{
    const uint32_t size = rk_utf8_size(scan->rest.data, scan->rest.size);

    if (size == 0) {
        return fail_here(scan, RK_UTF8_REFUSAL);
    }
    step(scan, size);
    return true;
}

/* Skips the bytes of a string that need no check, except within the last seven bytes of the document. */
static void skip_plain(struct scan *scan)
{
    const struct rk_bytes rest = scan->rest;
    uint32_t at = 0;

    for (; rest.size - at >= 8; at += 8) {
        const uint64_t word = rk_le_u64(&rest.data[at]);
        const uint64_t matches =
            rk_word_match_unprintable(word) | rk_word_match(word, '"') | rk_word_match(word, '\\');
        if (matches != 0) {
            at += rk_word_first(matches);
            break;
        }
    }
    step(scan, at);
}

static bool scan_text(struct scan *scan)
{
    step(scan, 1); /* the quote */
    for (skip_plain(scan); scan->rest.size > 0; skip_plain(scan)) {
        const uint8_t byte = *scan->rest.data;
        if (byte < 0x20) {
            return fail_here(scan, "a control character in a string: write it as an escape");
        }
        if (byte >= 0x80) {
            if (!scan_character(scan)) {
                return false;
            }
            continue;
        }
        step(scan, 1);
        if (byte == '"') {
            return true;
        }
        if (byte == '\\' && !scan_escape(scan)) {
            return false;
        }
    }
    return fail_here(scan, no_end);
}

/* --- objects and arrays --- */

static bool scan_value(struct scan *scan);

static bool scan_name(struct scan *scan)
{
    if (scan->rest.size == 0 || *scan->rest.data != '"') {
        return fail(scan, "expected a field name in double quotes");
    }
    if (!scan_text(scan)) {
        return false;
    }
    skip_blanks(scan);
    return take(scan, ":") || fail(scan, "expected a colon after the field name");
}

/* Rejects a trailing comma. The comma has just been consumed. */
static bool scan_more(struct scan *scan, struct rk_bytes comma)
{
    skip_blanks(scan);
    if (scan->rest.size > 0 && (*scan->rest.data == ']' || *scan->rest.data == '}')) {
        scan->rest = comma;
        return fail_here(scan, "JSON does not allow a trailing comma");
    }
    return true;
}

static bool scan_members(struct scan *scan, bool is_object, const char *end)
{
    step(scan, 1); /* the bracket */
    skip_blanks(scan);
    if (take(scan, end)) {
        return true;
    }
    while (true) {
        scan->element += !is_object && scan->depth == 1 ? 1 : 0;
        if ((is_object && !scan_name(scan)) || !scan_value(scan)) {
            return false;
        }
        skip_blanks(scan);
        const struct rk_bytes comma = scan->rest;
        if (!take(scan, ",")) {
            return take(scan, end) || fail(scan, "a comma or the closing bracket is missing");
        }
        if (!scan_more(scan, comma)) {
            return false;
        }
    }
}

static bool scan_nested(struct scan *scan, bool is_object)
{
    if (scan->depth == scan->depth_max) {
        return fail_here(scan, "nested too deep");
    }
    scan->depth++;
    const bool is_whole = scan_members(scan, is_object, is_object ? "}" : "]");
    scan->depth--;
    return is_whole;
}

static bool scan_value(struct scan *scan)
{
    skip_blanks(scan);
    switch (scan->rest.size == 0 ? 0 : *scan->rest.data) {
    case '{':
        return scan_nested(scan, true);
    case '[':
        return scan_nested(scan, false);
    case '"':
        return scan_text(scan);
    case 't':
        return scan_word(scan, "true");
    case 'f':
        return scan_word(scan, "false");
    case 'n':
        return scan_word(scan, "null");
    default:
        return scan->rest.size > 0 && memchr("-0123456789", *scan->rest.data, 11) != NULL
                   ? scan_number(scan)
                   : fail(scan, "a value is missing");
    }
}

/* --- the document --- */

static bool scan_end(struct scan *scan)
{
    scan->element = 0;
    skip_blanks(scan);
    if (scan->rest.size == 0) {
        return true;
    }
    return fail(scan, memchr("[{", *scan->rest.data, 2) != NULL
                          ? "a second JSON value follows the first: were files joined?"
                          : "unexpected data after the JSON value");
}

uint32_t rk_json_line(struct rk_bytes document, const uint8_t *place)
{
    const size_t before = place == document.data ? 0 : (size_t)(place - document.data);
    uint32_t line = 1;

    for (size_t i = 0; i < before; i++) {
        const uint8_t next = i + 1 < document.size ? document.data[i + 1] : 0;
        line += document.data[i] == '\n' || (document.data[i] == '\r' && next != '\n') ? 1 : 0;
    }
    return line;
}

enum rk_status rk_json_check(struct rk_bytes document, uint32_t depth_max, struct rk_bytes *ret,
                             struct rk_json_fault *fault)
{
    struct scan scan = {.rest = rk_utf8_skip_mark(document), .depth_max = depth_max};

    skip_blanks(&scan);
    struct rk_bytes text = scan.rest;
    const bool is_good = scan_value(&scan);
    text.size -= scan.rest.size;
    if (is_good && scan_end(&scan)) {
        *ret = text;
        return RK_OK;
    }
    /* In another encoding, the syntax error is only a symptom. */
    const uint32_t text_size = rk_utf8_text_size(document);
    const uint32_t offset = document.size - scan.rest.size;
    *fault = (struct rk_json_fault){offset, rk_json_line(document, scan.rest.data), scan.element,
                                    scan.reason};
    if (text_size < document.size) {
        *fault =
            (struct rk_json_fault){text_size, rk_json_line(document, document.data + text_size),
                                   text_size == offset ? scan.element : 0, RK_UTF8_REFUSAL};
    }
    return RK_INVALID;
}
