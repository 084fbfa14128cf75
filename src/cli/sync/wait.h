/* wait.h -- waits until the settings of a sync are in effect, for `kv sync --wait`.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_WAIT_H
#define RK_CLI_SYNC_WAIT_H

#include "cli/sync/plan.h"

/* A sync whose plan has been applied. */
struct synced {
    const struct key_folder *folder;
    const struct key_set *wanted;
    const struct key_set *live; /* the keys before the sync */
    const struct plan *plan;
};

/* Returns as rollout_wait_for_users(). */
enum cli_exit sync_wait(const struct cli *cli, const struct args *args,
                        const struct synced *synced);

#endif
