/* rfc3339.h -- parses RFC 3339 timestamps. Thread: any. */
#ifndef RK_BASE_TEXT_RFC3339_H
#define RK_BASE_TEXT_RFC3339_H

#include <stdbool.h>
#include <stdint.h>

/* Converts a time such as 2030-01-31T12:00:00.250+01:00 to milliseconds since 1970. The zone is required, and
 * fractions of a millisecond are dropped. Returns false, and leaves *ret_ms untouched, if the text is not a valid
 * time after 1970. */
bool rk_rfc3339_parse(const char *text, uint64_t *ret_ms);

#endif
