/* utf8.h -- UTF-8 validation and encoding (RFC 3629). */
#ifndef RK_BASE_UTF8_H
#define RK_BASE_UTF8_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

/* The size, 1 to 4, of the character at the start of `data`; 0 when the `size` bytes there do not
 * start with a whole one (stray or missing continuation, overlong form, surrogate, past
 * U+10FFFF, or no byte at all). Thread: any. */
uint32_t rk_utf8_size(const uint8_t *data, uint32_t size);

/* Whether `bytes` is well-formed UTF-8 without NUL bytes. */
bool rk_utf8_is_text(struct rk_bytes bytes);

/* The size of the longest prefix of `data` that has at most `size_max` bytes and does not split a character. */
uint32_t rk_utf8_prefix_size(const uint8_t *data, uint32_t size, uint32_t size_max);

enum { RK_UTF8_SIZE_MAX = 4 };

/* Writes a code point of at most U+10FFFF, and returns its size: at most 3 below U+10000. Surrogates are not refused. */
uint32_t rk_utf8_encode(uint32_t code, uint8_t *ret);

#endif
