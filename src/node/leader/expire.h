/* expire.h -- expiry of sessions, keys and other state that has a deadline in cluster time.
 *
 * State expires only through a log entry, which only the leader proposes. At most one such entry is in
 * flight, and it is never forwarded to another node.
 *
 * Time without a leader does not age a session. Every node notes when it last had a leader, and a new leader postpones the
 * sessions by the time since then (SM_COMMAND_SESSION_PAUSE) before it expires anything. A term is settled once that is done.
 * Time in a term that was never settled counts as time without a leader. A leader that has been out of contact for an election
 * timeout settles its term again.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_EXPIRE_H
#define RK_NODE_LEADER_EXPIRE_H

#include "node/propose/proposals.h"
#include "statemachine/cluster_time.h"

enum {
    EXPIRY_RETRY_MS = 50,    /* the interval between entries, unless there is a backlog */
    EXPIRY_PAUSE_MAX = 1024, /* sessions that one entry postpones */
};

struct node_expiry {
    struct proposals *proposals; /* borrowed, like `time` */
    const struct cluster_time *time;
    struct raft_entry_id proposed; /* the latest entry */
    uint64_t retry_ms;             /* the earliest time for the next entry */

    raft_term applied_term; /* of the last applied entry */
    raft_term paused_term;  /* of the last applied entry that has completed a pause */
    raft_term settled_term; /* the last settled term whose leader this node has known */
    uint64_t led_ms;        /* the cluster time until which that leader is known to have worked */
    uint64_t contact_ms;    /* the last contact with it */
    uint64_t doubt_end_ms;  /* until then, a contact does not advance led_ms */
    struct session_pause pause; /* the last slice that this node has proposed */
    raft_term sliced_term;      /* its term, or 0 if another pause has become due */
};

/* Must be called for every applied entry. `command` is empty if the entry has none. */
void expiry_applied(struct node_expiry *expiry, raft_term term, struct rk_bytes command);

/* Proposes to expire as many of the overdue items as fit into one entry. */
void expiry_turn(struct node_expiry *expiry);
uint64_t expiry_deadline_ms(const struct node_expiry *expiry); /* UINT64_MAX: none */

#endif
