/* parse.c -- compiles or, and, not and parentheses into a linear program with short-circuit jumps. */
#include "filter/match.h"

static uint32_t step_add(struct filter *filter, enum filter_op op, uint32_t to)
{
    filter->steps[filter->steps_count] = (struct filter_step){.op = op, .to = to};
    return filter->steps_count++;
}

static bool take_or(struct filter_lexer *lexer);

/* Called after the opening parenthesis. */
static bool take_parentheses(struct filter_lexer *lexer)
{
    if (++lexer->depth > FILTER_DEPTH_MAX) {
        return lex_fail(lexer, "parentheses nest too deeply");
    }
    (void)lex_blanks(lexer);
    if (!take_or(lexer)) {
        return false;
    }
    (void)lex_blanks(lexer);
    lexer->depth--;
    return lex_byte(lexer, ')') || lex_fail(lexer, "expected and, or, or a closing parenthesis");
}

static bool take_match(struct filter_lexer *lexer)
{
    struct filter *filter = lexer->filter;

    if (!match_parse(lexer, &filter->matches[filter->matches_count])) {
        return false;
    }
    (void)step_add(filter, FILTER_MATCH, filter->matches_count++);
    return true;
}

/* `not` is a keyword only if whitespace follows. Otherwise it starts a selector. */
static bool take_not_word(struct filter_lexer *lexer)
{
    uint8_t *from = lexer->at;

    if (lex_word(lexer, "not") && lex_blanks(lexer)) {
        return true;
    }
    lexer->at = from;
    return false;
}

static bool take_not(struct filter_lexer *lexer)
{
    bool is_negated = false;

    while (take_not_word(lexer)) {
        is_negated = !is_negated;
    }
    if (!(lex_byte(lexer, '(') ? take_parentheses(lexer) : take_match(lexer))) {
        return false;
    }
    if (is_negated) {
        (void)step_add(lexer->filter, FILTER_NOT, 0);
    }
    return true;
}

/* Backpatches the short-circuit jumps, which are chained through `to`, to point past the last step. */
static void patch(struct filter *filter, uint32_t jump, uint32_t count)
{
    for (; count > 0; count--) {
        const uint32_t before = filter->steps[jump].to;
        filter->steps[jump].to = filter->steps_count;
        jump = before;
    }
}

static bool take_joined(struct filter_lexer *lexer, bool (*take)(struct filter_lexer *lexer),
                        const char *word, enum filter_op jump)
{
    uint32_t last = 0;
    uint32_t count = 0;

    if (!take(lexer)) {
        return false;
    }
    while (lex_next_word(lexer, word)) {
        last = step_add(lexer->filter, jump, last);
        count++;
        if (!lex_blanks(lexer)) {
            return lex_fail(lexer, "expected a space");
        }
        if (!take(lexer)) {
            return false;
        }
    }
    patch(lexer->filter, last, count);
    return true;
}

static bool take_and(struct filter_lexer *lexer)
{
    return take_joined(lexer, take_not, "and", FILTER_JUMP_IF_FALSE);
}

static bool take_or(struct filter_lexer *lexer)
{
    return take_joined(lexer, take_and, "or", FILTER_JUMP_IF_TRUE);
}

bool filter_parse(struct filter *filter, uint32_t size, struct filter_fault *fault)
{
    struct filter_lexer lexer = {.filter = filter,
                                 .begin = filter->text,
                                 .at = filter->text,
                                 .end = filter->text + size,
                                 .fault = fault};

    (void)lex_blanks(&lexer);
    if (!take_or(&lexer)) {
        return false;
    }
    (void)lex_blanks(&lexer);
    return lexer.at == lexer.end || lex_fail(&lexer, "expected and, or, or the end");
}
