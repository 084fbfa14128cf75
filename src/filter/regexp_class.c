/* regexp_class.c -- named character classes and bracket expressions. */
#include "filter/regexp_class.h"

#include <string.h>

#include "base/array.h"

/* Pairs of first and last characters, ascending, in UTF-8. */
struct named {
    const char *name;
    const char *pairs;
};

static const struct named escapes[] = {
    {"d", "09"},
    {"w", "09AZ__az"},
    {"s", "\t\n\f\r  "},
};

static const char ecma_line_terminators[] = "\n\n\r\r\u2028\u2029";

static const struct named posix[] = {
    {"alnum", "09AZaz"}, {"alpha", "AZaz"}, {"blank", "\t\t  "},  {"digit", "09"},
    {"graph", "!~"},     {"lower", "az"},   {"print", " ~"},      {"punct", "!/:@[`{~"},
    {"space", "\t\r  "}, {"upper", "AZ"},   {"word", "09AZ__az"}, {"xdigit", "09AFaf"},
};

static void add(struct regexp_tree *tree, uint32_t from, uint32_t to)
{
    if (tree->ranges_count < REGEXP_RANGES_MAX && from <= to) {
        tree->ranges[tree->ranges_count++] = (struct regexp_range){.from = from, .to = to};
    }
}

static void add_range(struct regexp_tree *tree, struct regexp_class *class, uint32_t from,
                      uint32_t to)
{
    add(tree, from, to);
    class->count = tree->ranges_count - class->first;
}

static void add_named(struct regexp_tree *tree, struct regexp_class *class, const char *pairs,
                      bool is_negated)
{
    struct regexp_parser reader = {.rest = {(const uint8_t *)pairs, (uint32_t)strlen(pairs)}};
    uint32_t after = 0; /* the first character after the previous range */

    while (pattern_peek(&reader) >= 0) {
        const uint32_t from = pattern_rune(&reader);
        const uint32_t to = pattern_rune(&reader);
        if (!is_negated) {
            add(tree, from, to);
        } else if (from > after) {
            add(tree, after, from - 1);
        }
        after = to + 1;
    }
    if (is_negated) {
        add(tree, after, REGEXP_NO_RUNE);
    }
    class->count = tree->ranges_count - class->first;
}

/* After \p{ or \P{. */
static void take_property(struct regexp_parser *parser, struct regexp_class *class, bool is_negated)
{
    struct regexp_tree *tree = parser->tree;
    struct rk_bytes name = {.data = parser->rest.data};

    for (; pattern_peek(parser) >= 0 && pattern_peek(parser) != '}'; name.size++) {
        pattern_skip(parser, 1);
    }
    if (!pattern_take(parser, "}") ||
        !regexp_property_find(name, is_negated, &tree->properties[tree->properties_count])) {
        (void)pattern_fail(parser, "unknown Unicode property");
        return;
    }
    tree->properties_count++;
    class->properties_count++;
}

bool regexp_class_take_escape(struct regexp_parser *parser, struct regexp_class *class)
{
    const int letter = pattern_peek(parser);
    const bool is_negated = letter >= 'A' && letter <= 'Z';

    if (parser->is_ecma && (pattern_take(parser, "p{") || pattern_take(parser, "P{"))) {
        take_property(parser, class, is_negated);
        return true;
    }
    if (parser->is_ecma && pattern_take(parser, "s")) {
        add_named(parser->tree, class, "\t\r  ", false);
        class->has_unicode_spaces = true;
        return true;
    }
    if (parser->is_ecma && pattern_take(parser, "S")) {
        add_range(parser->tree, class, 0, '\t' - 1);
        add_range(parser->tree, class, '\r' + 1, ' ' - 1);
        add_range(parser->tree, class, ' ' + 1, REGEXP_ASCII_MAX);
        class->has_unicode_non_spaces = true;
        return true;
    }
    for (uint32_t i = 0; i < RK_COUNT_OF(escapes); i++) {
        if (escapes[i].name[0] == (is_negated ? letter - 'A' + 'a' : letter)) {
            add_named(parser->tree, class, escapes[i].pairs, is_negated);
            pattern_skip(parser, 1);
            return true;
        }
    }
    return false;
}

static bool add_posix(struct regexp_tree *tree, struct regexp_class *class, struct rk_bytes name)
{
    const bool is_negated = name.size > 0 && name.data[0] == '^';
    const uint32_t skipped = is_negated ? 1 : 0;

    for (uint32_t i = 0; i < RK_COUNT_OF(posix); i++) {
        if (strlen(posix[i].name) == name.size - skipped &&
            memcmp(posix[i].name, name.data + skipped, name.size - skipped) == 0) {
            add_named(tree, class, posix[i].pairs, is_negated);
            return true;
        }
    }
    return false;
}

/* ---- parsing ---- */

struct regexp_class regexp_class_new(const struct regexp_parser *parser)
{
    return (struct regexp_class){.first = parser->tree->ranges_count,
                                 .properties_first = parser->tree->properties_count,
                                 .is_folded = parser->is_folded};
}

struct regexp_class regexp_class_of(const struct regexp_parser *parser, uint32_t rune)
{
    struct regexp_class class = regexp_class_new(parser);

    add_range(parser->tree, &class, rune, rune);
    return class;
}

struct regexp_class regexp_class_dot(const struct regexp_parser *parser)
{
    struct regexp_class class = regexp_class_new(parser);

    if (parser->has_lines) {
        add_named(parser->tree, &class, parser->is_ecma ? ecma_line_terminators : "\n\n", false);
    }
    class.is_negated = true;
    return class;
}

/* Parses a POSIX class such as [:alpha:] inside a bracket expression. */
static bool take_posix(struct regexp_parser *parser, struct regexp_class *class)
{
    struct rk_bytes name = {.data = parser->rest.data + 2};

    if (parser->rest.size < 4 || parser->rest.data[0] != '[' || parser->rest.data[1] != ':') {
        return false;
    }
    while (name.size + 3 < parser->rest.size && name.data[name.size] != ':') {
        name.size++;
    }
    if (name.data[name.size] != ':' || name.data[name.size + 1] != ']') {
        return false;
    }
    pattern_skip(parser, name.size + 4);
    return add_posix(parser->tree, class, name) || pattern_fail(parser, "invalid character class");
}

static uint32_t take_class_rune(struct regexp_parser *parser)
{
    return pattern_take(parser, "\\") ? pattern_escaped(parser) : pattern_rune(parser);
}

static bool take_set(struct regexp_parser *parser, struct regexp_class *class)
{
    const struct rk_bytes before = parser->rest;

    if (pattern_take(parser, "\\") && regexp_class_take_escape(parser, class)) {
        return true;
    }
    parser->rest = before;
    return false;
}

static void take_range(struct regexp_parser *parser, struct regexp_class *class)
{
    const uint32_t from = take_class_rune(parser);
    const bool has_end =
        parser->rest.size > 1 && parser->rest.data[0] == '-' && parser->rest.data[1] != ']';

    if (has_end) {
        pattern_skip(parser, 1);
    }
    /* In [+-\d], the hyphen is a literal. */
    if (has_end && parser->is_ecma && take_set(parser, class)) {
        add_range(parser->tree, class, from, from);
        add_range(parser->tree, class, '-', '-');
        return;
    }
    const uint32_t to = has_end ? take_class_rune(parser) : from;
    if (parser->fault == NULL && to < from) {
        (void)pattern_fail(parser, "invalid character class range");
    }
    add_range(parser->tree, class, from, to);
}

bool regexp_class_has_posix_brackets(struct rk_bytes pattern)
{
    bool is_inside = false;

    for (uint32_t at = 0; at < pattern.size; at += pattern.data[at] == '\\' ? 2 : 1) {
        const bool is_empty = at + 1 < pattern.size && pattern.data[at + 1] == ']';
        if (!is_inside && (pattern.data[at] == ']' || (pattern.data[at] == '[' && is_empty))) {
            return true;
        }
        is_inside = pattern.data[at] == '[' || (is_inside && pattern.data[at] != ']');
    }
    return false;
}

struct regexp_class regexp_class_take(struct regexp_parser *parser)
{
    struct regexp_class class = regexp_class_new(parser);

    class.is_negated = pattern_take(parser, "^");
    for (bool is_first = parser->has_posix_brackets; is_first || pattern_peek(parser) != ']';
         is_first = false) {
        if (pattern_peek(parser) < 0) {
            (void)pattern_fail(parser, "missing closing ]");
            return class;
        }
        if (!take_set(parser, &class) && !take_posix(parser, &class)) {
            take_range(parser, &class);
        }
    }
    pattern_skip(parser, 1);
    return class;
}
