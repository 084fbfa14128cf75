/* lex.h -- the lexer for filter expressions. Private to parse.c and match.c. */
#ifndef RK_FILTER_LEX_H
#define RK_FILTER_LEX_H

#include "filter/internal.h"

struct filter_lexer {
    struct filter *filter;
    uint8_t *begin;
    uint8_t *at;
    uint8_t *end;
    uint32_t depth; /* open parentheses */
    struct filter_fault *fault;
};

/* Records the error if it is the first, discards the remaining input, and returns false. */
bool lex_fail(struct filter_lexer *lexer, const char *reason);
int lex_peek(const struct filter_lexer *lexer); /* the next byte, or -1 at the end */
bool lex_is_letter(int byte);
bool lex_is_digit(int byte);
bool lex_is_of_word(int byte);

bool lex_blanks(struct filter_lexer *lexer); /* skips whitespace; false if there is none */
bool lex_byte(struct filter_lexer *lexer, char byte);
/* Consumes the keyword, if it is not followed by another word character. */
bool lex_word(struct filter_lexer *lexer, const char *word);
/* Consumes whitespace followed by the keyword, or else nothing. */
bool lex_next_word(struct filter_lexer *lexer, const char *word);
/* Parses the string at the current quote: "text" with JSON escapes, or raw `text`. */
bool lex_quoted(struct filter_lexer *lexer, struct rk_bytes *ret);
bool lex_number(struct filter_lexer *lexer, struct rk_bytes *ret);

#endif
