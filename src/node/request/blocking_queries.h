/* blocking_queries.h -- blocking queries: reads that wait until their result changes. A waiting query
 * costs only memory on the node thread; its HTTP loop is woken when the response is due.
 *
 * A query obtains a read index before it starts to wait, like any other read. Every state that the node
 * applies afterwards existed between the request and the response, so the query stays linearizable and
 * survives a change of leader. It fails only if there is no leader for context_leader_wait_ms(), so that a
 * client that watches a lock learns of the outage.
 *
 * A read of an app first waits until the leader has merged the changes that the app had at the read index. Later
 * changes do not extend that wait. It fails with RK_LAGGING if the merge does not arrive in time.
 *
 * An index that is ahead of this node after a read index is from another history, such as that of a cluster that was
 * founded again by hand. Such a query waits for the next change instead. A stale query has no read index, and may be ahead
 * only because this node lags. It keeps its index until a probe, a read that this module makes, has decided that.
 * A recovery skips the indexes that it has lost, so those are behind this node. Both kinds wait at most FOREIGN_INDEX_WAIT_MS.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_BLOCKING_QUERIES_H
#define RK_NODE_REQUEST_BLOCKING_QUERIES_H

#include "base/deadlines.h"
#include "node/common/client_request.h"
#include "node/common/context.h"

enum { MERGE_WAIT_MS = 10000 }; /* in addition to the time for which a read waits for a leader */
enum { FOREIGN_INDEX_WAIT_MS = 10000 }; /* the longest wait with an index from another history */

/* Stale queries whose index was ahead of this node when they arrived. */
struct queries_ahead {
    struct client_request *first;
    raft_index arrival_index; /* the applied index when the earliest of them arrived */
};

struct blocking_queries {
    const struct node_context *context; /* borrowed */
    struct sm_watch_set *set;
    struct deadlines deadlines;  /* all queries, by timeout */
    struct deadlines authorized; /* those with an ACL token, by the acl_index of their last check */
    const struct omap_node *acl_rows; /* this and the next field come from the published root */
    raft_index acl_index;
    struct client_request *consistent; /* list of the queries that need a leader */
    uint64_t leaderless_since_ms;      /* UINT64_MAX: a leader is known */

    struct queries_ahead unprobed;
    struct queries_ahead probed; /* these arrived before `probe` was sent */
    struct client_request probe;
    enum { PROBE_IDLE, PROBE_SENT, PROBE_COMPLETED } probe_state;
    raft_index probe_index; /* the applied index when the probe completed */
};

void blocking_queries_open(struct blocking_queries *queries, const struct node_context *context);
void blocking_queries_close(struct blocking_queries *queries); /* no query may be waiting */

/* Takes a read for which the state is fresh enough. Completes it at once unless it must wait. */
void blocking_queries_add(struct blocking_queries *queries, struct client_request *request);
/* Cancels request->given_up, whose client has disconnected. Both requests complete, in any order. */
void blocking_queries_give_up(struct blocking_queries *queries, struct client_request *request);
/* Call this with each root that is published to readers. */
void blocking_queries_published(struct blocking_queries *queries, const struct sm_root *root);
/* Returns a read that the caller must pass to reads_ask(), or NULL. Call this in every iteration. */
struct client_request *blocking_queries_probe(struct blocking_queries *queries);

/* Completes a bounded number of the queries that are due. Returns true if more may be due. */
RK_MUST_USE bool blocking_queries_turn(struct blocking_queries *queries);
uint64_t blocking_queries_deadline_ms(const struct blocking_queries *queries);
/* Completes the queries with the current state, except those that wait for a merge and would fail. */
void blocking_queries_end_waits(struct blocking_queries *queries);
/* Completes all queries with the current state. */
void blocking_queries_stop(struct blocking_queries *queries);

#endif
