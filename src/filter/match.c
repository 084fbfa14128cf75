#include "filter/match.h"

#include <string.h>

/* ---- detecting missing quotes ---- */

/* Matches the characters of addresses and dashed names, which users often forget to quote. */
static bool is_of_text(int byte)
{
    return lex_is_of_word(byte) || byte >= 0x80 || (byte > 0 && strchr("-.:/@%+~*'", byte) != NULL);
}

/* Fails with a hint about quotes if the next byte suggests an unquoted string, otherwise with `reason`. */
static bool text_fail(struct filter_lexer *lexer, const char *reason)
{
    return lex_fail(lexer, is_of_text(lex_peek(lexer))
                               ? "expected quotes, as in \"a-b.1\" or Meta[\"a-b.1\"]"
                               : reason);
}

/* Verifies that an unquoted token ends here. */
static bool take_end(struct filter_lexer *lexer)
{
    return !is_of_text(lex_peek(lexer)) || text_fail(lexer, NULL);
}

/* ---- selectors ---- */

static bool add_part(struct filter_lexer *lexer, struct filter_match *match, struct rk_bytes part)
{
    lexer->filter->parts[lexer->filter->parts_count++] = part;
    match->parts_count++;
    return true;
}

static bool take_id(struct filter_lexer *lexer, struct filter_match *match)
{
    const uint8_t *from = lexer->at;

    if (!lex_is_letter(lex_peek(lexer))) {
        return text_fail(lexer, "expected a name");
    }
    while (lex_is_of_word(lex_peek(lexer))) {
        lexer->at++;
    }
    return add_part(lexer, match,
                    (struct rk_bytes){.data = from, .size = (uint32_t)(lexer->at - from)});
}

/* Parses a map key after the opening [. */
static bool take_index(struct filter_lexer *lexer, struct filter_match *match)
{
    struct rk_bytes key;

    if (lex_peek(lexer) != '"' && lex_peek(lexer) != '`') {
        return lex_fail(lexer, "expected a quoted string");
    }
    return lex_quoted(lexer, &key) &&
           (lex_byte(lexer, ']') || lex_fail(lexer, "expected a closing ]")) &&
           add_part(lexer, match, key);
}

static bool take_selector(struct filter_lexer *lexer, struct filter_match *match)
{
    match->parts = lexer->filter->parts_count;
    match->parts_count = 0;
    if (!take_id(lexer, match)) {
        return false;
    }
    for (;;) {
        if (lex_byte(lexer, '.')) {
            if (!take_id(lexer, match)) {
                return false;
            }
        } else if (!lex_byte(lexer, '[')) {
            return take_end(lexer);
        } else if (!take_index(lexer, match)) {
            return false;
        }
    }
}

/* A selector in the place of a value is treated as a literal string. */
static bool take_value(struct filter_lexer *lexer, struct rk_bytes *ret)
{
    const uint8_t *from = lexer->at;
    struct filter_match bare;

    if (lex_peek(lexer) == '"' || lex_peek(lexer) == '`') {
        return lex_quoted(lexer, ret);
    }
    if (lex_peek(lexer) == '-' || lex_is_digit(lex_peek(lexer))) {
        return lex_number(lexer, ret) && take_end(lexer);
    }
    if (!lex_is_letter(lex_peek(lexer))) {
        return text_fail(lexer, "expected a value");
    }
    const bool is_taken = take_selector(lexer, &bare);
    lexer->filter->parts_count = bare.parts;
    *ret = (struct rk_bytes){.data = from, .size = (uint32_t)(lexer->at - from)};
    return is_taken;
}

/* ---- matches ---- */

/* Parses "[not] in SELECTOR" after a value. `reason` is the error if `in` is missing. */
static bool take_in(struct filter_lexer *lexer, struct filter_match *match, const char *reason)
{
    uint8_t *from = lexer->at;

    match->operator = FILTER_HOLDS;
    match->is_negated = lex_next_word(lexer, "not");
    if (!lex_next_word(lexer, "in")) {
        lexer->at = from;
        return lex_fail(lexer, reason);
    }
    return (lex_blanks(lexer) || lex_fail(lexer, "expected a space")) &&
           take_selector(lexer, match);
}

/* == and != need no whitespace around them. */
static bool take_equality(struct filter_lexer *lexer, struct filter_match *match)
{
    uint8_t *from = lexer->at;

    (void)lex_blanks(lexer);
    const int first = lex_peek(lexer);
    if ((first == '=' || first == '!') && lexer->at + 1 < lexer->end && lexer->at[1] == '=') {
        lexer->at += 2;
        (void)lex_blanks(lexer);
        match->operator = FILTER_EQUAL;
        match->is_negated = first == '!';
        return true;
    }
    lexer->at = from;
    return false;
}

static bool take_is_empty(struct filter_lexer *lexer, struct filter_match *match)
{
    match->operator = FILTER_EMPTY;
    match->is_negated = lex_next_word(lexer, "not");
    return lex_next_word(lexer, "empty") || lex_fail(lexer, "expected empty");
}

/* Parses the operator and operand after a selector. With `in`, the selector is reinterpreted as a value. */
static bool take_operation(struct filter_lexer *lexer, struct filter_match *match,
                           struct rk_bytes bare)
{
    uint8_t *from = lexer->at;

    if (take_equality(lexer, match)) {
        return take_value(lexer, &match->value);
    }
    if (lex_next_word(lexer, "is")) {
        return take_is_empty(lexer, match);
    }
    match->is_negated = lex_next_word(lexer, "not");
    const bool is_contained = lex_next_word(lexer, "contains");
    if (is_contained || lex_next_word(lexer, "matches")) {
        match->operator = is_contained ? FILTER_HOLDS : FILTER_MATCHES;
        return (lex_blanks(lexer) || lex_fail(lexer, "expected a space")) &&
               take_value(lexer, &match->value);
    }
    lexer->at = from;
    lexer->filter->parts_count = match->parts;
    match->value = bare;
    return take_in(lexer, match, "expected ==, !=, is, or [not] in, contains or matches");
}

bool match_parse(struct filter_lexer *lexer, struct filter_match *match)
{
    const uint8_t *from = lexer->at;
    const int first = lex_peek(lexer);

    *match = (struct filter_match){.at = (uint32_t)(from - lexer->begin) + 1};
    if (!lex_is_letter(first)) {
        return take_value(lexer, &match->value) && take_in(lexer, match, "expected in or not in");
    }
    return take_selector(lexer, match) &&
           take_operation(lexer, match,
                          (struct rk_bytes){.data = from, .size = (uint32_t)(lexer->at - from)});
}
