/* diff.h -- prints the difference between two values as a unified diff.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_DIFF_H
#define RK_CLI_DIFF_H

#include <stdio.h>

#include "base/bytes.h"

struct diff_side {
    struct rk_bytes label; /* such as the key, or "/dev/null" for a value that does not exist */
    struct rk_bytes value;
};

/* Prints the `---` and `+++` lines, followed by hunks with three lines of context. Equal values have no
 * hunks. If a value is not UTF-8 text, one line with the labels and sizes replaces the diff.
 *
 * patch(1) accepts the output, with two exceptions. Control characters are escaped as in
 * output_escaped(). If neither value ends with a newline, which is usual for short values, the diff
 * omits the "No newline at end of file" lines.
 *
 * The search for the shortest diff is bounded. Beyond the bound, one hunk replaces everything from the
 * first to the last changed line. */
void diff_print(FILE *out, struct diff_side before, struct diff_side after);

/* Prints the labels, but neither the values nor their sizes. There is no hunk that patch(1) could apply. */
void diff_print_masked(FILE *out, struct diff_side before, struct diff_side after);

/* Receives a line and its replacement, without their newlines. One of them may be NULL. */
typedef void diff_visitor(void *context, const struct rk_bytes *removed,
                          const struct rk_bytes *added);
/* Visits the changed lines in order. A final newline makes no difference. */
void diff_visit_changes(struct rk_bytes before, struct rk_bytes after, diff_visitor *visit,
                        void *context);

#endif
