#include "settings/quote.h"

#include <stdio.h>
#include <strings.h>

#include "base/array.h"
#include "base/utf8.h"
#include "schema/text.h"

void quote_json(struct rk_buf *out, struct rk_bytes text)
{
    static const char escaped[] = "\"\\\n\r\t";
    uint32_t start = 0;

    rk_buf_append_byte(out, '"');
    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        if (byte >= ' ' && byte != '"' && byte != '\\') {
            continue;
        }
        const char *known = memchr(escaped, byte, strlen(escaped));
        char escape[sizeof("\\u0000")] = "\\";
        if (known != NULL) {
            escape[1] = "\"\\nrt"[known - escaped];
        } else {
            (void)snprintf(escape, sizeof(escape), "\\u%04x", byte);
        }
        rk_buf_append(out, text.data + start, i - start);
        rk_buf_append_text(out, escape);
        start = i + 1;
    }
    if (start < text.size) {
        rk_buf_append(out, text.data + start, text.size - start);
    }
    rk_buf_append_byte(out, '"');
}

uint32_t quote_take_character(struct rk_bytes *text)
{
    uint32_t code = 0;
    const uint32_t size = rk_utf8_decode(*text, &code);

    text->data += size;
    text->size -= size;
    return code;
}

void quote_escape(struct rk_buf *out, uint32_t code)
{
    rk_buf_append_text(out, "\\u");
    for (uint32_t shift = 16; shift > 0; shift -= 4) {
        rk_buf_append_byte(out, (uint8_t)"0123456789ABCDEF"[code >> (shift - 4) & 15]);
    }
}

static bool is_unprintable(uint32_t code)
{
    return code < ' ' || (code >= 0x7f && code <= 0xa0) || code == 0x2028 || code == 0x2029 ||
           code == 0xfeff || code == 0xfffe || code == 0xffff;
}

static bool is_in(uint32_t code, const char *set)
{
    return code > 0 && code < 0x80 && strchr(set, (int)code) != NULL;
}

void quote_yaml(struct rk_buf *out, struct rk_bytes text)
{
    rk_buf_append_byte(out, '"');
    while (text.size > 0) {
        const uint8_t *start = text.data;
        const uint32_t code = quote_take_character(&text);
        if (code == '"' || code == '\\' || code == '\n') {
            rk_buf_append_text(out, code == '"' ? "\\\"" : code == '\n' ? "\\n" : "\\\\");
        } else if (is_unprintable(code)) {
            quote_escape(out, code);
        } else {
            rk_buf_append(out, start, (size_t)(text.data - start));
        }
    }
    rk_buf_append_byte(out, '"');
}

/* In YAML 1.1, an exponent needs a decimal point before it, and a sign. */
void quote_yaml_number(struct rk_buf *out, struct rk_bytes text)
{
    bool has_point = false;

    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        const bool is_exponent = byte == 'e' || byte == 'E';
        has_point |= byte == '.';
        rk_buf_append_text(out, is_exponent && !has_point ? ".0" : "");
        rk_buf_append_byte(out, byte);
        rk_buf_append_text(out, is_exponent && text.data[i + 1] >= '0' ? "+" : "");
    }
}

bool quote_yaml_needs_escape(struct rk_bytes text, const char *allowed)
{
    while (text.size > 0) {
        const uint32_t code = quote_take_character(&text);
        if (is_unprintable(code) && !is_in(code, allowed)) {
            return true;
        }
    }
    return false;
}

static bool is_keyword(struct rk_bytes text)
{
    static const char *const words[] = {"y",    "n", "yes", "no", "on",   "off",   "true",  "false",
                                        "null", "~", "<<",  "=",  ".inf", "+.inf", "-.inf", ".nan"};

    for (size_t i = 0; i < RK_COUNT_OF(words); i++) {
        if (text.size == strlen(words[i]) &&
            strncasecmp((const char *)text.data, words[i], text.size) == 0) {
            return true;
        }
    }
    return false;
}

static uint32_t count_in(struct rk_bytes text, const char *set)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < text.size; i++) {
        count += is_in(text.data[i], set) ? 1 : 0;
    }
    return count;
}

/* Readers disagree about numbers and dates, so this is a superset. It excludes 30s, 1.2.3 and 10.0.0.1:80. */
static bool resembles_number(struct rk_bytes text)
{
    (void)(text_take(&text, "+") || text_take(&text, "-"));
    if (text.size > 1 && text.data[0] == '0' && is_in(text.data[1], "xXoObB")) {
        return true;
    }
    return text.size == 0 || (is_in(text.data[0], "0123456789._") && count_in(text, ".") < 2 &&
                              count_in(text, "0123456789+-._,: eEtTzZ") == text.size);
}

bool quote_yaml_string_is_ambiguous(struct rk_bytes text)
{
    return is_keyword(text) || resembles_number(text);
}

bool quote_yaml_number_is_ambiguous(struct rk_bytes text)
{
    const bool has_sign = text_take(&text, "+") || text_take(&text, "-");

    if (rk_bytes_has_prefix(text, rk_bytes_of("0x"))) {
        return false;
    }
    /* YAML 1.1 takes 0644 for an octal number, and 0o644, -.5, 1e+3 and 1.0e3 for strings. */
    return (text.size > 1 && text.data[0] == '0' && !is_in(text.data[1], ".eE")) ||
           (has_sign && text.data[0] == '.') ||
           (count_in(text, "eE") > 0 && (count_in(text, ".") == 0 || count_in(text, "+-") == 0));
}

bool quote_yaml_is_optional(struct rk_bytes text, bool is_in_flow)
{
    if (text.size == 0 || is_in(text.data[0], " ?:,[]{}#&*!|>'\"%@`") ||
        is_in(text.data[text.size - 1], " :") || rk_bytes_has_prefix(text, rk_bytes_of("- ")) ||
        rk_bytes_has_prefix(text, rk_bytes_of("---")) ||
        rk_bytes_has_prefix(text, rk_bytes_of("..."))) {
        return false;
    }
    return memmem(text.data, text.size, ": ", 2) == NULL &&
           memmem(text.data, text.size, " #", 2) == NULL &&
           (!is_in_flow || count_in(text, ",[]{}:?") == 0) && !quote_yaml_needs_escape(text, "") &&
           !quote_yaml_string_is_ambiguous(text);
}
