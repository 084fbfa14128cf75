#include "filter/regexp_scan.h"

#include "base/hex.h"
#include "filter/utf8.h"

bool pattern_fail(struct regexp_parser *parser, const char *fault)
{
    if (parser->fault == NULL) {
        parser->fault = fault;
    }
    parser->rest.size = 0;
    return false;
}

int pattern_peek(const struct regexp_parser *parser)
{
    return parser->rest.size > 0 ? parser->rest.data[0] : -1;
}

void pattern_skip(struct regexp_parser *parser, uint32_t size)
{
    parser->rest.data += size;
    parser->rest.size -= size;
}

bool pattern_take(struct regexp_parser *parser, const char *text)
{
    uint32_t size = 0;

    for (; text[size] != '\0'; size++) {
        if (size >= parser->rest.size || parser->rest.data[size] != (uint8_t)text[size]) {
            return false;
        }
    }
    pattern_skip(parser, size);
    return true;
}

uint32_t pattern_rune(struct regexp_parser *parser)
{
    uint32_t size = 0;
    const uint32_t rune = parser->rest.size > 0 ? utf8_rune(parser->rest, &size) : REGEXP_NO_RUNE;

    if (rune == REGEXP_NO_RUNE) {
        (void)pattern_fail(parser, "invalid UTF-8");
        return rune;
    }
    pattern_skip(parser, size);
    return rune;
}

/* After \x or \u: `count` digits, or any number of them in braces. */
static uint32_t take_hex(struct regexp_parser *parser, uint32_t count)
{
    const bool is_braced = pattern_take(parser, "{");
    uint32_t value = 0;
    uint32_t digits = 0;

    while (rk_hex_value((uint8_t)pattern_peek(parser)) != RK_HEX_NONE && value <= REGEXP_RUNE_MAX &&
           (is_braced || digits < count)) {
        value = value << 4 | rk_hex_value((uint8_t)pattern_peek(parser));
        digits++;
        pattern_skip(parser, 1);
    }
    const bool is_whole = is_braced ? digits > 0 && pattern_take(parser, "}") : digits == count;
    if (!is_whole || value > REGEXP_RUNE_MAX) {
        (void)pattern_fail(parser, "invalid escape sequence");
    }
    return value;
}

/* After \u. A surrogate pair is one character. */
static uint32_t take_utf16(struct regexp_parser *parser)
{
    const uint32_t high = take_hex(parser, 4);
    struct regexp_parser ahead = *parser;

    if (high < 0xd800 || high > 0xdbff || !pattern_take(&ahead, "\\u")) {
        return high;
    }
    const uint32_t low = take_hex(&ahead, 4);
    if (low < 0xdc00 || low > 0xdfff) {
        return high;
    }
    *parser = ahead;
    return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

/* Returns false if the escape is not specific to ECMA-262. */
static bool take_ecma_escape(struct regexp_parser *parser, uint32_t *ret)
{
    const int byte = pattern_peek(parser);
    const uint32_t next = parser->rest.size > 1 ? parser->rest.data[1] : 0;

    if (pattern_take(parser, "u")) {
        *ret = take_utf16(parser);
    } else if (byte == 'c' && (next | 0x20) >= 'a' && (next | 0x20) <= 'z') {
        *ret = next % 32;
        pattern_skip(parser, 2);
    } else if (byte == 'b' || (byte == '0' && (next < '0' || next > '9'))) {
        *ret = byte == 'b' ? '\b' : 0;
        pattern_skip(parser, 1);
    } else if (byte == 'k' || (byte >= '1' && byte <= '9')) {
        (void)pattern_fail(parser, "a backreference cannot be matched in linear time");
    } else {
        return false;
    }
    return true;
}

uint32_t pattern_escaped(struct regexp_parser *parser)
{
    static const char letters[] = "abfnrtv";
    static const char values[] = "\a\b\f\n\r\t\v";
    const int byte = pattern_peek(parser);
    uint32_t rune = 0;

    if (parser->is_ecma && take_ecma_escape(parser, &rune)) {
        return rune;
    }
    if (pattern_take(parser, "x")) {
        return take_hex(parser, 2);
    }
    for (uint32_t i = 0; i < sizeof(letters) - 1; i++) {
        if (byte == letters[i] && byte != 'b') {
            pattern_skip(parser, 1);
            return (uint32_t)values[i];
        }
    }
    const bool is_word = (byte >= '0' && byte <= '9') || (byte >= 'A' && byte <= 'Z') ||
                         (byte >= 'a' && byte <= 'z');
    if (byte < 0 || is_word) {
        (void)pattern_fail(parser, byte < 0 ? "trailing backslash" : "invalid escape sequence");
        return 0;
    }
    return pattern_rune(parser);
}
