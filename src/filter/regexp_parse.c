#include "filter/regexp_class.h"

#include "base/array.h"

/* ---- pieces ---- */

static uint32_t take_branches(struct regexp_parser *parser);

static struct regexp_piece piece_of(enum regexp_piece_type type)
{
    return (struct regexp_piece){.type = type, .min = 1, .max = 1};
}

static struct regexp_piece piece_of_class(struct regexp_class class)
{
    struct regexp_piece piece = piece_of(PIECE_CLASS);

    piece.class = class;
    return piece;
}

/* Parses the flags after "(?". Returns true if they open a group, as in (?i:x), and false for (?i). */
static bool take_flags(struct regexp_parser *parser)
{
    while (pattern_peek(parser) == 'i' || pattern_peek(parser) == 's') {
        parser->is_folded |= pattern_peek(parser) == 'i';
        parser->has_lines &= pattern_peek(parser) != 's';
        pattern_skip(parser, 1);
    }
    return pattern_take(parser, ":") ||
           (!pattern_take(parser, ")") && pattern_fail(parser, "unsupported (?"));
}

/* Groups are referred to by number, so the name is only validated. */
static void skip_group_name(struct regexp_parser *parser)
{
    const uint32_t size_before = parser->rest.size;

    for (int byte = pattern_peek(parser); byte == '_' || (byte >= '0' && byte <= '9') ||
                                          ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z');
         byte = pattern_peek(parser)) {
        pattern_skip(parser, 1);
    }
    if (parser->rest.size == size_before || !pattern_take(parser, ">")) {
        (void)pattern_fail(parser, "invalid named capture");
    }
}

/* After (: reads the opening of a lookahead or lookbehind, if there is one. */
static bool take_lookaround(struct regexp_parser *parser, struct regexp_lookaround *ret)
{
    static const char *const openings[] = {"?=", "?!", "?<=", "?<!"};

    for (uint32_t i = 0; parser->is_ecma && i < RK_COUNT_OF(openings); i++) {
        if (pattern_take(parser, openings[i])) {
            *ret = (struct regexp_lookaround){.is_ahead = i < 2, .is_negated = i % 2 == 1};
            return true;
        }
    }
    return false;
}

static void add_lookaround(struct regexp_parser *parser, struct regexp_piece *piece,
                           struct regexp_lookaround lookaround)
{
    if (parser->tree->lookarounds_count == REGEXP_LOOKAROUNDS_MAX) {
        (void)pattern_fail(parser, "too many lookaheads and lookbehinds");
        return;
    }
    lookaround.branches = (uint16_t)piece->branches;
    piece->group = parser->tree->lookarounds_count++;
    parser->tree->lookarounds[piece->group] = lookaround;
}

/* Parses a group after its "(". Flags set inside a group end with that group. */
static struct regexp_piece take_group(struct regexp_parser *parser)
{
    struct regexp_piece piece = piece_of(PIECE_GROUP);
    const bool was_folded = parser->is_folded;
    const bool had_lines = parser->has_lines;
    const bool was_reversed = parser->is_reversed;
    struct regexp_lookaround lookaround = {0};

    if (take_lookaround(parser, &lookaround)) {
        piece.type = PIECE_LOOKAROUND;
        parser->is_reversed = lookaround.is_ahead;
    } else if (pattern_take(parser, "?P<") || pattern_take(parser, "?<")) {
        skip_group_name(parser);
        piece.group = ++parser->tree->groups_count;
    } else if (!pattern_take(parser, "?")) {
        piece.group = ++parser->tree->groups_count;
    } else if (!take_flags(parser)) {
        return piece; /* empty: (?i) */
    }
    if (++parser->depth > REGEXP_DEPTH_MAX) {
        (void)pattern_fail(parser, "expression nests too deeply");
        return piece;
    }
    piece.branches = take_branches(parser);
    parser->depth--;
    parser->is_folded = was_folded;
    parser->has_lines = had_lines;
    parser->is_reversed = was_reversed;
    if (piece.type == PIECE_LOOKAROUND) {
        add_lookaround(parser, &piece, lookaround);
    }
    if (!pattern_take(parser, ")")) {
        (void)pattern_fail(parser, "missing closing )");
    }
    return piece;
}

/* Called after a backslash. */
static struct regexp_piece take_escape(struct regexp_parser *parser)
{
    struct regexp_class class = regexp_class_new(parser);
    const int letter = pattern_peek(parser);

    if (regexp_class_take_escape(parser, &class)) {
        return piece_of_class(class);
    }
    if (pattern_take(parser, "b") || pattern_take(parser, "B")) {
        return piece_of(letter == 'b' ? PIECE_EDGE : PIECE_INSIDE);
    }
    if (pattern_take(parser, "A") || pattern_take(parser, "z")) {
        return piece_of(letter == 'A' ? PIECE_BEGIN : PIECE_END);
    }
    return piece_of_class(regexp_class_of(parser, pattern_escaped(parser)));
}

static struct regexp_piece take_atom(struct regexp_parser *parser)
{
    if (pattern_take(parser, "(")) {
        return take_group(parser);
    }
    if (pattern_take(parser, "[")) {
        return piece_of_class(regexp_class_take(parser));
    }
    if (pattern_take(parser, "\\")) {
        return take_escape(parser);
    }
    if (pattern_take(parser, ".")) {
        return piece_of_class(regexp_class_dot(parser));
    }
    if (pattern_take(parser, "^")) {
        return piece_of(PIECE_BEGIN);
    }
    if (pattern_take(parser, "$")) {
        return piece_of(PIECE_END);
    }
    if (pattern_peek(parser) == '*' || pattern_peek(parser) == '+' || pattern_peek(parser) == '?') {
        (void)pattern_fail(parser, "missing argument to repetition operator");
    }
    return piece_of_class(
        regexp_class_of(parser, parser->fault == NULL ? pattern_rune(parser) : 0));
}

/* ---- repetitions ---- */

static bool take_number(struct regexp_parser *parser, uint32_t *ret)
{
    const int first = pattern_peek(parser);

    *ret = 0;
    while (pattern_peek(parser) >= '0' && pattern_peek(parser) <= '9') {
        if (*ret <= REGEXP_CODE_MAX) {
            *ret = *ret * 10 + (uint32_t)(pattern_peek(parser) - '0');
        }
        pattern_skip(parser, 1);
    }
    return first >= '0' && first <= '9';
}

/* Parses {n}, {n,} or {n,m}. Any other braces are literal characters. */
static bool take_bounds(struct regexp_parser *parser, struct regexp_piece *piece)
{
    const struct rk_bytes before = parser->rest;
    uint32_t min = 0;
    uint32_t max = 0;

    if (!pattern_take(parser, "{") || !take_number(parser, &min)) {
        parser->rest = before;
        return false;
    }
    const bool is_exact = !pattern_take(parser, ",");
    const bool has_max = is_exact || take_number(parser, &max);
    if (!pattern_take(parser, "}")) {
        parser->rest = before;
        return false;
    }
    piece->min = min;
    piece->max = is_exact ? min : has_max ? max : REGEXP_ANY_NUMBER;
    const uint32_t largest = min > max ? min : max;
    if (parser->is_ecma && largest > REGEXP_CODE_MAX) {
        (void)pattern_fail(parser, "expression too large");
    } else if (piece->max < min || (!parser->is_ecma && largest > REGEXP_REPEAT_MAX)) {
        (void)pattern_fail(parser, "invalid repeat count");
    }
    return true;
}

static bool take_repetition(struct regexp_parser *parser, struct regexp_piece *piece)
{
    if (pattern_take(parser, "*")) {
        piece->min = 0;
        piece->max = REGEXP_ANY_NUMBER;
    } else if (pattern_take(parser, "+")) {
        piece->max = REGEXP_ANY_NUMBER;
    } else if (pattern_take(parser, "?")) {
        piece->min = 0;
    } else if (!take_bounds(parser, piece)) {
        return false;
    }
    piece->is_lazy = pattern_take(parser, "?");
    return true;
}

static struct regexp_piece take_piece(struct regexp_parser *parser)
{
    struct regexp_piece piece = take_atom(parser);
    struct regexp_piece again = piece;

    if (take_repetition(parser, &piece) && take_repetition(parser, &again)) {
        (void)pattern_fail(parser, "invalid nested repetition operator");
    }
    return piece;
}

/* ---- sequences and alternatives ---- */

static uint32_t take_pieces(struct regexp_parser *parser)
{
    struct regexp_tree *tree = parser->tree;
    uint32_t first = 0;
    uint32_t last = 0;

    while (pattern_peek(parser) >= 0 && pattern_peek(parser) != '|' &&
           pattern_peek(parser) != ')') {
        const struct regexp_piece piece = take_piece(parser);
        const uint32_t number = ++tree->pieces_count;
        tree->pieces[number] = piece;
        if (last == 0 || parser->is_reversed) {
            tree->pieces[number].next = first;
            first = number;
        } else {
            tree->pieces[last].next = number;
        }
        last = number;
    }
    return first;
}

static uint32_t take_branches(struct regexp_parser *parser)
{
    struct regexp_tree *tree = parser->tree;
    const uint32_t first = ++tree->branches_count;
    uint32_t last = first;

    tree->branches[first] = (struct regexp_branch){.pieces = take_pieces(parser)};
    while (pattern_take(parser, "|")) {
        const uint32_t number = ++tree->branches_count;
        tree->branches[number] = (struct regexp_branch){.pieces = take_pieces(parser)};
        tree->branches[last].next = number;
        last = number;
    }
    return first;
}

static const char *parse(struct regexp_parser parser)
{
    struct regexp_tree *tree = parser.tree;

    tree->pieces_count = 0;
    tree->branches_count = 0;
    tree->ranges_count = 0;
    tree->groups_count = 0;
    tree->properties_count = 0;
    tree->lookarounds_count = 0;
    (void)take_branches(&parser);
    if (parser.fault == NULL && parser.rest.size > 0) {
        return "unexpected )";
    }
    return parser.fault;
}

const char *regexp_parse(struct regexp_tree *tree, struct rk_bytes pattern, bool is_ecma)
{
    struct regexp_parser parser = {
        .tree = tree, .rest = pattern, .has_lines = true, .is_ecma = is_ecma};

    if (pattern.size > REGEXP_PATTERN_SIZE_MAX) {
        return "expression too long";
    }
    parser.has_posix_brackets = !is_ecma || regexp_class_has_posix_brackets(pattern);
    const char *fault = parse(parser);
    if (fault != NULL && is_ecma && parser.has_posix_brackets) {
        parser.has_posix_brackets = false;
        return parse(parser);
    }
    return fault;
}
