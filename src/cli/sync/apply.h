/* apply.h -- checks the plan of a sync or a copy, and writes it with check-and-set transactions.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_APPLY_H
#define RK_CLI_SYNC_APPLY_H

#include "cli/history/undo_log.h"
#include "cli/preview/preview.h"
#include "cli/sync/plan.h"

/* Checks the plan against locks, the size of a transaction, schemas and apps, and fills the preview. `scope` is the plan's
 * folder or its only key. `expanded` has the key that each expanded file would have without --expand. Returns false, with the
 * cause on cli->err, if nothing may be written. */
bool apply_check(const struct cli *cli, const struct args *args, const struct plan *plan,
                 const char *scope, const struct key_set *expanded, struct preview *preview);

/* Initializes `undo` for the plan, and warns if the history cannot hold the old values. */
void apply_prepare(struct undo_log *undo, const struct cli *cli, const struct args *args,
                   const struct plan *plan, const char *scope);

/* Applies the changes in one transaction, or with --batches or in an adoption in as many as are needed. A transaction fails if
 * one of its keys was written after the live keys were read. Returns how many changes are known to be applied. If that is less
 * than plan->count, the cause is on cli->err, or a signal is pending. The caller must then call undo_log_finish() in any case.
 * `preview` and `undo` are NULL for an adoption, which changes no value. */
uint32_t apply_plan(const struct cli *cli, const struct args *args, const struct plan *plan,
                    const struct preview *preview, struct undo_log *undo);

#endif
