/* replaced_states.h -- deferred freeing of state machines that a snapshot or a restore has replaced.
 * Each is freed when no reader holds one of its roots. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_REPLACED_STATES_H
#define RK_NODE_SNAPSHOT_REPLACED_STATES_H

#include "node/common/root.h"
#include "snapshots/thread.h"

enum { REPLACED_POLL_MS = 1000 }; /* between two checks for readers */

struct replaced_sm {
    struct sm *sm;
    uint64_t version; /* all roots of `sm` are older than this version */
    struct replaced_sm *next;
};

void replaced_add(struct replaced_sm **list, struct sm *sm, uint64_t version); /* takes over `sm` */

/* Passes a bounded number of unused state machines to `thread`, which frees them. */
void replaced_turn(struct replaced_sm **list, struct root_board *board, struct snap_thread *thread);

void replaced_free_all(struct replaced_sm **list); /* after all readers have stopped */

#endif
