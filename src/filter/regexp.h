/* regexp.h -- regular expressions that match in time linear in the text.
 *
 * The supported subset of RE2's syntax: literals, `.`, classes such as [a-z_] and [^[:alpha:]], \d \w \s
 * \D \W \S, groups, `|`, `* + ? {n} {n,} {n,m}` and their lazy forms, `^ $ \A \z \b \B`, named groups
 * (?P<name>...), and the flags (?i) and (?s). Case folding covers only ASCII. Text is UTF-8; an invalid
 * byte counts as one character that only negated classes match.
 * Memory comes from rk_heap. Thread: any; a compiled expression is immutable. */
#ifndef RK_FILTER_REGEXP_H
#define RK_FILTER_REGEXP_H

#include <stdbool.h>

#include "base/bytes.h"

enum {
    REGEXP_PATTERN_SIZE_MAX = 1024,
    REGEXP_CODE_MAX = 4096,   /* instructions, after expanding repetitions */
    REGEXP_REPEAT_MAX = 1000, /* only in RE2 syntax */
    REGEXP_DEPTH_MAX = 32,    /* nested groups */
    REGEXP_LOOKAROUNDS_MAX = 32,
    REGEXP_CAPTURE_TEXT_SIZE_MAX = 255,
};

struct regexp;

/* Compiles a pattern. On an error, returns NULL and sets *reason to a static message. */
struct regexp *regexp_new(struct rk_bytes pattern, const char **reason);
/* Like regexp_new(), for the ECMA-262 patterns of JSON Schema. Adds lookahead, lookbehind, \uXXXX, \u{X}, \cX, \0,
 * \p{...}, \P{...}, [\b], [] and [^]. \s includes Unicode whitespace, and `.` excludes all line terminators. */
struct regexp *regexp_new_ecma(struct rk_bytes pattern, const char **reason);
void regexp_free(struct regexp *regexp); /* NULL is allowed */

/* Whether any part of the text matches. */
bool regexp_matches(const struct regexp *regexp, struct rk_bytes text);
/* Like regexp_matches(), but subtracts its work from *steps and gives up when that becomes negative. The result is
 * then meaningless. A step takes about 5 ns. */
bool regexp_matches_within(const struct regexp *regexp, struct rk_bytes text, int64_t *steps);
/* The work that compiling the expression took, in the same unit. */
uint32_t regexp_compile_steps(const struct regexp *regexp);
/* The memory that the expression uses, in bytes. */
size_t regexp_size(const struct regexp *regexp);

/* Like regexp_new(), for an expression that is also used with regexp_capture(). */
struct regexp *regexp_new_capturing(struct rk_bytes pattern, const char **reason);
/* Finds the leftmost match and prefers alternatives in the same order as Go and Perl. groups[0] is the whole match,
 * and groups[N] is the part that the Nth group matched. Groups that did not match are empty. The results point into
 * `text`, which has at most REGEXP_CAPTURE_TEXT_SIZE_MAX bytes. */
void regexp_capture(const struct regexp *regexp, struct rk_bytes text, struct rk_bytes *groups,
                    uint32_t groups_count);

#endif
