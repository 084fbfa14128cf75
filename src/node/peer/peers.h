/* peers.h -- the table of peers: the members in the latest configuration or, before there is one, the nodes
 * of initial-cluster or the address to join. Thread: the node thread. */
#ifndef RK_NODE_PEER_PEERS_H
#define RK_NODE_PEER_PEERS_H

#include "api/node_port.h"
#include "base/limits.h"
#include "network/link.h"
#include "network/peer.h"
#include "network/wire.h"
#include "node/common/context.h"
#include "node/peer/appends.h"
#include "node/peer/digests.h"
#include "node/peer/member_clocks.h"
#include "node/peer/occupant.h"
#include "node/peer/standby.h"
#include "raft/raft.h"
#include "snapshots/work.h"

/* A snapshot transfer to a peer: the core's offer and the progress of the file. */
struct node_sending {
    bool is_active;
    raft_term term;
    uint64_t sequence;
    struct snap_ref ref;
    bool is_asked;        /* the peer has reported its offset */
    uint64_t offset;      /* bytes that the peer has */
    bool is_busy;         /* a chunk is being read or is in flight */
    uint64_t due_ms;      /* earliest time of the next chunk */
    uint64_t reported_ms; /* when the core was last told that the transfer continues */
    bool is_failed_due;   /* the core must be told of the failure in this iteration */
};

/* Flow control of heartbeats (messages.h). */
struct heartbeats {
    uint32_t in_flight;
    bool is_waiting;
    struct raft_message newest; /* it supersedes earlier ones that are still waiting */
    bool is_notice_in_flight;
};

/* Catch-up rounds of a member (member_health.h). */
struct catch_up {
    raft_term term;
    raft_index target; /* the leader's last index when this round began */
    uint64_t began_ms;
    bool is_done;    /* the previous round was shorter than view.sync_timeout_ms */
    uint32_t rounds; /* consecutive rounds that took longer than that */
};

/* How well this leader serves a member (consensus/give_way.h). */
struct peer_service {
    uint8_t stall; /* the enum wire_stall in its last heartbeat response */
    uint64_t position;
    uint64_t moved_ms; /* when replication last advanced, or had no reason to */
    bool is_served;
    bool could_elect; /* it could help to elect another leader, and commit its entries */
};

struct peer {
    raft_node_id id;
    uint64_t incarnation; /* 0: not recorded yet */
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char address[RK_ADDRESS_SIZE_MAX + 1];
    struct peer_health health;
    struct heartbeats heartbeats;
    struct appends appends;
    raft_index commit_sent;  /* the highest commit index that it has been sent */
    uint64_t commit_sent_ms; /* when that last increased */
    struct standby standby;
    struct occupant occupant;
    struct peer_service service;
    /* A hash bit for each reason logged since the last valid response. */
    uint32_t refusals_reported;
    bool is_foreign;                 /* it reported another cluster ID in this handshake round */
    uint32_t feature_level;          /* the highest that it supports; 0: not reported yet */
    uint8_t encryption;              /* the enum encryption_state that it last reported */
    uint64_t findings;               /* the findings_summary() that it last reported; 0: none */
    char failure[NODE_FAILURE_SIZE]; /* why a request failed since its last valid response, or "" */
    uint64_t max_state_size;         /* as reported by the peer or by a leader; 0: unknown */
    struct check_mark check;         /* the digest that it last reported */
    raft_index differs;              /* index at which it reports having diverged; 0: none */
    /* Index at which this leader found it diverged, until it confirms. */
    raft_index found_to_differ;
    bool is_repair_wanted; /* an operator has requested a repair */
    struct node_sending sending;
    uint32_t snapshots_refused; /* consecutive snapshots that it could not install */
    uint64_t snapshot_retry_ms; /* earliest time of the next snapshot */
    raft_index waited_match; /* its match index, unchanged since the time below (large_writes.h) */
    uint64_t waited_since_ms;
    uint64_t reported_incarnation; /* reported by the peer during bootstrap; 0: none */
    char reported_client_address[RK_ADDRESS_SIZE_MAX + 1];

    struct member_clock clock;  /* on the leader */
    struct catch_up catch_up;   /* on the leader */
    uint64_t delay_faded_at_ms; /* on the leader: the time of its last report, plus its delay */
    uint8_t disk;               /* the enum wire_disk in its last heartbeat response */
    uint64_t disk_reported_ms;  /* the time of that response */
    bool was_alive;
    uint64_t stable_since_ms; /* Unix time at which was_alive last changed, for display */
};

struct node_peers {
    /* The members, plus a leader outside the configuration. */
    struct peer items[RAFT_MEMBERS_MAX + 1];
    uint32_t count;
    raft_node_id claimed_leader;         /* the peer that last claimed to be the leader; 0: none */
    struct clock_reading majority_clock; /* the time on which a majority of the voters agree */
    uint64_t own_findings; /* this node's findings_summary(), for its heartbeat responses */
    uint8_t own_stall;     /* likewise, its enum wire_stall */
};

/* Placeholder IDs for the address to join and for a leader's address that another node reported. */
enum { NODE_CONTACT_GIVEN = 1, NODE_CONTACT_LEADER = 2 };

/* Returns NULL for an unknown ID. The result is valid until the next peers_update(). */
struct peer *peers_find(const struct node_peers *peers, raft_node_id id);

/* Call this after each configuration change. A peer that remains keeps its state. */
void peers_update(struct node_peers *peers, struct node_context *context);

/* Makes `address` the NODE_CONTACT_LEADER, replacing the previous one, unless it is empty or already known. */
void peers_add_leader(struct node_peers *peers, const struct node_context *context,
                      const char *address);

/* Whether the sender of `identity` claims to be the leader. */
bool peers_is_leader(const struct wire_identity *identity);

/* Whether the leader address from `peer` should replace the known one. */
bool peers_should_update_leader(struct node_peers *peers, const struct peer *peer,
                                const struct wire_identity *identity);

/* Copies the leader's address to `ret`, which stays unchanged if the address is unknown. */
void peers_copy_leader_address(struct node_peers *peers, const struct node_context *context,
                               char ret[RK_ADDRESS_SIZE_MAX + 1]);

/* The first configuration of a new cluster: initial-cluster, with the incarnations that were heard. */
void peers_first_configuration(const struct node_peers *peers, const struct node_context *context,
                               struct cluster_id cluster, struct membership *ret);

/* Records whether the peer encrypts, if its message says so. */
static inline void peer_note_encryption(struct peer *peer, const struct wire_envelope *envelope)
{
    peer->encryption = envelope->encryption != 0 ? envelope->encryption : peer->encryption;
}

/* Records that a message to the peer lets it commit up to `index`. */
void peer_note_commit_sent(struct peer *peer, raft_index index, uint64_t now_ms);

#endif
