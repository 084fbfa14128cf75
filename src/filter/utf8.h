/* utf8.h -- the characters of a text, one after the other. */
#ifndef RK_FILTER_UTF8_H
#define RK_FILTER_UTF8_H

#include "base/bytes.h"

/* The character at the start of the text, which is not empty, and its size in bytes. REGEXP_NO_RUNE and 1: the
 * byte there begins none. */
uint32_t utf8_rune(struct rk_bytes text, uint32_t *ret_size);
/* The same for the character at the end of the text. */
uint32_t utf8_last_rune(struct rk_bytes text, uint32_t *ret_size);

#endif
