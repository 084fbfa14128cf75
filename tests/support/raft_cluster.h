/* raft_cluster.h -- a few Raft cores on a virtual clock, with a network and disks that the test controls.
 * Shared by unit tests, scenario transcripts and the simulator.
 *
 * Each node has two logs: the core's view and the disk's. A write reaches the disk's log when it is
 * persisted, and a crash loses the rest. A message is sent once the write that it depends on is durable,
 * and stays in flight until it is delivered or dropped.
 *
 * Drive the cluster manually (cluster_deliver, cluster_persist, ...), by the clock with the configured
 * latencies (cluster_elapse), or both. */
#ifndef RK_TESTS_SUPPORT_RAFT_CLUSTER_H
#define RK_TESTS_SUPPORT_RAFT_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/prng.h"
#include "raft/raft.h"

enum {
    CLUSTER_NODES_MAX = 9,
    CLUSTER_LOG_MAX = 4096,    /* entries in a node's log */
    CLUSTER_FLIGHT_MAX = 8192, /* messages in flight; past it they are dropped */
    CLUSTER_WRITES_MAX = 1024, /* writes that a node's disk has not done yet */
    CLUSTER_HELD_MAX = 4096,   /* messages that wait for a write */
    CLUSTER_READS_MAX = 4096,  /* confirmed reads remembered per node */
};

struct cluster_entry {
    struct raft_entry_id id;
    enum raft_entry_type type;
    uint64_t value; /* the payload; 0 for a no-op */
    struct raft_config config;
};

/* Compacted entries stay in `entries` to represent the snapshot's state, hidden from the core. */
struct cluster_log {
    uint32_t count;  /* entry i has index i + 1 */
    raft_index base; /* the core's log begins after it */
    struct raft_snapshot snapshot;
    struct cluster_entry entries[CLUSTER_LOG_MAX];
};

struct cluster_write {
    uint64_t number;
    bool has_hard_state;
    struct raft_hard_state hard_state;
    struct cluster_log *installed; /* owned; the log after a snapshot install, or NULL */
    raft_index truncate_from;
    uint32_t entries_count;
    struct cluster_entry *entries; /* owned */
    uint64_t due_ms;               /* completion time */
};

struct cluster_read {
    uint64_t number;
    raft_index index;
};

struct cluster_node {
    raft_node_id id;
    bool is_up;
    void *memory;
    struct raft *raft;         /* NULL while down */
    struct raft_outputs *out;  /* of the latest step */
    enum rk_status status;     /* of the latest step */
    struct raft_config config; /* initial configuration */

    struct cluster_log *log;  /* as the core sees it */
    struct cluster_log *disk; /* as it survives a crash */
    struct raft_hard_state disk_state;
    uint64_t persisted; /* writes up to here are on the disk */
    uint32_t writes_count;
    struct cluster_write writes[CLUSTER_WRITES_MAX];
    uint32_t held_count;
    struct raft_message held[CLUSTER_HELD_MAX];

    uint32_t slow_ms;         /* its disk takes this much longer for each write */
    uint64_t paused_until_ms; /* the node is paused until this time */

    raft_index applied;
    uint64_t deadline_ms;
    uint32_t reads_count; /* reads confirmed since the node started */
    struct cluster_read reads[CLUSTER_READS_MAX];
    struct raft_view seen; /* view after the latest step; its config pointer is not valid */
};

struct cluster_flight {
    struct raft_message message;
    struct raft_entry *entries; /* owned, what message.append_request.entries points to */
    struct cluster_entry *copies;
    struct raft_snapshot *snapshot; /* owned, what a snapshot request points to */
    uint64_t due_ms;
    uint64_t number; /* order of departure */
};

struct cluster;

/* Observer callbacks. Each may be NULL. */
struct cluster_hooks {
    void *context;
    /* Called after each step of a node, once its outputs are handled. */
    void (*stepped)(void *context, struct cluster *cluster, struct cluster_node *node);
    /* Called when `node` sends a message. */
    void (*left)(void *context, struct cluster *cluster, struct cluster_node *node,
                 const struct raft_message *message);
    /* Called before `node` deletes the entries from index `from` on. */
    void (*truncated)(void *context, struct cluster *cluster, struct cluster_node *node,
                      raft_index from);
};

struct cluster_options {
    uint32_t nodes_count;  /* voters 1 .. nodes_count */
    uint32_t spares_count; /* further nodes, outside the initial configuration */
    uint64_t seed;
    uint32_t election_timeout_ms;   /* 0: 1000 */
    uint32_t heartbeat_interval_ms; /* 0: 100 */
    uint32_t append_entries_max;    /* 0: 64 */
    uint32_t inflight_max;          /* 0: 16 */
    uint32_t append_patience_ms;    /* 0: half the election timeout */
    uint32_t lease_ms;              /* 0: no leases */
    bool no_pre_vote;
    bool no_check_quorum;
    bool is_network_manual; /* messages wait for cluster_deliver() */
    bool is_disk_manual;    /* writes wait for cluster_persist() */
    uint32_t latency_ms_min;
    uint32_t latency_ms_max; /* 0: delivered in the same millisecond */
    uint32_t persist_ms_min;
    uint32_t persist_ms_max;
    uint32_t drop_per_mille;
    uint32_t duplicate_per_mille;
    uint32_t straggler_per_mille; /* share of messages delayed by up to straggler_ms_max */
    uint32_t straggler_ms_max;
    struct cluster_hooks hooks;
};

struct cluster {
    struct cluster_options options;
    struct rk_prng prng;
    uint64_t now_ms;
    uint64_t asleep_ms; /* how far the lease clock is ahead of now_ms */
    uint32_t nodes_count;
    struct cluster_node nodes[CLUSTER_NODES_MAX];
    bool is_cut[CLUSTER_NODES_MAX + 1][CLUSTER_NODES_MAX + 1]; /* [from][to] */
    uint32_t flights_count;
    struct cluster_flight flights[CLUSTER_FLIGHT_MAX];
    uint64_t departures;
    FILE *trace; /* receives one line per event; may be NULL */
    bool is_heartbeat_traced;
};

struct cluster *cluster_new(const struct cluster_options *options);
void cluster_free(struct cluster *cluster);

/* The node, which may be down. */
struct cluster_node *cluster_node(struct cluster *cluster, raft_node_id id);
struct raft_view cluster_view(struct cluster *cluster, raft_node_id id);

/* ---- by hand ---- */

/* Hands one event to a node; sets its time. The outputs stay in node->out. */
enum rk_status cluster_step(struct cluster *cluster, raft_node_id id, struct raft_event event);
enum rk_status cluster_propose(struct cluster *cluster, raft_node_id id, uint64_t value);
enum rk_status cluster_propose_config(struct cluster *cluster, raft_node_id id,
                                      const struct raft_config *config);
enum rk_status cluster_read(struct cluster *cluster, raft_node_id id, uint64_t number);
enum rk_status cluster_transfer(struct cluster *cluster, raft_node_id id, raft_node_id peer);
/* Gives node `id` a durable snapshot at the applied `index`, and compacts its log up to `base`. */
void cluster_compact(struct cluster *cluster, raft_node_id id, raft_index index, raft_index base);
/* The same, but keeps the entries needed by peers that lag by at most `lag_max`. */
void cluster_compact_sparing(struct cluster *cluster, raft_node_id id, raft_index index,
                             raft_index base, uint64_t lag_max);
/* Delivers the snapshot that `id` is waiting for. Its contents come from any node that has those entries,
 * or are made up. */
enum rk_status cluster_install(struct cluster *cluster, raft_node_id id);
/* Delivers a message that the test has built. */
void cluster_inject(struct cluster *cluster, const struct raft_message *message);
/* Fires the node's timer. The current time must be at or after its deadline. */
void cluster_fire(struct cluster *cluster, raft_node_id id);

/* Advances to the node's deadline without running other nodes, and fires its timer. */
void cluster_await_deadline(struct cluster *cluster, raft_node_id id);
/* Restarts `id` with a durable log of commands with these terms. The last is its current term. */
void cluster_set_log(struct cluster *cluster, raft_node_id id, const raft_term *terms,
                     uint32_t count);
/* Makes `id` time out and win with faked votes from `voter`. Needs a manual network and disk. */
void cluster_make_leader(struct cluster *cluster, raft_node_id id, raft_node_id voter);

/* Makes all pending writes of `id` durable, or only the oldest. */
void cluster_persist(struct cluster *cluster, raft_node_id id);
void cluster_persist_one(struct cluster *cluster, raft_node_id id);

/* Returns the position of the oldest matching message in flight (0 matches any), or -1. */
int cluster_find(const struct cluster *cluster, enum raft_message_type type, raft_node_id from,
                 raft_node_id to);
void cluster_deliver_at(struct cluster *cluster, int at);
void cluster_drop_at(struct cluster *cluster, int at);
/* Delivers the oldest matching message. Returns false if there is none. */
bool cluster_deliver(struct cluster *cluster, enum raft_message_type type, raft_node_id from,
                     raft_node_id to);
/* Drops all matching messages and returns their number. */
uint32_t cluster_drop(struct cluster *cluster, enum raft_message_type type, raft_node_id from,
                      raft_node_id to);
/* Delivers messages and persists writes until none are left. */
void cluster_settle(struct cluster *cluster);

/* ---- by the clock ---- */

/* Runs what falls due in the next `ms`. */
void cluster_elapse(struct cluster *cluster, uint64_t ms);
/* Runs for up to `ms`, until all reachable nodes follow one leader. Returns that leader, or 0. */
raft_node_id cluster_await_leader(struct cluster *cluster, uint64_t ms);
/* The leader of the greatest term among the running nodes; 0: none. */
raft_node_id cluster_leader(struct cluster *cluster);

/* ---- faults ---- */

void cluster_cut(struct cluster *cluster, raft_node_id a, raft_node_id b); /* both ways */
void cluster_isolate(struct cluster *cluster, raft_node_id id);
void cluster_heal(struct cluster *cluster);
/* Discards the node's non-durable state. Messages already sent stay in flight. */
void cluster_crash(struct cluster *cluster, raft_node_id id);
void cluster_start(struct cluster *cluster, raft_node_id id);

#endif
