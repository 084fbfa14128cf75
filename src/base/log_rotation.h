/* log_rotation.h -- limits the size of a log file by renaming it to PATH.old. Thread: any. */
#ifndef RK_BASE_LOG_ROTATION_H
#define RK_BASE_LOG_ROTATION_H

#include <stdbool.h>
#include <stdint.h>

/* If `fd` is a regular file of at least `size_max` bytes, renames it and points `fd` to a new file with the same name and
 * mode. With `name`, a file with another name is left alone. Returns false and sets errno on failure; `fd` stays usable.
 *
 * Only a log that this function has created or seen empty is ever deleted, so call it before the first write too. Any
 * other PATH.old becomes PATH.kept-N. A `size_max` of 0 turns rotation off. */
bool rk_log_rotate(int fd, const char *name, uint64_t size_max);

/* Limits standard error to 16 MiB if it is a file called `name`, as `raftkv cluster --dir` arranges. */
void rk_log_rotate_stderr(const char *name);

#endif
