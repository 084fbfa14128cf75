/* delay.h -- measures how long requests wait in this node's queues.
 *
 * A heartbeat that waits in any member's queue looks like a silent instance to the leader. Each follower therefore reports
 * its delay in its responses to Raft heartbeats, and the leader allows for the longest (leader/check_clock.h). A delay
 * fades by a millisecond per millisecond after it has ended, which gives the delayed requests time to arrive.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_DELAY_H
#define RK_NODE_DELAY_H

#include "raft/types.h"

struct node;

/* Starts zeroed. A time is 0 if nothing waits. */
struct node_delay {
    uint64_t mailbox_since_ms; /* of the oldest request that this iteration took from the mailbox */
    uint64_t log_since_ms;     /* since when requests have waited for the leader or its log */
    raft_index awaited_index;  /* on the leader, the last entry at that time */
    uint64_t faded_at_ms;
};

/* Updates the delays in the node's context, and RK_FIGURE_DELAY_MS. */
void node_delay_turn(struct node *node);

#endif
