/* directory_read.h -- reads the files of a directory as keys, for `raftkv kv sync`.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_DIRECTORY_READ_H
#define RK_CLI_SYNC_DIRECTORY_READ_H

#include "cli/sync/exclusions.h"

/* Fills the empty set with a key for each file below `path`, or with --expand for each leaf, and sorts it.
 * Adds the key that each expanded file would have as a whole to `expanded`.
 * Dot-files and whatever is excluded are skipped. Symbolic links are followed only within the directory. A trace of
 * a failed checkout is an error with --delete, and otherwise a warning.
 * Returns false, with every cause on cli->err, unless the set is complete and has no duplicates. */
bool directory_read(const struct cli *cli, const struct args *args, const char *path,
                    struct exclusions *exclusions, struct key_set *keys, struct key_set *expanded);

#endif
