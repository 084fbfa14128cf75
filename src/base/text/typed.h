/* typed.h -- lenient parsers for values that people type in configuration files, variables and flags.
 *
 * They accept extra whitespace, upper case and common unit names. Input from programs uses the strict
 * parsers in parse.h. Thread: any; no state. */
#ifndef RK_BASE_TEXT_TYPED_H
#define RK_BASE_TEXT_TYPED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

/* Returns the size in bytes of the space, tab or no-break space (common in pasted text) at `text`, or 0. */
size_t rk_blank_size(const char *text);

/* Like rk_parse_duration(), but also accepts "10 s", "10S", "5 min", "1h 30m" and "2 days".
 * Errors: RK_INVALID, RK_TOO_LARGE; *ret_ns is then unchanged. */
RK_MUST_USE enum rk_status rk_typed_duration(const char *text, int64_t *ret_ns);

/* Parses a size such as "4096", "512KiB", "512 KiB", "512K" or "512kb". K, KB and KiB all mean 1024.
 * Errors: RK_INVALID, RK_TOO_LARGE; *ret_bytes is then unchanged. */
RK_MUST_USE enum rk_status rk_typed_size(const char *text, uint64_t *ret_bytes);

/* Formats a size for people, as in "1.5 MiB", and returns `ret`. */
enum { RK_SIZE_TEXT_SIZE = 32 };
const char *rk_size_text(uint64_t bytes, char ret[RK_SIZE_TEXT_SIZE]);

/* Whether `text` is a bare number other than 0, which needs a unit to be a duration. */
bool rk_typed_lacks_unit(const char *text);

/* Returns the edit distance, counting substitutions, insertions, deletions and transpositions. Each byte
 * after the first 64 counts as a difference. */
uint32_t rk_typed_distance(const char *a, const char *b);

#endif
