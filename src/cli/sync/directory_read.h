/* directory_read.h -- reads the files of a directory as keys, for `raftkv kv sync`.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_DIRECTORY_READ_H
#define RK_CLI_SYNC_DIRECTORY_READ_H

#include "cli/sync/exclusions.h"

/* Zero it before use, and free it with directory_done(). */
struct directory {
    struct key_set keys;     /* sorted: one for each file, or with --expand for each leaf */
    struct key_set expanded; /* the key that each expanded file would have as a whole */
    struct key_set lists;    /* sorted: the key of each list or scalar in an expanded file */
};

/* Reads the files below `path`. Dot-files and whatever is excluded are skipped. Symbolic links are followed only within the
 * directory. Returns false, with every cause on cli->err, if the keys are incomplete or have duplicates, or if the checkout
 * is broken. */
bool directory_read(const struct cli *cli, const struct args *args, const char *path,
                    struct exclusions *exclusions, struct directory *ret);
void directory_done(struct directory *directory);

#endif
