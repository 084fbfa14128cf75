/* strictness.h -- checks that the target's ACLs protect the copied data as well as the source's did.
 *
 * A default policy that cannot be read counts as the strictest one in the source, and as the weakest one in the target.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_STRICTNESS_H
#define RK_CLI_MIGRATE_STRICTNESS_H

#include "cli/migrate/migration.h"

/* Call it after reading the source and before the first write. Returns false, with an error in the report, unless
 * every member of the target is known to be as strict as the source. Sets migration->needs_anonymous_token. */
bool strictness_check(struct migration *migration);

#endif
