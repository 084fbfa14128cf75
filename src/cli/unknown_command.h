/* unknown_command.h -- the error message for an unknown command, with suggestions.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_UNKNOWN_COMMAND_H
#define RK_CLI_UNKNOWN_COMMAND_H

#include <stdbool.h>
#include <stdio.h>

/* Prints one line and returns true, unless the NULL-terminated `words` start with a command, name a group of commands,
 * or are empty. */
bool unknown_command_report(FILE *file, const char *const *words);

#endif
