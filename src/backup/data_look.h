/* data_look.h -- dumps a stopped node's log, hard state, high-water mark and snapshots as JSON.
 *
 * The data directory is not modified: the database and its WAL are copied to a temporary directory before
 * they are opened. The directory's LOCK file prevents a dump and a node from running at the same time.
 *
 * Thread: the main one. */
#ifndef RK_BACKUP_DATA_LOOK_H
#define RK_BACKUP_DATA_LOOK_H

#include <stddef.h>
#include <stdio.h>

#include "base/status.h"

/* Writes one JSON object to `out`, reporting corruption in the affected section. Errors: RK_BUSY (a node
 * is using the directory), RK_INVALID (not a data directory), RK_CORRUPT (cannot be opened), RK_IO,
 * RK_FULL (no space for the copy). On error, `message` gives the reason and nothing is written. */
RK_MUST_USE enum rk_status data_look(const char *data_dir, FILE *out, char *message,
                                     size_t message_size);

#endif
