/* peers.h -- the other nodes: what this one knows of each, and what is on its way to them. A part of
 * internal.h, for this folder alone. Thread: the node thread. */
#ifndef RK_NODE_PEER_PEERS_H
#define RK_NODE_PEER_PEERS_H

#include "base/limits.h"
#include "network/link.h"
#include "network/peer.h"
#include "node/peer/appends.h"
#include "node/peer/catch_up.h"
#include "node/peer/digests.h"
#include "node/peer/heartbeats.h"
#include "node/peer/messages.h"
#include "node/peer/outgoing.h"
#include "node/peer/standby.h"
#include "node/snapshot/snapshots.h"
#include "raft/raft.h"

struct node;

struct peer {
    raft_node_id id;
    uint64_t incarnation; /* 0: not seen yet */
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char address[RK_ADDRESS_SIZE_MAX + 1];
    struct peer_health health;
    struct heartbeats heartbeats;
    struct appends appends;
    struct standby standby;
    uint32_t refusals_reported; /* a bit for each reason that the log has since it last answered */
    bool is_foreign;            /* in this round of asking it said that it is of another cluster */
    uint32_t feature_level;     /* that it reads, as it last said; 0: not heard yet */
    uint64_t max_state_size;    /* as it or a leader reported; 0: unknown */
    struct check_mark check;    /* what it last said */
    raft_index differs;         /* where it says that its state differs; 0: it does not */
    raft_index found_to_differ; /* where this leader found so, and it has not heard yet */
    bool is_repair_wanted;      /* by an operator */
    bool is_age_reported;       /* the log has said that it is too old to be taken */
    struct node_sending sending;
    uint32_t snapshots_refused; /* one after the other: it could not take them */
    uint64_t snapshot_retry_ms; /* none is sent before */
    raft_index waited_match;    /* large writes wait for it since then, and it has come so far */
    uint64_t waited_since_ms;
    uint64_t heard_incarnation; /* while forming: what it says of itself; 0: nothing yet */
    char heard_client_address[RK_ADDRESS_SIZE_MAX + 1];

    struct catch_up catch_up; /* on the leader */
    bool was_alive;
    uint64_t stable_since_ms; /* Unix time of its last change, to show */
};

struct node_peers {
    struct peer items[RAFT_MEMBERS_MAX + 1]; /* the members, and a leader that is none here */
    uint32_t count;
    raft_node_id told_by;       /* the peer that last said of itself that it leads; 0: none */
    struct outgoing *outgoings; /* all that are under way */
};

struct peer *node_peer(struct node *node, raft_node_id id); /* NULL: unknown */

/* What comes back from a peer, to who asked. */
void node_link_result(void *context, const struct link_result *result);
void node_peers_close(struct node *node); /* frees all that are under way */

#endif
