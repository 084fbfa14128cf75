/* help.h -- the output of `raftkv help`, from which scripts/cli_docs.py generates the reference.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HELP_H
#define RK_CLI_HELP_H

#include <stdbool.h>
#include <stdio.h>

/* Prints the help of the command that the NULL-terminated `words` start with, or lists the group that they name.
 * Without words, prints an overview of the groups, or every command if `wants_all` is set. */
void help_print(FILE *file, const char *const *words, bool wants_all);

#endif
