/* plan.h -- plans the changes that make the live keys equal to those of a directory.
 *
 * Thread: the main one. Memory: rk_heap; plan_done() frees. A plan borrows from both key sets.
 */
#ifndef RK_CLI_SYNC_PLAN_H
#define RK_CLI_SYNC_PLAN_H

#include "cli/kv/plan.h"
#include "cli/sync/directory_read.h"

/* Only the sync of a secret folder deletes secret keys. */
bool plan_keeps_secrets(const struct secrets *secrets, const struct key_folder *folder);

/* Compares the files with a sorted set. A key without a file is deleted with --delete, or if it is in a list of a file. Reports on
 * cli->err each such key that is still kept. */
void plan_make(struct plan *plan, const struct cli *cli, const struct exclusions *exclusions,
               const struct directory *files, const struct key_set *live,
               const struct secrets *secrets);

/* Returns false, with the cause on cli->err, if the plan deletes the keys of an expanded file that has no settings. */
bool plan_check_documents(const struct plan *plan, const struct cli *cli,
                          const struct key_set *wanted);

/* Moves the changes that have is_kept to plan->kept. */
void plan_set_aside_kept(struct plan *plan);

#endif
