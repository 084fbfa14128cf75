/* typed.h -- what people type: values in a configuration file, a variable or a flag.
 *
 * Forgiving where only one thing can be meant: blanks, capitals, the usual names of units. What
 * programs send is read by parse.h, which is not. Thread: any. No memory is kept.
 */
#ifndef RK_BASE_TEXT_TYPED_H
#define RK_BASE_TEXT_TYPED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

/* How many bytes the blank at `text` takes: a space, a tab, or the no-break space that comes with
 * what is copied from a page; 0: there is none. */
size_t rk_blank_size(const char *text);

/* All that rk_parse_duration() reads, and "10 s", "10S", "5 min", "1h 30m", "2 days". Nanoseconds.
 * Errors: RK_INVALID, RK_TOO_LARGE; *ret_ns is then untouched. */
RK_MUST_USE enum rk_status rk_typed_duration(const char *text, int64_t *ret_ns);

/* Bytes: "4096", "512KiB", "512 KiB", "512K", "512kb"; K, KB and KiB are 1024 all three.
 * Errors: RK_INVALID, RK_TOO_LARGE; *ret_bytes is then untouched. */
RK_MUST_USE enum rk_status rk_typed_size(const char *text, uint64_t *ret_bytes);

/* Formats a size for people, as in "1.5 MiB", and returns `ret`. */
enum { RK_SIZE_TEXT_SIZE = 32 };
const char *rk_size_text(uint64_t bytes, char ret[RK_SIZE_TEXT_SIZE]);

/* A number and nothing else, where a duration needs its unit: 0 does not. */
bool rk_typed_lacks_unit(const char *text);

/* The least number of letters to change, add, leave out or swap to make `b` of `a`. Of longer texts
 * than 64 bytes the rest counts as different. */
uint32_t rk_typed_distance(const char *a, const char *b);

#endif
