/* terminal.h -- keeps users' text from controlling the terminal.
 *
 * Keys, values and names can contain escape sequences and bidirectional overrides. While a command runs, each of its
 * output streams that is a terminal is replaced by a filter, which writes such characters as \xNN. A command therefore
 * cannot forget to escape them. Line breaks and tabs pass, so use output_append_safe() or output_escaped() for text
 * that must stay on one line. Pipes and files get no filter.
 *
 * A filter has no file descriptor. Use terminal_behind() instead of isatty(fileno()) on an output stream.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_TERMINAL_H
#define RK_CLI_TERMINAL_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/* Replaces each of the two streams that is a terminal by a filter. */
void terminal_filters_open(FILE **out, FILE **err);

/* Flushes and closes the filters, and puts the original streams back. */
void terminal_filters_close(FILE **out, FILE **err);

/* Whether the standard output of the running command is a terminal. */
bool terminal_is_output(void);

/* Returns the terminal that `file` writes to, or NULL if it writes to something else. The result is not filtered, and
 * is meant for the program's own escape sequences. Flush `file` before writing to the result. */
FILE *terminal_behind(FILE *file);

/* Writes one of the program's own escape sequences to `file`, past its filter. */
void terminal_control(FILE *file, const char *sequence);

/* Returns the size of the character at the start of `text` if a terminal merely displays it. Returns 0 for a control
 * character other than a tab, a bidirectional formatting character, a byte order mark, or invalid UTF-8. */
uint32_t terminal_printable_size(const uint8_t *text, uint32_t text_size);

#endif
