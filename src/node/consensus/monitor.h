/* monitor.h -- detects that the leader's process has exited, and reports it to the Raft core.
 *
 * A follower keeps one request to /raft/monitor open at its leader. When the leader's process exits, its kernel
 * closes that connection. The follower then sends the request again, and a refused connection becomes a
 * RAFT_EVENT_LEADER_LOST. A frozen or disconnected leader causes neither, so it takes an election timeout.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_MONITOR_H
#define RK_NODE_CONSENSUS_MONITOR_H

#include "node/consensus/consensus.h"

enum {
    MONITOR_HOLD_MS = 5000, /* the leader responds after this time */
    /* The core is told of at most this many consecutive failures, in case a firewall keeps refusing
     * connections to a live leader. */
    MONITOR_HINTS_MAX = 10,
};

struct monitor_hold {
    struct http_exchange *exchange;
    raft_node_id from;
    uint64_t until_ms;
};

/* Starts zeroed, except for `consensus`. */
struct leader_monitor {
    struct consensus *consensus; /* borrowed */

    /* On a follower. */
    raft_term term; /* the fields below describe the leader of this term */
    bool is_in_flight;
    uint32_t failures; /* consecutive */
    uint64_t retry_ms;

    /* On the leader. */
    struct monitor_hold holds[RAFT_MEMBERS_MAX];
    uint32_t holds_count;
};

/* Handles a request to /raft/monitor. */
void monitor_request(struct leader_monitor *monitor, struct http_exchange *exchange);
/* Handles the response to an OUTGOING_MONITOR, or its failure. */
void monitor_response(struct leader_monitor *monitor, const struct outgoing *outgoing,
                      const struct link_result *result);

/* Sends the follower's next request, and responds to those that have been held long enough. */
void monitor_turn(struct leader_monitor *monitor);
uint64_t monitor_deadline_ms(const struct leader_monitor *monitor); /* UINT64_MAX: none */

/* Responds to all held requests. */
void monitor_stop(struct leader_monitor *monitor);

#endif
