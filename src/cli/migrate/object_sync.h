/* object_sync.h -- writes the selected objects to the target and verifies them. It never deletes an object.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_OBJECT_SYNC_H
#define RK_CLI_MIGRATE_OBJECT_SYNC_H

#include "cli/migrate/endpoint.h"
#include "cli/migrate/inventory.h"

struct object_sync {
    struct endpoint *target;
    const struct inventory *source; /* everything that was read */
    /* The result of selection_make(). The objects that cannot be copied are removed from it. */
    struct inventory *wanted;
    /* `wanted` of an earlier pass. A target object that still equals its baseline may be replaced. */
    const struct inventory *baseline;
    bool want_overwrite;
    bool needs_anonymous_token; /* stop after the ACL objects unless that token was copied */
};

/* A dry run only reports. Returns false with an error in the report. */
bool object_sync_run(const struct object_sync *sync);

#endif
