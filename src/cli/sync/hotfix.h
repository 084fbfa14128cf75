/* hotfix.h -- finds the hotfixes of a folder: keys whose last write was made outside a sync, after the folder's first sync.
 *
 * A sync writes only with transactions, and declares them with a header. The key history marks the transactions that lack
 * it. Those, and all other kinds of write, are outside a sync.
 *
 * Thread: the main one. Memory: hotfixes_done() frees.
 */
#ifndef RK_CLI_SYNC_HOTFIX_H
#define RK_CLI_SYNC_HOTFIX_H

#include "cli/sync/wait.h"

/* A zeroed struct has no hotfixes. */
struct hotfixes {
    json_t *endangered; /* the list Hotfixes of --json: those that the plan would overwrite */
    /* The hotfixes whose files now have the same content. The sync must become their last writer, or the next change of
     * such a file would look like a stale checkout. */
    struct plan adoptions;
    bool
        is_first_sync; /* the only adoption is no hotfix, and records a sync that changes nothing */
};

/* Returns false, with the cause on cli->err, if the sync must stop because the history cannot be read. Otherwise describes
 * each endangered hotfix there. */
RK_MUST_USE bool hotfixes_find(struct hotfixes *hotfixes, const struct cli *cli,
                               const struct args *args, const struct synced *synced,
                               const struct secrets *secrets);
void hotfixes_done(struct hotfixes *hotfixes);

#endif
