/* regexp_scan.h -- the scanner for patterns. Private to regexp_*.c. */
#ifndef RK_FILTER_REGEXP_SCAN_H
#define RK_FILTER_REGEXP_SCAN_H

#include "filter/regexp_code.h"

struct regexp_parser {
    struct regexp_tree *tree;
    struct rk_bytes rest;
    const char *fault; /* the first error, or NULL */
    uint32_t depth;    /* open groups */
    bool is_folded;    /* (?i) */
    bool has_lines;    /* `.` does not match a line feed; cleared by (?s) */
    bool is_ecma;
    bool has_posix_brackets; /* a ] at the start of a class is a literal, and does not end it */
    bool is_reversed;        /* inside a lookahead, whose pieces are linked from right to left */
};

/* Records the error, discards the remaining input, and returns false. */
bool pattern_fail(struct regexp_parser *parser, const char *fault);
int pattern_peek(const struct regexp_parser *parser); /* the next byte, or -1 at the end */
void pattern_skip(struct regexp_parser *parser, uint32_t size);
bool pattern_take(struct regexp_parser *parser, const char *text); /* consumes `text` if next */
uint32_t pattern_rune(struct regexp_parser *parser);
/* Parses the single-character escape after a backslash, such as \n or an escaped literal. */
uint32_t pattern_escaped(struct regexp_parser *parser);

#endif
