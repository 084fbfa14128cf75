/* regexp_scan.h -- a pattern, read from left to right. For the files regexp_*.c alone. */
#ifndef RK_FILTER_REGEXP_SCAN_H
#define RK_FILTER_REGEXP_SCAN_H

#include "filter/regexp_code.h"

struct regexp_parser {
    struct regexp_tree *tree;
    struct rk_bytes rest;
    const char *fault; /* the first one; NULL: none */
    uint32_t depth;    /* of groups */
    bool is_folded;    /* (?i) */
    bool has_lines;    /* `.` takes no line feed; not under (?s) */
    bool is_ecma;
    bool is_reversed; /* inside a lookahead, whose pieces are linked from right to left */
};

/* False. Nothing is left to be read then. */
bool pattern_fail(struct regexp_parser *parser, const char *fault);
int pattern_peek(const struct regexp_parser *parser); /* the next byte; -1: there is none */
void pattern_skip(struct regexp_parser *parser, uint32_t size);
bool pattern_take(struct regexp_parser *parser, const char *text); /* whether it stood there */
uint32_t pattern_rune(struct regexp_parser *parser);
/* Behind a backslash: one character, by its letter or as it stands. */
uint32_t pattern_escaped(struct regexp_parser *parser);

#endif
