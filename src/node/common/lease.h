/* lease.h -- the leader's lease, published for the HTTP loops (dissertation 6.4.1).
 *
 * A reader first acquires a root and then calls lease_holds(). If that returns true, there was a moment
 * between the two calls at which this node was the leader and the root contained every committed entry,
 * even if the reader or the whole machine paused in between. The root then contains every acknowledged
 * write, because the node publishes the commit index before any message reports it.
 *
 * Thread: lease_publish() on the node thread, before the messages of the step are sent; lease_holds() on
 * any. */
#ifndef RK_NODE_COMMON_LEASE_H
#define RK_NODE_COMMON_LEASE_H

#include <stdatomic.h>
#include <stdbool.h>

#include "raft/types.h"

struct lease {
    _Atomic uint64_t end_ms; /* CLOCK_BOOTTIME; 0: none */
    _Atomic raft_index commit_index;
};

/* Publishes the Raft core's lease and commit index. */
void lease_publish(struct lease *lease, uint64_t end_ms, raft_index commit_index);

/* Whether a read from the state at `last_applied` is linearizable. */
bool lease_holds(const struct lease *lease, raft_index last_applied);

/* How long a heartbeat round prevents the election of another leader: the election timeout, less the
 * percentage by which the leader's clock may run slower than a voter's, less a millisecond for rounding. The
 * result is positive for a timeout of at least 20 ms and a drift of at most 50 %. */
uint32_t lease_length_ms(uint32_t election_timeout_ms, uint32_t drift_percent);

#endif
