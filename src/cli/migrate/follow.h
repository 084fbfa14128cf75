/* follow.h -- `raftkv migrate consul --follow`: keeps the target's keys in step until a signal arrives.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_FOLLOW_H
#define RK_CLI_MIGRATE_FOLLOW_H

#include "cli/migrate/migration.h"

/* Continues after a successful full pass, and retries while either side fails. After a signal, it makes a final
 * full pass and prints its totals. Returns the exit status. */
enum cli_exit follow_run(struct migration *migration);

#endif
