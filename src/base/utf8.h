/* utf8.h -- UTF-8 validation and encoding (RFC 3629). */
#ifndef RK_BASE_UTF8_H
#define RK_BASE_UTF8_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define RK_UTF8_MARK "\xef\xbb\xbf" /* the byte-order mark */
/* The error message for an input that fails rk_utf8_is_text(). */
#define RK_UTF8_REFUSAL "the input is not UTF-8 text; save it as UTF-8"

/* The size, 1 to 4, of the character at the start of `data`; 0 when the `size` bytes there do not
 * start with a whole one (stray or missing continuation, overlong form, surrogate, past
 * U+10FFFF, or no byte at all). Thread: any. */
uint32_t rk_utf8_size(const uint8_t *data, uint32_t size);
/* The same, and stores the code point. *ret_code is undefined if the result is 0. */
uint32_t rk_utf8_decode(struct rk_bytes text, uint32_t *ret_code);

/* Whether `bytes` is well-formed UTF-8 without NUL bytes. */
bool rk_utf8_is_text(struct rk_bytes bytes);
/* The size of the longest prefix that is such a text. */
uint32_t rk_utf8_text_size(struct rk_bytes bytes);

/* Returns `text` without its leading byte-order mark, if it has one. */
struct rk_bytes rk_utf8_skip_mark(struct rk_bytes text);

/* The size of the longest prefix of `data` that has at most `size_max` bytes and does not split a character. */
uint32_t rk_utf8_prefix_size(const uint8_t *data, uint32_t size, uint32_t size_max);

enum { RK_UTF8_SIZE_MAX = 4 };

/* Writes a code point of at most U+10FFFF, and returns its size: at most 3 below U+10000.
 * A surrogate becomes a byte that is not UTF-8. */
uint32_t rk_utf8_encode(uint32_t code, uint8_t *ret);

#endif
