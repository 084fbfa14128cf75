/* help.h -- the output of `raftkv help`, from which scripts/cli_docs.py generates the reference.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HELP_H
#define RK_CLI_HELP_H

#include <stdbool.h>
#include <stdio.h>

#include "cli/args.h"

/* Prints help for the commands that match the first words of `args`: the flags of a single command, a
 * list of several, or the overview if there are no words. Returns false, and prints nothing, if no
 * command matches. */
bool help_print(FILE *file, const struct args *args);

#endif
