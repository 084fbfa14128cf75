/* scheduled_backups.h -- the thread that keeps a recent backup in backup-dir, and stores the state that a restore replaces.
 *
 * The schedule follows from the files, so it survives restarts. The results go into struct rk_upkeep.
 *
 * Thread: the main one. */
#ifndef RK_SERVER_SCHEDULED_BACKUPS_H
#define RK_SERVER_SCHEDULED_BACKUPS_H

#include "node/common/restore_undo.h"
#include "node/common/root.h"
#include "node/node.h"
#include "options/options.h"

struct scheduled_backups;

/* All arguments are borrowed, and nothing else may use `slot` of the board. */
struct scheduled_backups *scheduled_backups_start(const struct options *options, struct node *node,
                                                  struct root_board *board, uint32_t slot,
                                                  struct restore_undo *undo);
/* Abandons a backup in progress, and frees `backups`. NULL is allowed. */
void scheduled_backups_stop(struct scheduled_backups *backups);

#endif
