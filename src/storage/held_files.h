/* held_files.h -- detects that open files have been deleted, replaced or moved.
 *
 * Writes to such a file still succeed, but a restart will not find them. The same happens if the directory
 * is moved or hidden by a mount. Each path is therefore compared with its original inode.
 *
 * Thread: any for held_files_lost(); one at a time for the others. */
#ifndef RK_STORAGE_HELD_FILES_H
#define RK_STORAGE_HELD_FILES_H

#include <stdbool.h>
#include <stdint.h>

struct held_files;

/* Records the inodes of `names` in `directory`, skipping missing files. The process must keep the files
 * open so that their inode numbers are not reused. */
struct held_files *held_files_new(const char *directory, const char *const *names, uint32_t count);

/* Whether the first `count` names still refer to the same files. Costs one system call each. After one
 * failure, it always returns false. */
bool held_files_are_there(struct held_files *held, uint32_t count);

/* Returns the path that failed the check, or NULL. Valid as long as `held`. */
const char *held_files_lost(const struct held_files *held);

void held_files_free(struct held_files *held); /* NULL is allowed */

#endif
