/* durable_file.h -- writes the small files that hold keys and certificates, and syncs them.
 *
 * The functions return 0 or an errno value. Thread: the main one.
 */
#ifndef RK_CLI_DURABLE_FILE_H
#define RK_CLI_DURABLE_FILE_H

#include <sys/types.h>

#include "base/bytes.h"

/* Fails with EEXIST instead of overwriting. */
int durable_file_create(const char *path, unsigned mode, struct rk_bytes contents);

/* Atomically creates or replaces the file. It has its owner and mode before it has contents. An ID of -1 means the
 * caller's. */
int durable_file_write(const char *path, unsigned mode, uid_t owner, gid_t group,
                       struct rk_bytes contents);

/* Atomically replaces an existing file, or the file that it links to, and keeps its mode and owner. */
int durable_file_replace(const char *path, struct rk_bytes contents);

#endif
