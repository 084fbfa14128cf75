#include "filter/lex.h"

#include <string.h>

bool lex_fail(struct filter_lexer *lexer, const char *reason)
{
    if (lexer->fault->reason == NULL) {
        *lexer->fault =
            (struct filter_fault){.at = (uint32_t)(lexer->at - lexer->begin) + 1, .reason = reason};
    }
    lexer->at = lexer->end;
    return false;
}

int lex_peek(const struct filter_lexer *lexer)
{
    return lexer->at < lexer->end ? *lexer->at : -1;
}

static bool is_blank(int byte)
{
    return byte == ' ' || byte == '\t' || byte == '\n' || byte == '\r';
}

bool lex_blanks(struct filter_lexer *lexer)
{
    const uint8_t *from = lexer->at;

    while (is_blank(lex_peek(lexer))) {
        lexer->at++;
    }
    return lexer->at > from;
}

bool lex_is_digit(int byte)
{
    return byte >= '0' && byte <= '9';
}

bool lex_is_letter(int byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
}

bool lex_is_of_word(int byte)
{
    return lex_is_letter(byte) || lex_is_digit(byte) || byte == '_';
}

bool lex_word(struct filter_lexer *lexer, const char *word)
{
    const size_t size = strlen(word);

    if ((size_t)(lexer->end - lexer->at) < size || memcmp(lexer->at, word, size) != 0 ||
        (lexer->at + size < lexer->end && lex_is_of_word(lexer->at[size]))) {
        return false;
    }
    lexer->at += size;
    return true;
}

bool lex_next_word(struct filter_lexer *lexer, const char *word)
{
    uint8_t *from = lexer->at;

    if (lex_blanks(lexer) && lex_word(lexer, word)) {
        return true;
    }
    lexer->at = from;
    return false;
}

bool lex_byte(struct filter_lexer *lexer, char byte)
{
    if (lex_peek(lexer) != byte) {
        return false;
    }
    lexer->at++;
    return true;
}

/* ---- values ---- */

/* Unescapes in place, which is safe because the text only gets shorter. */
static bool unescape(struct filter_lexer *lexer, uint8_t *from, struct rk_bytes *ret)
{
    const struct rk_bytes quoted = {.data = from, .size = (uint32_t)(lexer->at - from)};
    struct rk_json_fault fault;
    struct rk_json_value value;

    if (rk_json_read(quoted, &value, &fault) != RK_OK) {
        lexer->at = from + fault.offset;
        return lex_fail(lexer, "invalid quoted string");
    }
    const struct rk_bytes text = filter_text_of(lexer->filter, &value);
    memmove(from, text.data, text.size);
    *ret = (struct rk_bytes){.data = from, .size = text.size};
    return true;
}

bool lex_quoted(struct filter_lexer *lexer, struct rk_bytes *ret)
{
    uint8_t *from = lexer->at;
    const int quote = *lexer->at++;

    while (lex_peek(lexer) >= 0 && lex_peek(lexer) != quote) {
        lexer->at += quote == '"' && lex_peek(lexer) == '\\' && lexer->at + 1 < lexer->end ? 2 : 1;
    }
    if (!lex_byte(lexer, (char)quote)) {
        lexer->at = from;
        return lex_fail(lexer, "unterminated quoted string");
    }
    if (quote == '"') {
        return unescape(lexer, from, ret);
    }
    *ret = (struct rk_bytes){.data = from + 1, .size = (uint32_t)(lexer->at - from) - 2};
    return true;
}

static void take_digits(struct filter_lexer *lexer)
{
    while (lex_is_digit(lex_peek(lexer))) {
        lexer->at++;
    }
}

bool lex_number(struct filter_lexer *lexer, struct rk_bytes *ret)
{
    const uint8_t *from = lexer->at;

    (void)lex_byte(lexer, '-');
    if (!lex_is_digit(lex_peek(lexer))) {
        return lex_fail(lexer, "expected a digit");
    }
    take_digits(lexer);
    if (lexer->at + 1 < lexer->end && *lexer->at == '.' && lex_is_digit(lexer->at[1])) {
        lexer->at++;
        take_digits(lexer);
    }
    *ret = (struct rk_bytes){.data = from, .size = (uint32_t)(lexer->at - from)};
    return true;
}
