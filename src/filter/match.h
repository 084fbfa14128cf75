/* match.h -- parses a single comparison. Private to parse.c. */
#ifndef RK_FILTER_MATCH_H
#define RK_FILTER_MATCH_H

#include "filter/lex.h"

/* Parses a comparison such as `Service.Tags contains v2`. */
bool match_parse(struct filter_lexer *lexer, struct filter_match *match);

#endif
