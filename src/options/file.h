/* file.h -- formats error messages for the option parsers.
 *
 * The file parser, options_apply_text(), is declared in options.h. Thread: main. */
#ifndef RK_OPTIONS_FILE_H
#define RK_OPTIONS_FILE_H

#include "options/options.h"

/* Formats "PLACE: KEY = VALUE: WHY". `key` or `value` may be NULL. Control characters in user input become
 * '?', and long input is truncated. */
void options_refuse(const char *place, const char *key, const char *value, const char *why,
                    char *message, size_t message_size);

#endif
