/* selection.h -- decides which objects of the source are migrated, and reports the others with the reason.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_SELECTION_H
#define RK_CLI_MIGRATE_SELECTION_H

#include "cli/migrate/inventory.h"

/* Adds the canonical form (object_form.h) of each selected object to `ret`. The rules of a legacy token become a
 * policy whose ID is the token's accessor. `datacenter` is the target's. */
void selection_make(struct report *report, const struct inventory *source, const char *datacenter,
                    struct inventory *ret);

/* Removes the links to objects that `source` lacks. A snapshot keeps the links to deleted objects. They grant nothing,
 * and the target would reject them. */
void selection_prune_links(const struct inventory *source, json_t *object);

#endif
