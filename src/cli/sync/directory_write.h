/* directory_write.h -- writes keys as the files of a directory, for `raftkv kv export --dir`.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_DIRECTORY_WRITE_H
#define RK_CLI_SYNC_DIRECTORY_WRITE_H

#include "cli/kv/key_set.h"

/* Writes one file for each key of the sorted set into args->dir, which is created if necessary. Each file is
 * replaced atomically, and that of a secret key is private to its owner. No symbolic link below the directory is
 * followed, and no file is removed.
 * Returns CLI_INCOMPLETE if a key cannot be a file, and CLI_REFUSED if a file cannot be written. Both are
 * reported on cli->err, and the other keys are still written. */
enum cli_exit directory_write(const struct cli *cli, const struct args *args,
                              const struct key_folder *folder, const struct key_set *keys,
                              const struct secrets *secrets);

#endif
