/* warning.h -- prints each warning of a command once, however many requests the command sends.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_WARNING_H
#define RK_CLI_WARNING_H

#include <stdio.h>

#include "base/bytes.h"

/* Starts a command: forgets earlier warnings and borrows `file`. Nothing is printed before the first call. */
void warning_begin(FILE *file);

/* Prints "raftkv: warning: TEXT" with control bytes replaced, unless the same text was printed before. After 50
 * different warnings, prints one note and omits the rest. */
void warning_print(struct rk_bytes text);

/* Treats `text` as printed already. */
void warning_suppress(const char *text);

/* Prints each warning in the value of an X-Raftkv-Warning header, which includes the line ending. */
void warning_print_header(struct rk_bytes value);

#endif
