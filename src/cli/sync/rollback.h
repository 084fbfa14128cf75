/* rollback.h -- finds the changes of a sync that would undo a `kv revert`.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_ROLLBACK_H
#define RK_CLI_SYNC_ROLLBACK_H

#include "cli/sync/plan.h"

/* Reads the history of the plan's keys, names on cli->err each change that undoes a revert, and moves it to plan->kept.
 * Returns false, with the cause on cli->err, if the sync must stop because the history cannot be read. */
RK_MUST_USE bool rollback_check(const struct cli *cli, const struct args *args,
                                const struct key_folder *folder, struct plan *plan);

#endif
