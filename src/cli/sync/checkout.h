/* checkout.h -- recognizes the traces of an incomplete or failed git checkout.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_CHECKOUT_H
#define RK_CLI_SYNC_CHECKOUT_H

#include <stdbool.h>

#include "base/bytes.h"

/* Returns why these cannot be the intended contents of a file, or NULL. */
const char *checkout_contents_fault(struct rk_bytes contents);

/* Whether the directory is missing or has only dot-files. */
bool checkout_lacks_files(const char *directory);

/* Whether the directory is the top of a repository or of an initialized submodule. */
bool checkout_is_repository(const char *directory);

/* Calls `visit` with "DIRECTORY/PATH" for each submodule in DIRECTORY/.gitmodules.
 * Returns false if that file exists, and cannot be read or is invalid. */
bool checkout_visit_submodules(const char *directory,
                               void (*visit)(void *context, const char *path), void *context);

#endif
