/* wrap.h -- word wrapping for the --help output of both programs.
 *
 * scripts/cli_docs.py parses this layout to generate the reference pages.
 * Thread: any.
 */
#ifndef RK_BASE_TEXT_WRAP_H
#define RK_BASE_TEXT_WRAP_H

#include <stdio.h>

enum { RK_WRAP_COLUMNS = 80, RK_WRAP_INDENT = 6 };

/* Prints `text` in lines of at most RK_WRAP_COLUMNS bytes, each starting with `indent` spaces.
 * Lines break only at spaces, so a word that is too long gets an overlong line of its own. */
void rk_wrap_print(FILE *file, int indent, const char *text);

/* Prints one entry of a list: `term` on its own line, then `text` at RK_WRAP_INDENT. */
void rk_wrap_entry(FILE *file, const char *term, const char *text);

#endif
