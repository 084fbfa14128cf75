/* target_file.h -- replaces one file that a program reads, and keeps its owner, group and mode.
 *
 * A function that returns false has set errno. Thread: the main one. Memory: target_file_close() frees. */
#ifndef RK_CLI_APP_RUN_TARGET_FILE_H
#define RK_CLI_APP_RUN_TARGET_FILE_H

#include "base/buf.h"
#include "cli/staged_file.h"

struct target_file {
    const char *path;          /* borrowed */
    char absolute[PATH_MAX];   /* with the directory's symbolic links resolved, if permitted */
    struct rk_buf text;        /* the new contents, set by the caller */
    struct staged_file staged; /* has no path if the file must be written in place */
    int lock;                  /* a descriptor, or -1 */
};

/* Computes the absolute form of a path whose directory exists. */
RK_MUST_USE bool target_file_resolve(const char *path, char ret[PATH_MAX]);

/* Call target_file_close() also after a failure. */
RK_MUST_USE bool target_file_open(struct target_file *file, const char *path);
void target_file_close(struct target_file *file);

/* Marks the file as used until it is closed. Returns whether no other process has marked it. */
bool target_file_claim(struct target_file *file);

/* Whether the path is missing or a regular file. The functions below require that. */
bool target_file_is_replaceable(const struct target_file *file);
/* Whether the file contains file->text. */
bool target_file_is_current(const struct target_file *file);
/* Prepares the replacement without changing the file. staged_file_discard() undoes it. */
RK_MUST_USE bool target_file_prepare(struct target_file *file);
/* Replaces a prepared file, atomically if possible. */
RK_MUST_USE bool target_file_replace(struct target_file *file);

#endif
