/* exclusions.h -- the files and keys that the --exclude patterns of `kv sync`, `kv diff` and `kv copy` select.
 *
 * As in .gitignore, a pattern that has a slash before its end is relative to the top, any other pattern matches at
 * every depth, and a pattern that matches a folder also matches everything in it. With --expand, a pattern that
 * matches app/NAME also matches app,PROFILE/NAME.
 *
 * Thread: the main one. Memory: rk_heap; exclusions_done() frees.
 */
#ifndef RK_CLI_SYNC_EXCLUSIONS_H
#define RK_CLI_SYNC_EXCLUSIONS_H

#include "cli/kv/key_set.h"

/* Set `args`, `directory` and `folder`, which are borrowed, and zero the rest. */
struct exclusions {
    const struct args *args;
    const char *directory; /* as the user typed it */
    const struct key_folder *folder;
    struct key_set documents; /* the keys of the excluded files that --expand would have read */
};

/* Returns false, with the cause on cli->err, if a pattern starts with `!`, which is not supported. */
bool exclusions_check(const struct exclusions *exclusions, const struct cli *cli);
void exclusions_done(struct exclusions *exclusions);

/* Whether to skip the entry `name`, which is a path below the directory. Sort `documents` after the last call. */
bool exclusions_skip_entry(struct exclusions *exclusions, const char *name, bool is_directory);

/* Whether a pattern matches the key, which must be in the folder. */
bool exclusions_match(const struct exclusions *exclusions, struct rk_bytes key);

/* Whether one pattern matches any of the keys, which must be in the folder. */
bool exclusions_pattern_is_used(const struct exclusions *exclusions, const char *pattern,
                                const struct key_set *keys);

/* Whether the key must not be deleted: a pattern matches it, or matches an existing file that would expand to it. */
bool exclusions_protect(const struct exclusions *exclusions, struct rk_bytes key);

/* Whether a pattern names a settings file that would expand to the key if it existed. */
bool exclusions_name_file_of(const struct exclusions *exclusions, struct rk_bytes key);

#endif
