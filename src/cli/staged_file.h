/* staged_file.h -- replaces a file atomically and durably, through a temporary file in the same directory.
 *
 * A function that returns false has set errno and removed the temporary file. Thread: any. */
#ifndef RK_CLI_STAGED_FILE_H
#define RK_CLI_STAGED_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>

#include "base/status.h"

struct staged_file {
    const char *target;  /* borrowed */
    char path[PATH_MAX]; /* of the temporary file; "" if there is none */
    FILE *file;          /* until staged_file_close() */
};

/* Creates the temporary file with mode 0600. It is hidden, and has the extension of `target`. */
RK_MUST_USE bool staged_file_open(struct staged_file *staged, const char *target);
/* Creates `target` itself in place of a temporary file. Fails with EEXIST instead of overwriting. */
RK_MUST_USE bool staged_file_create(struct staged_file *staged, const char *target, unsigned mode);
/* Also fails if a write to staged->file has failed. */
RK_MUST_USE bool staged_file_close(struct staged_file *staged);
/* Renames the closed file to its target. */
RK_MUST_USE bool staged_file_commit(struct staged_file *staged);
/* Closes and removes the temporary file, if there is one. Preserves errno. */
void staged_file_discard(struct staged_file *staged);

#endif
