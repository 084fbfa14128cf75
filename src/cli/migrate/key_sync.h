/* key_sync.h -- makes the target's keys match the source's, by a three-way merge of sorted spools.
 *
 * The baseline is the source listing that the previous pass applied. A target key that still equals its
 * baseline has no changes of its own, so a pass may replace or delete it. Any other difference is a conflict.
 * The first pass has an empty baseline and therefore deletes nothing. Every write is a check-and-set.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_KEY_SYNC_H
#define RK_CLI_MIGRATE_KEY_SYNC_H

#include "cli/migrate/endpoint.h"
#include "cli/migrate/key_spool.h"

struct key_sync {
    struct endpoint *target;
    struct key_spool *source;
    struct key_spool *baseline;
    bool want_overwrite;    /* resolve conflicts in favor of the source, except by deleting */
    bool want_changes_only; /* do not report a key that has not changed since the baseline */
};

/* Writes the differences, reads the target again to verify them, and reports the remaining ones. A dry run only
 * reports. Returns false with an error in the report. The caller may then repeat the same pass. */
bool key_sync_run(const struct key_sync *sync);

#endif
