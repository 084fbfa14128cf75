/* apply.h -- writes the plan of a sync with check-and-set transactions.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_APPLY_H
#define RK_CLI_SYNC_APPLY_H

#include "cli/sync/plan.h"

/* Returns false, with the cause on cli->err, if the plan changes a locked key, or if no cluster accepts it as
 * one transaction and --batches was not given. */
bool apply_is_possible(const struct cli *cli, const struct args *args, const struct plan *plan);

/* Applies the changes in one transaction, or with --batches or in an adoption in as many as are needed. A transaction fails if
 * one of its keys was written after the live keys were read. Returns the number of changes that are known to
 * be applied. If that is less than plan->count, the cause is on cli->err. */
uint32_t apply_plan(const struct cli *cli, const struct args *args, const struct plan *plan);

#endif
