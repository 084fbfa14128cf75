/* root.h -- lock-free reads of the state machine by the HTTP loops.
 *
 * The node thread publishes an immutable root. A reader stores in its own slot the oldest version that it
 * may use, takes the current root, and clears the slot when it has finished. Data that a newer root has
 * replaced may be freed once no slot holds an older version. The store to the slot and the publication are
 * sequentially consistent, so a reader that root_oldest() misses takes its root after that call, and gets a
 * root that was not yet replaced.
 *
 * Thread: root_publish() and root_oldest() on the node thread; each slot belongs to one reader thread. */
#ifndef RK_NODE_COMMON_ROOT_H
#define RK_NODE_COMMON_ROOT_H

#include <stdint.h>

#include "statemachine/query.h"

struct root_board;

struct root_board *root_board_new(uint32_t slots_count);
void root_board_free(struct root_board *board); /* NULL is allowed */

/* Makes *root the current root. Its version must not be lower than the previous one. */
void root_publish(struct root_board *board, const struct sm_root *root);

/* The version of the oldest root that a reader may still be using, or the current version if there is no
 * reader. */
uint64_t root_oldest(struct root_board *board);

/* Returns the current root, which is valid until root_release(). A slot holds one root at a time. */
const struct sm_root *root_acquire(struct root_board *board, uint32_t slot);
void root_release(struct root_board *board, uint32_t slot);

/* The board has one more slot than requested, in which the node thread holds a root for the merge thread. */
uint32_t root_node_slot(const struct root_board *board);
/* For the node thread: returns the current root, which is valid until the next root_publish(). */
const struct sm_root *root_current(struct root_board *board);

#endif
