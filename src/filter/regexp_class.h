/* regexp_class.h -- builds character classes from ranges and names. Private to regexp_parse.c. */
#ifndef RK_FILTER_REGEXP_CLASS_H
#define RK_FILTER_REGEXP_CLASS_H

#include "filter/regexp_scan.h"

/* Returns an empty class, whose ranges will be the next ones added to the tree. */
struct regexp_class regexp_class_new(const struct regexp_parser *parser);
struct regexp_class regexp_class_of(const struct regexp_parser *parser, uint32_t rune);
/* Parses a bracket expression after the opening [. */
struct regexp_class regexp_class_take(struct regexp_parser *parser);
/* The characters that `.` matches. */
struct regexp_class regexp_class_dot(const struct regexp_parser *parser);
/* After a backslash: adds a set such as \d, \S or \p{L}. Returns false, and reads nothing, for any other escape. */
bool regexp_class_take_escape(struct regexp_parser *parser, struct regexp_class *class);

/* Whether the pattern, read as ECMA-262, has a ] outside a class or the class [], which matches nothing. Its author then
 * most likely meant a ] at the start of a class to be a literal, as in POSIX and RE2. */
bool regexp_class_has_posix_brackets(struct rk_bytes pattern);

#endif
