/* durable_file.h -- writes the small files that hold keys and certificates, and syncs them.
 *
 * The functions return 0 or an errno value. Thread: the main one.
 */
#ifndef RK_CLI_SECURITY_DURABLE_FILE_H
#define RK_CLI_SECURITY_DURABLE_FILE_H

#include "base/bytes.h"

/* Fails with EEXIST instead of overwriting. */
int durable_file_create(const char *path, unsigned mode, struct rk_bytes contents);

/* Atomically replaces an existing file, or the file that it links to, and keeps its mode and owner. */
int durable_file_replace(const char *path, struct rk_bytes contents);

#endif
