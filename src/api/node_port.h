/* node_port.h -- a point-in-time view of the node's status for the API, as plain data.
 *
 * The node publishes a new view whenever it changes, and each HTTP loop copies the latest one. */
#ifndef RK_API_NODE_PORT_H
#define RK_API_NODE_PORT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/meter.h"
#include "base/net/tls_modes.h"
#include "raft/types.h"

enum { NODE_REASON_SIZE = 1024 }; /* room for two addresses */
enum { NODE_FAILURE_SIZE = 160 };

struct node_view_member {
    raft_node_id id;
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    char client_address[RK_ADDRESS_SIZE_MAX + 1]; /* "": not known */
    bool is_voter;
    bool is_learner;
    bool wants_vote;       /* a learner that becomes a voter once it has caught up */
    raft_node_id replaces; /* the member to remove when this one is promoted, or 0 */
    bool is_seen;          /* its incarnation is recorded in the configuration */
    bool has_progress;     /* the next fields are set: this node leads and has heard from it */
    raft_index match_index;
    raft_index commit_index;
    raft_index last_applied;
    uint32_t catch_up_rounds; /* consecutive catch-up rounds that took too long (4.2.1) */
    uint64_t snapshot_sent;   /* snapshot bytes that it has received */
    uint64_t snapshot_size;   /* total bytes; 0 if no snapshot is being sent */
    uint64_t contact_age_ms;  /* time since its last response */
    bool is_alive;            /* on the leader: it is this node, or responded recently */
    uint32_t feature_level;   /* the highest level that it supports; 0 if not yet reported */
    uint8_t encryption;       /* on the leader: its enum encryption_state */
    raft_index differs;       /* the index at which it diverged, or 0 */
    uint64_t stable_since_ms; /* Unix time at which is_alive last changed, as this node saw it */
    bool is_cut_off;          /* this node's latest requests to its peer address all failed */

    /* Set only on the leader. */
    bool is_recovering;              /* it is refilling its log, and does not vote */
    uint64_t round_trip_ms;          /* of its fastest recent heartbeat */
    int64_t clock_offset_ms;         /* how far its clock is ahead; 0: the clocks agree */
    uint64_t findings_summary;       /* see findings_summary(); 0: not reported */
    char failure[NODE_FAILURE_SIZE]; /* why the latest request to it failed, or "" */
    const char
        *failure_code; /* static text if that failure keeps it out until it is restarted; or NULL */
};

enum node_acls {
    NODE_ACLS_UNKNOWN,
    NODE_ACLS_OFF,
    NODE_ACLS_UNUSED, /* acl = auto, and the cluster has no tokens */
    NODE_ACLS_ALLOW,
    NODE_ACLS_DENY,
};

/* The measurements and settings that only the findings need. They are sampled twice a second. */
struct node_vitals {
    uint64_t sync_us; /* the median of the latest syncs_count syncs; 0: too few so far */
    uint64_t syncs_count;
    uint64_t disk_free;
    uint64_t disk_limit;        /* the soft limit; 0: the disk has not been checked */
    uint64_t data_size;         /* state_size without the key history */
    uint64_t delay_ms;          /* how long requests wait in the node's queues */
    uint64_t unreachable_count; /* on the leader: the instances for which it suspends removals */
    uint32_t election_timeout_ms;
    enum node_acls acls;
    bool is_client_port_local; /* it listens on a loopback address */
    bool is_peer_port_local;
    bool dns_lacks_token;
};

struct node_view {
    char node_name[RK_NODE_NAME_SIZE_MAX + 1];
    raft_node_id node_id; /* 0 until the node belongs to a cluster */
    char cluster_id[33];  /* "": none yet */
    /* Static text: follower, pre_candidate, candidate, leader or recovering (the log is truncated or
     * corrupt). Outside a cluster: forming, or waiting (rejected; see not_ready_reason). */
    const char *role;
    raft_term term;
    bool has_leader;
    raft_node_id leader;
    char leader_name[RK_NODE_NAME_SIZE_MAX + 1];
    char leader_peer_address[RK_ADDRESS_SIZE_MAX + 1];
    raft_index commit_index;
    raft_index last_applied;
    raft_index last_index;
    raft_index durable_index;
    uint64_t cluster_time_ms;
    uint64_t time_set_back_age_ms;  /* since a new leader set that back; UINT64_MAX: never */
    uint64_t leader_contact_age_ms; /* 0 on the leader; UINT64_MAX: no contact yet */
    /* Only writes more recent than this can be missing; UINT64_MAX: unknown. */
    uint64_t data_age_ms;
    bool is_ready;                           /* would serve a linearizable read now */
    char not_ready_reason[NODE_REASON_SIZE]; /* "" when ready */
    bool is_current; /* it is ready, or lacks only a valid certificate or the feature level */
    bool is_alive;   /* no event loop is stalled */
    char not_alive_reason[96];
    bool is_disk_nearly_full;
    uint64_t state_size;  /* as max-state-size counts it */
    uint64_t state_limit; /* the smallest max-state-size of all voters; 0: none */
    char state_limit_member[RK_NODE_NAME_SIZE_MAX + 1]; /* the voter that has it, or empty */
    int64_t clock_offset_ms; /* on the leader: how far clock_offset_member is ahead; 0: no skew */
    char clock_offset_member[RK_NODE_NAME_SIZE_MAX + 1];
    raft_index differs;         /* the index at which this node diverged, or 0 */
    uint32_t feature_level;     /* the cluster's level, as applied on this node */
    uint32_t feature_level_max; /* the highest level that this node supports */
    raft_index config_index;    /* log index of the current configuration */
    bool is_changing;           /* on the leader: the configuration is joint or uncommitted */
    uint32_t failure_tolerance; /* on the leader: how many more voters can fail safely */
    struct rk_meters *meters;   /* the node's metrics; valid until the process exits */
    struct node_vitals vitals;

    /* Set only in a full view: the active TLS modes, and the reloadable TLS state (borrowed; may be NULL). */
    struct rk_tls_modes tls;
    struct tls_state *tls_state;

    uint32_t members_count;
    struct node_view_member members[RAFT_MEMBERS_MAX];
};

#endif
