/* snapshot_source.h -- loads a Consul snapshot file as the source of a migration.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_SNAPSHOT_SOURCE_H
#define RK_CLI_MIGRATE_SNAPSHOT_SOURCE_H

#include "cli/migrate/inventory.h"
#include "cli/migrate/key_spool.h"

/* Reads the entire file, including the checksums at its end. Returns false, with an error in the report, if the
 * file is not an intact snapshot. The caller must then not use `keys` or `inventory`. */
bool snapshot_source_load(const char *path, struct report *report, struct key_spool *keys,
                          struct inventory *inventory);

#endif
