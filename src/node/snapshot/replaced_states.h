/* replaced_states.h -- states that another has taken the place of: each is freed once nobody reads a root of it.
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_REPLACED_STATES_H
#define RK_NODE_SNAPSHOT_REPLACED_STATES_H

#include <stdint.h>

#include "node/common/root.h"

struct node;
struct sm;

enum { REPLACED_LOOK_MS = 1000 }; /* between two looks whether one may go */

struct replaced_sm {
    struct sm *sm;
    uint64_t version; /* of the first root that is not its own */
    struct replaced_sm *next;
};

/* Takes `sm` over, whose roots are older than `version`. The newest of the list is first. */
void replaced_add(struct replaced_sm **list, struct sm *sm, uint64_t version);
/* Hands those to the worker, to be freed, that nobody reads any more: some of them. */
void replaced_turn(struct replaced_sm **list, struct root_board *board, struct node *node);
void replaced_free_all(struct replaced_sm **list); /* nobody reads any more */

#endif
