#include "cli/service/hcl.h"

#include <stdlib.h>

#include "base/ascii.h"
#include "base/buf.h"
#include "base/text/slice.h"
#include "base/utf8.h"

enum { NUMBER_SIZE_MAX = 64 };

struct parser {
    const uint8_t *at;
    const uint8_t *end;
    uint32_t line; /* line number of `at` */
    bool is_json;  /* strings follow the rules of JSON */
    struct rk_buf string;
    struct hcl_error *error;
};

uint32_t hcl_line(const json_t *node)
{
    return (uint32_t)json_integer_value(json_array_get(node, 0));
}

json_t *hcl_value(const json_t *node)
{
    return json_array_get(node, 1);
}

/* Takes ownership of `value`. Returns NULL if `value` is NULL. */
static json_t *node_new(uint32_t line, json_t *value)
{
    return value != NULL ? json_pack("[Io]", (json_int_t)line, value) : NULL;
}

/* Keeps the first error, because later ones are its consequences. */
static json_t *fail(struct parser *parser, uint32_t line, const char *reason)
{
    if (parser->error->reason == NULL) {
        *parser->error = (struct hcl_error){.line = line, .reason = reason};
    }
    return NULL;
}

/* --- characters --- */

/* Returns NUL at the end of the text. */
static uint8_t peek(const struct parser *parser)
{
    return parser->at < parser->end ? *parser->at : '\0';
}

static uint8_t next(struct parser *parser)
{
    const uint8_t byte = peek(parser);

    parser->at += parser->at < parser->end;
    parser->line += byte == '\n';
    return byte;
}

/* `text` must not contain a newline. */
static bool take(struct parser *parser, const char *text)
{
    const size_t size = strlen(text);
    const bool is_there =
        (size_t)(parser->end - parser->at) >= size && memcmp(parser->at, text, size) == 0;

    parser->at += is_there ? size : 0;
    return is_there;
}

static bool is_in(uint8_t byte, const char *set)
{
    return byte != '\0' && strchr(set, byte) != NULL;
}

static bool is_word_byte(uint8_t byte)
{
    const uint8_t lower = rk_ascii_lower(byte);

    return (lower >= 'a' && lower <= 'z') || byte >= 0x80 || is_in(byte, "0123456789_-.");
}

static void line_skip(struct parser *parser)
{
    while (parser->at < parser->end && *parser->at != '\n') {
        parser->at++;
    }
}

static void comment_skip(struct parser *parser)
{
    const uint32_t line = parser->line;

    while (!take(parser, "*/")) {
        if (parser->at == parser->end) {
            fail(parser, line, "the comment is not closed");
            return;
        }
        next(parser);
    }
}

static void whitespace_skip(struct parser *parser)
{
    while (true) {
        if (take(parser, "#") || take(parser, "//")) {
            line_skip(parser);
        } else if (take(parser, "/*")) {
            comment_skip(parser);
        } else if (is_in(peek(parser), " \t\r\n")) {
            next(parser);
        } else {
            return;
        }
    }
}

/* --- strings --- */

static json_t *string_new(struct parser *parser, uint32_t line, const uint8_t *data, size_t size)
{
    const char *text = size > 0 ? (const char *)data : "";
    json_t *string = memchr(text, '\0', size) == NULL ? json_stringn(text, size) : NULL;

    return string != NULL ? string : fail(parser, line, "the string is not UTF-8 text");
}

static bool digits_take(struct parser *parser, uint32_t base, uint32_t count, uint32_t *ret)
{
    static const char digits[] = "0123456789abcdef";

    *ret = 0;
    for (uint32_t i = 0; i < count; i++) {
        const char *digit = memchr(digits, rk_ascii_lower(next(parser)), base);
        if (digit == NULL) {
            return false;
        }
        *ret = (*ret * base) + (uint32_t)(digit - digits);
    }
    return true;
}

/* HCL has the escape sequences of Go. */
static bool escape_take(struct parser *parser)
{
    static const char names[] = "abfnrtv\\\"";
    static const char bytes[] = "\a\b\f\n\r\t\v\\\"";
    const uint8_t name = peek(parser);
    uint32_t code = 0;

    if (is_in(name, names)) {
        rk_buf_append_byte(&parser->string, (uint8_t)bytes[strchr(names, next(parser)) - names]);
        return true;
    }
    if (take(parser, "u") || take(parser, "U")) {
        if (!digits_take(parser, 16, name == 'u' ? 4 : 8, &code) || code > 0x10ffff) {
            return false;
        }
        uint8_t character[RK_UTF8_SIZE_MAX];

        rk_buf_append(&parser->string, character, rk_utf8_encode(code, character));
        return true;
    }
    const bool is_valid =
        take(parser, "x") ? digits_take(parser, 16, 2, &code) : digits_take(parser, 8, 3, &code);
    rk_buf_append_byte(&parser->string, (uint8_t)code);
    return is_valid && code <= UINT8_MAX;
}

/* The text between "${" and the matching brace is literal, and may contain quotes. */
static json_t *hcl_string_parse(struct parser *parser)
{
    const uint32_t line = parser->line;
    uint32_t braces = 0;

    rk_buf_reset(&parser->string);
    next(parser);
    while (braces > 0 || !take(parser, "\"")) {
        const uint8_t byte = next(parser);
        if (byte == '\0' || (byte == '\n' && braces == 0)) {
            return fail(parser, line, "the string is not closed");
        }
        if (byte == '\\' && braces == 0) {
            if (!escape_take(parser)) {
                return fail(parser, line, "invalid escape sequence; write a backslash as \\\\");
            }
            continue;
        }
        rk_buf_append_byte(&parser->string, byte);
        if (braces > 0) {
            braces = braces + (byte == '{') - (byte == '}');
        } else if (byte == '$' && take(parser, "{")) {
            rk_buf_append_byte(&parser->string, '{');
            braces = 1;
        }
    }
    return string_new(parser, line, parser->string.data, parser->string.size);
}

static json_t *json_string_parse(struct parser *parser)
{
    const uint32_t line = parser->line;
    const uint8_t *begin = parser->at;

    next(parser);
    while (!take(parser, "\"")) {
        (void)take(parser, "\\");
        if (next(parser) < ' ') {
            return fail(parser, line, "the string is not closed, or contains a control character");
        }
    }
    json_t *string =
        json_loadb((const char *)begin, (size_t)(parser->at - begin), JSON_DECODE_ANY, NULL);
    return string != NULL
               ? string
               : fail(parser, line, "invalid escape sequence; write a backslash as \\\\");
}

static json_t *string_parse(struct parser *parser)
{
    return parser->is_json ? json_string_parse(parser) : hcl_string_parse(parser);
}

static struct rk_bytes word_take(struct parser *parser)
{
    const uint8_t *begin = parser->at;

    while (is_word_byte(peek(parser))) {
        parser->at++;
    }
    return text_between(begin, parser->at);
}

/* Copies `lines`, each of which ends with a newline, without `indent`. Returns false if a line lacks it. */
static bool unindent(struct rk_bytes lines, struct rk_bytes indent, struct rk_buf *ret)
{
    rk_buf_reset(ret);
    for (const uint8_t *at = lines.data, *end = at + lines.size; at < end;) {
        const uint8_t *newline = memchr(at, '\n', (size_t)(end - at));
        if ((size_t)(newline - at) < indent.size || memcmp(at, indent.data, indent.size) != 0) {
            return false;
        }
        rk_buf_append(ret, at + indent.size, (size_t)(newline + 1 - at) - indent.size);
        at = newline + 1;
    }
    return true;
}

/* "<<-" removes the indentation of the closing marker, but only if every line has it. After "<<", that
 * indentation is part of the string. */
static json_t *heredoc_parse(struct parser *parser)
{
    const uint32_t line = parser->line;
    const bool is_indented = take(parser, "-");
    const struct rk_bytes marker = word_take(parser);

    if (marker.size == 0 || next(parser) != '\n') {
        return fail(parser, line, "expected a marker and the end of the line after <<");
    }
    for (const uint8_t *begin = parser->at; parser->at < parser->end; next(parser)) {
        const struct rk_bytes lines = text_between(begin, parser->at);
        while (is_in(peek(parser), " \t")) {
            parser->at++;
        }
        const struct rk_bytes indent = text_between(begin + lines.size, parser->at);
        line_skip(parser);
        const struct rk_bytes rest = text_between(indent.data + indent.size, parser->at);
        if (rest.size != marker.size || memcmp(rest.data, marker.data, marker.size) != 0) {
            continue;
        }
        if (is_indented && unindent(lines, indent, &parser->string)) {
            return string_new(parser, line, parser->string.data, parser->string.size);
        }
        return string_new(parser, line, begin, lines.size + (is_indented ? 0 : indent.size));
    }
    return fail(parser, line, "the heredoc is not closed");
}

/* --- values --- */

/* Integers may be hexadecimal or octal. Returns NULL if `word` is not a number. */
static json_t *number_new(const char *word)
{
    char *end = NULL;

    if (!is_in((uint8_t)word[word[0] == '-'], "0123456789.")) {
        return NULL;
    }
    const long long integer = strtoll(word, &end, 0);
    if (*end == '\0') {
        return json_integer(integer);
    }
    const double real = strtod(word, &end);
    return *end == '\0' && strpbrk(word, ".eE") != NULL ? json_real(real) : NULL;
}

static json_t *literal_parse(struct parser *parser)
{
    char word[NUMBER_SIZE_MAX] = "";

    for (size_t i = 0; i + 1 < sizeof(word) && (is_word_byte(peek(parser)) || peek(parser) == '+');
         i++) {
        word[i] = (char)next(parser);
    }
    if (strcmp(word, "true") == 0 || strcmp(word, "false") == 0) {
        return json_boolean(word[0] == 't');
    }
    json_t *value = strcmp(word, "null") == 0 ? json_null() : number_new(word);
    if (value == NULL || is_word_byte(peek(parser))) {
        json_decref(value);
        return fail(parser, parser->line, "expected a value; a string needs double quotes");
    }
    return value;
}

static json_t *node_parse(struct parser *parser, uint32_t depth);

static json_t *list_parse(struct parser *parser, uint32_t depth)
{
    const uint32_t line = parser->line;
    json_t *list = json_array();

    for (whitespace_skip(parser); !take(parser, "]"); whitespace_skip(parser)) {
        json_t *element = parser->at < parser->end ? node_parse(parser, depth + 1)
                                                   : fail(parser, line, "this [ is not closed");
        whitespace_skip(parser);
        const bool is_separated =
            take(parser, ",") || peek(parser) == ']' || parser->at == parser->end;
        if (json_array_append_new(list, element) != 0 || !is_separated) {
            json_decref(list);
            return fail(parser, parser->line, "expected , or ]");
        }
    }
    return list;
}

static bool member_parse(struct parser *parser, uint32_t depth, json_t *object);

/* Parses what follows a key: a value, a block, or the labels of a block. */
static json_t *member_value_parse(struct parser *parser, uint32_t depth, uint32_t line)
{
    whitespace_skip(parser);
    if (take(parser, "=") || take(parser, ":") || peek(parser) == '{') {
        return node_parse(parser, depth + 1);
    }
    if (parser->is_json || parser->line != line || depth >= HCL_DEPTH_MAX ||
        (peek(parser) != '"' && !is_word_byte(peek(parser)))) {
        return fail(parser, line,
                    parser->is_json ? "expected : after the key" : "expected = or { after the key");
    }
    json_t *object = json_object();
    if (!member_parse(parser, depth + 1, object)) {
        json_decref(object);
        return NULL;
    }
    return node_new(line, object);
}

static json_t *key_parse(struct parser *parser)
{
    if (peek(parser) == '"') {
        return string_parse(parser);
    }
    const struct rk_bytes word = word_take(parser);
    return word.size > 0 ? string_new(parser, parser->line, word.data, word.size)
                         : fail(parser, parser->line, "expected a key");
}

static bool member_parse(struct parser *parser, uint32_t depth, json_t *object)
{
    const uint32_t line = parser->line;
    json_t *key = key_parse(parser);
    json_t *node = key != NULL ? member_value_parse(parser, depth, line) : NULL;

    if (node != NULL) {
        const char *name = json_string_value(key);
        if (json_object_get(object, name) == NULL) {
            (void)json_object_set_new(object, name, json_array());
        }
        (void)json_array_append_new(json_object_get(object, name), node);
    }
    json_decref(key);
    return node != NULL;
}

/* The members of an HCL file end with the file instead of a brace. */
static json_t *object_parse(struct parser *parser, uint32_t depth, bool has_braces)
{
    const uint32_t line = parser->line;
    json_t *object = json_object();

    whitespace_skip(parser);
    while (has_braces ? !take(parser, "}") : parser->at < parser->end) {
        if (parser->at == parser->end || !member_parse(parser, depth, object)) {
            json_decref(object);
            return fail(parser, line, "this { is not closed");
        }
        whitespace_skip(parser);
        (void)take(parser, ",");
        whitespace_skip(parser);
    }
    return object;
}

static json_t *node_parse(struct parser *parser, uint32_t depth)
{
    whitespace_skip(parser);
    const uint32_t line = parser->line;
    if (depth > HCL_DEPTH_MAX) {
        return fail(parser, line, "blocks and lists are nested too deeply");
    }
    if (take(parser, "{")) {
        return node_new(line, object_parse(parser, depth, true));
    }
    if (take(parser, "[")) {
        return node_new(line, list_parse(parser, depth));
    }
    if (take(parser, "<<")) {
        return node_new(line, heredoc_parse(parser));
    }
    return node_new(line, peek(parser) == '"' ? string_parse(parser) : literal_parse(parser));
}

json_t *hcl_parse(struct rk_bytes text, struct hcl_error *error)
{
    const uint8_t *begin = text.size > 0 ? text.data : (const uint8_t *)"";
    struct parser parser = {.at = begin, .end = begin + text.size, .line = 1, .error = error};

    *error = (struct hcl_error){.reason = NULL};
    rk_buf_init(&parser.string, text.size); /* decoding never makes a string longer */
    whitespace_skip(&parser);
    parser.is_json = take(&parser, "{");
    json_t *root = node_new(1, object_parse(&parser, 0, parser.is_json));
    whitespace_skip(&parser);
    if (parser.at < parser.end) {
        fail(&parser, parser.line, "unexpected text after the closing }");
    }
    rk_buf_done(&parser.string);
    if (error->reason != NULL) {
        json_decref(root);
        return NULL;
    }
    return root;
}
