/* utf8.h -- decodes UTF-8 one character at a time. */
#ifndef RK_FILTER_UTF8_H
#define RK_FILTER_UTF8_H

#include "base/bytes.h"

/* Decodes the first character of a non-empty text and stores its size. An invalid byte yields
 * REGEXP_NO_RUNE and size 1. */
uint32_t utf8_rune(struct rk_bytes text, uint32_t *ret_size);
/* The same for the character at the end of the text. */
uint32_t utf8_last_rune(struct rk_bytes text, uint32_t *ret_size);

#endif
