/* read_yaml.c -- parses a YAML stream. A second pass over its tokens finds what the tree no longer shows: text that
 * libyaml does not read as YAML 1.2 does, and valid syntax that is probably a typing mistake. */
#include <yaml.h>

#include "base/array.h"
#include "base/heap.h"
#include "base/text/json_read.h"
#include "schema/parse.h"
#include "settings/cursor.h"
#include "settings/formats.h"

enum { TOKEN_STEPS = 8 };

struct scan {
    struct reading *reading;
    struct text_cursor lines;
    yaml_token_t previous;
    uint64_t braces; /* a stack of the open flow collections, with a 1 for each mapping */
};

static uint32_t line_of(const yaml_token_t *token)
{
    return (uint32_t)token->start_mark.line + 1;
}

static bool ends_flow_entry(const yaml_token_t *token)
{
    return token->type == YAML_FLOW_ENTRY_TOKEN || token->type == YAML_FLOW_SEQUENCE_END_TOKEN ||
           token->type == YAML_FLOW_MAPPING_END_TOKEN;
}

/* In YAML 1.2, an indicator or the name of an anchor ends only at whitespace, a comma or a bracket. */
static bool adjacency_check(const struct scan *scan, const yaml_token_t *token)
{
    const yaml_token_t *previous = &scan->previous;

    /* libyaml drops the token after a lone question mark. */
    if (previous->type == YAML_KEY_TOKEN && ends_flow_entry(token)) {
        return reading_fail(scan->reading, line_of(token), "inside brackets, quote the string ?");
    }
    if (previous->start_mark.index == previous->end_mark.index ||
        previous->end_mark.index != token->start_mark.index || ends_flow_entry(token) ||
        token->type == YAML_BLOCK_END_TOKEN || token->type == YAML_STREAM_END_TOKEN) {
        return true;
    }
    if (previous->type == YAML_KEY_TOKEN) {
        return reading_fail(scan->reading, line_of(token),
                            "inside brackets, quote a string that starts with ?");
    }
    if (previous->type == YAML_ANCHOR_TOKEN) {
        return reading_fail(scan->reading, line_of(token),
                            "the name of an anchor can have only letters, digits, _ and -; quote a "
                            "string that starts with &");
    }
    if (previous->type == YAML_ALIAS_TOKEN) {
        reading_warn(scan->reading, line_of(token),
                     "the colon ends the alias, but not in YAML 1.2; put a space before it");
    }
    return true;
}

/* Whether the comment of the line starts like `#fff` or `#channel`. */
static bool has_comment_like_value(struct rk_bytes line)
{
    struct text_cursor cursor = {.rest = line};

    while (cursor.rest.size > 0 && !cursor_accept(&cursor, " #")) {
        (void)cursor_take(&cursor);
    }
    (void)cursor_span(&cursor, "#");
    return cursor.rest.size > 0 && !cursor_is_at(&cursor, CURSOR_BLANKS);
}

/* Call this if no value follows the previous token. */
static void omission_check(struct scan *scan)
{
    const uint32_t line = line_of(&scan->previous);

    if (scan->previous.type == YAML_ANCHOR_TOKEN || scan->previous.type == YAML_TAG_TOKEN) {
        reading_warn(scan->reading, line,
                     "the value is empty; quote a string that starts with & or !");
    } else if (scan->previous.type == YAML_VALUE_TOKEN ||
               scan->previous.type == YAML_BLOCK_ENTRY_TOKEN) {
        struct rk_bytes text = {0};
        while (scan->lines.line <= line && scan->lines.rest.size > 0) {
            text = cursor_take_line(&scan->lines);
        }
        if (has_comment_like_value(text)) {
            reading_warn(scan->reading, line,
                         "the value is empty; quote a string that starts with #");
        }
    }
}

/* Whether the text starts like `-item`, `name:value` or `name = value`. */
static bool resembles_entry(struct rk_bytes text)
{
    struct text_cursor cursor = {.rest = text};

    if (cursor_peek(&cursor) == '-') {
        return true;
    }
    (void)cursor_span(&cursor, CURSOR_LETTERS CURSOR_DIGITS "_.-");
    (void)cursor_span(&cursor, CURSOR_BLANKS);
    return cursor_is_at(&cursor, ":=") && !cursor_accept(&cursor, "://");
}

static void plain_scalar_check(const struct scan *scan, const yaml_token_t *token)
{
    const yaml_token_type_t before = scan->previous.type;
    const struct rk_bytes text = {.data = token->data.scalar.value,
                                  .size = (uint32_t)token->data.scalar.length};

    if ((scan->braces & 1) != 0 &&
        (before == YAML_FLOW_MAPPING_START_TOKEN || before == YAML_FLOW_ENTRY_TOKEN)) {
        reading_warn(
            scan->reading, line_of(token),
            "a name in braces has no value; put a space after the colon, or quote the string");
    } else if ((before == YAML_VALUE_TOKEN && line_of(token) > line_of(&scan->previous) &&
                resembles_entry(text)) ||
               (token->end_mark.line > token->start_mark.line && text_contains(text, " - "))) {
        reading_warn(scan->reading, line_of(token),
                     "the text is read as one string; check the indentation and the space after "
                     "each : and -");
    }
}

static bool token_check(struct scan *scan, const yaml_token_t *token)
{
    const yaml_token_type_t type = token->type;
    const struct document_node at = {.line = line_of(token), .column = 1};

    if (type == YAML_FLOW_MAPPING_START_TOKEN || type == YAML_FLOW_SEQUENCE_START_TOKEN) {
        scan->braces = scan->braces << 1 | (type == YAML_FLOW_MAPPING_START_TOKEN ? 1 : 0);
    } else if (type == YAML_FLOW_MAPPING_END_TOKEN || type == YAML_FLOW_SEQUENCE_END_TOKEN) {
        scan->braces >>= 1;
    } else if (type == YAML_SCALAR_TOKEN && token->data.scalar.style == YAML_PLAIN_SCALAR_STYLE) {
        plain_scalar_check(scan, token);
    }
    if (type == YAML_KEY_TOKEN || type == YAML_VALUE_TOKEN || type == YAML_BLOCK_END_TOKEN ||
        ends_flow_entry(token) || (type == YAML_BLOCK_ENTRY_TOKEN && scan->previous.type == type)) {
        omission_check(scan);
    }
    return adjacency_check(scan, token) && builder_spend(&scan->reading->builder, &at, TOKEN_STEPS);
}

/* The text has been parsed, so its syntax is valid and its nesting is limited. */
static bool tokens_check(struct reading *reading, struct rk_bytes text)
{
    struct scan scan = {.reading = reading, .lines = {.rest = text, .line = 1}};
    yaml_parser_t parser;
    bool is_valid = true;

    if (yaml_parser_initialize(&parser) == 0) {
        rk_heap_exhausted("the YAML scanner");
    }
    yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parser, text.data, text.size);
    while (is_valid && scan.previous.type != YAML_STREAM_END_TOKEN) {
        yaml_token_t token;
        if (yaml_parser_scan(&parser, &token) == 0) {
            is_valid =
                reading_fail(reading, (uint32_t)parser.problem_mark.line + 1, "invalid YAML");
            break;
        }
        is_valid = token_check(&scan, &token);
        yaml_token_delete(&scan.previous);
        scan.previous = token;
    }
    yaml_token_delete(&scan.previous);
    yaml_parser_delete(&parser);
    return is_valid;
}

uint32_t format_yaml_unicode_break(struct rk_bytes text)
{
    static const char *const breaks[] = {"\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9"};
    uint32_t first = text.size;

    for (size_t i = 0; first > 0 && i < RK_COUNT_OF(breaks); i++) {
        const uint8_t *found = memmem(text.data, first, breaks[i], strlen(breaks[i]));
        first = found != NULL ? (uint32_t)(found - text.data) : first;
    }
    return first;
}

bool format_read_yaml(struct reading *reading, struct rk_bytes text)
{
    const uint32_t at = reading->is_quiet ? text.size : format_yaml_unicode_break(text);

    if (at < text.size) {
        reading_warn(reading, rk_json_line(text, text.data + at),
                     "U+0085, U+2028 and U+2029 are read as line breaks, unlike in YAML 1.2; "
                     "write them as escapes");
    }
    if (!parse_yaml_stream(&reading->builder, text, &reading->documents)) {
        return false;
    }
    /* The second pass is slow. Without an explicit key or an anchor, it can only warn about irregular scalars. */
    const bool needs_tokens = text_contains(text, "?") || text_contains(text, "&") ||
                              (!reading->is_quiet && reading->builder.has_irregular_scalar);
    return !needs_tokens || reading->is_value || tokens_check(reading, text);
}
