/* sim.h -- the core simulator. Raft cores, state machines, disks, network, clocks and clients run in one
 * thread on virtual time, and every random choice is drawn from a tape.
 *
 * A run first injects faults continuously (safety mode). It then heals a set of nodes that contains a
 * quorum, leaves the others as they are, and requires client requests to complete (liveness mode). Oracles
 * check each invariant where it can first break, and end the run with sim_fail().
 *
 * Global time is in microseconds, and each node has its own clock. struct sim is large, so it is reset for
 * each run instead of being allocated. */
#ifndef RK_TESTS_SIM_SIM_H
#define RK_TESTS_SIM_SIM_H

#include <setjmp.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/buf.h"
#include "node/log/outbox.h"
#include "node/propose/pending.h"
#include "raft/raft.h"
#include "sim/counts.h"
#include "sim/tape.h"
#include "statemachine/query.h"
#include "statemachine/sm.h"

enum {
    SIM_NODES_MAX = 12,
    SIM_LOG_MAX = 8192,       /* log indexes per run; faults stop near this limit */
    SIM_PAYLOADS_MAX = 16384, /* entries that any leader ever made */
    SIM_TERMS_MAX = 4096,
    SIM_CONFIGS_MAX = 512,
    SIM_OPS_MAX = 4096,
    SIM_VERSIONS_MAX = SIM_LOG_MAX,
    SIM_KEYS_MAX = 6,
    SIM_CLIENTS_MAX = 8,
    SIM_EVENTS_MAX = 65536,
    SIM_FLIGHTS_MAX = 16384,
    SIM_WRITES_MAX = 512, /* queued writes per disk; the node then submits no more */
    SIM_READS_MAX = 128,  /* reads that wait on one node */
    SIM_ROUNDS_MAX = 256, /* recent heartbeat rounds remembered per leader */
    SIM_COMMAND_SIZE_MAX = 64,
    SIM_UPTIMES_MS = 3600 * 1000, /* spread of the machines' initial uptimes */
    SIM_TURNS_MAX = 5000000,
};

/* ---- knobs (knobs.c): randomized parameters of a run ---- */

enum sim_fault {
    FAULT_NONE,
    FAULT_CRASH,
    FAULT_CRASH_ALL,
    FAULT_PARTITION,
    FAULT_HEAL,
    FAULT_CLOG,
    FAULT_PAUSE,
    FAULT_SUSPEND,
    FAULT_STALL,
    FAULT_BURST,
    FAULT_CUT_LEADER_AND_BURST,
    FAULT_UNREACHABLE,
    FAULT_ROT,
    FAULT_STEP_CLOCK,
    FAULT_FORGET,
    FAULT_LOSE,
    FAULT_LATE,
    FAULT_FALSE_HINT,
    FAULT_KINDS,
};

struct sim_knobs {
    uint32_t voters;
    uint32_t learners;
    uint32_t spares; /* nodes outside the initial configuration */

    uint32_t election_timeout_ms;
    uint32_t heartbeat_interval_ms;
    uint32_t append_entries_max;
    uint32_t inflight_max;
    bool pre_vote;
    bool check_quorum;
    bool is_rot_allowed; /* disks may lose durable entries; the high-water mark detects it */

    uint32_t delay_min_us;
    uint32_t delay_mean_us;
    uint32_t loss; /* per million messages */
    uint32_t repeat;
    uint32_t repeat_mean_us; /* delay of a duplicated message */
    bool is_in_order;
    uint32_t capacity; /* maximum messages in flight per link */

    uint32_t disk_mean_us;
    uint32_t disk_told_mean_us; /* delay until the node learns that a write is durable */
    uint32_t apply_mean_us;     /* between commit and apply */
    int32_t drift_ppm[SIM_NODES_MAX];
    uint64_t uptime_min_ms; /* minimum initial uptime of a machine */

    uint32_t fault_mean_us; /* between two faults; 0: none */
    uint32_t fault_weights[FAULT_KINDS];
    uint32_t aim;             /* faults per million that target the newest leader */
    uint32_t restart_mean_us; /* how long a crashed node stays down */
    uint32_t stability_max_us;
    uint32_t crash_as_leader; /* this and the next four: crashes per million such events */
    uint32_t crash_in_write;
    uint32_t crash_in_send;
    uint32_t crash_in_joint;
    uint32_t crash_in_install;

    uint32_t member_mean_us;  /* between operator actions; 0: none */
    uint32_t transfer_share;  /* leadership transfers per million actions */
    uint32_t cut_in_joint;    /* per million joint configs: cut off the old voters */
    uint32_t cut_in_transfer; /* per million TimeoutNow messages: isolate the leader */
    uint32_t pending_share;   /* per million: try another change in a joint config */

    uint32_t snapshot_entries; /* applied entries between snapshots; 0: no snapshots */
    uint32_t trailing_entries;
    uint32_t transfer_mean_us; /* time to send a snapshot to a follower */

    uint32_t hint_mean_us; /* until a node observes another's crash; 0: it never does */

    bool has_leases;
    uint32_t leaseless; /* with has_leases, in a million starts: the node runs without leases */
    uint32_t lease_drift_percent;

    uint32_t clients;
    uint32_t keys;
    uint32_t think_mean_us;
    uint32_t timeout_us;
    uint32_t client_delay_us;
    uint32_t op_weights[6]; /* by enum sim_op_kind */
    uint32_t ops_max;
    uint64_t until_us; /* safety mode ends at this time, or when the clients finish */
};

void sim_draw_knobs(struct sim_knobs *knobs, struct tape *tape);

/* ---- logs ---- */

struct sim_entry {
    uint32_t term;
    uint32_t payload; /* index into sim.payloads */
    uint64_t chain;   /* hash of this entry and all earlier ones */
};

/* The contents of an entry. A leader appends each payload once, so it has one term and index. */
struct sim_payload {
    enum raft_entry_type type;
    uint32_t config; /* RAFT_ENTRY_CONFIG: index into sim.configs */
    uint32_t op;     /* RAFT_ENTRY_COMMAND: index into sim.ops */
    uint32_t term;   /* term in which it was appended; 0: not yet */
    raft_index index;
    uint64_t time_ms; /* cluster time assigned by the leader */
    uint64_t chain;
};

struct sim_config_at {
    raft_index index;
    uint32_t config;
};

/* Indexes are absolute. entries[base] keeps the term and chain of the last compacted entry. `configs`
 * lists the configuration in effect at base and all later ones, ascending, and is never empty. */
struct sim_log {
    raft_index base;
    raft_index last;
    raft_index snapshot; /* newest snapshot, or 0; on disk it may be past the log's end */
    struct sim_config_at snapshot_config;
    uint32_t configs_count;
    struct sim_config_at configs[64];
    struct sim_entry entries[SIM_LOG_MAX + 1];
};

/* ---- disks (disk.c) ---- */

struct sim_write {
    uint64_t number;
    bool has_hard_state;
    struct raft_hard_state hard_state;
    raft_index snapshot; /* replaces the log; 0: none */
    struct sim_config_at snapshot_config;
    raft_index truncate_from;
    raft_index first; /* index of the first entry */
    uint32_t entries_count;
    struct sim_entry *entries; /* from sim.pool */
};

/* ---- nodes (node.c) ---- */

struct sim_read {
    uint64_t number; /* the core's read ID; 0 if the read index comes from the leader */
    uint32_t op;
    raft_node_id asker;  /* the peer that requested the read index; 0: a local read */
    uint64_t asked_step; /* sim.steps when the read arrived */
    bool is_confirmed;
    raft_index index;
};

/* The start of a leader's heartbeat round, as a step number and on the leader's lease clock. */
struct sim_round {
    uint64_t number;
    raft_term term;
    uint64_t step;
    uint64_t boot_ms;
};

/* The heartbeats that a node accepted from one leader: the step in which it handled the latest one, and
 * the latest step and time at which any of them was sent. */
struct sim_heeded {
    raft_term term;
    uint64_t step;
    uint64_t sent_step;
    uint64_t sent_ms;
};

/* The oracles' record of one peer during a leader's term. */
struct sim_peer_seen {
    raft_term term;
    uint64_t sequence;      /* highest sequence number sent to the peer */
    raft_index match;       /* the leader's last match index for the peer */
    uint64_t lost_sequence; /* `sequence` when the leader heard that entries were lost; 0: never */
    bool has_answered;
    uint64_t answered_ms;
};

struct sim_node {
    raft_node_id id;
    bool is_up;
    bool is_gone; /* permanently lost, including its disk */
    uint32_t life;
    uint64_t paused_until_us;
    void *memory;
    struct raft *raft; /* NULL while down */
    struct raft_view view;

    /* Clock readings at clock_at_us, and their drift. */
    uint64_t clock_at_us;
    uint64_t monotonic_us;
    int64_t boottime_ahead_us; /* boottime minus monotonic time */
    int32_t drift_ppm;
    uint64_t now_ms; /* last given to the core */
    uint64_t deadline_ms;
    uint64_t timer_at_us; /* time of the scheduled timer event, or 0 */

    struct raft_hard_state disk_state;
    struct raft_entry_id high_water; /* an entry that the disk once held; {0, 0}: no loss */

    uint64_t persisted; /* last write that the core knows to be durable */
    uint32_t writes_first;
    uint32_t writes_count;
    uint64_t stalled_until_us;
    uint32_t disk_turn; /* ID of the latest EVENT_DISK; older ones are ignored */

    struct outbox outbox;
    struct pending pending;
    uint64_t pending_due_us; /* after losing leadership: when to abandon proposals, or 0 */
    uint64_t read_number;
    uint32_t reads_count;

    struct sm *sm;
    struct sm_root root;
    raft_index applied;
    bool is_apply_due;
    bool is_finish_due;
    bool is_compacting;
    raft_index noting;     /* a durable snapshot that is not yet recorded in the log, or 0 */
    uint64_t noting_after; /* the write that must complete before it is recorded */
    raft_index installing; /* the snapshot being received, or 0 */
    struct sim_transfer {
        bool is_watched;
        uint64_t since_us;
    } transfers[SIM_NODES_MAX + 1]; /* snapshot transfers, by peer */

    /* Oracle state. */
    raft_index seen_commit;
    raft_index seen_applied;
    raft_term seen_term;
    raft_term spoken_term; /* highest term sent in a message */
    raft_term verified_term;
    raft_index verified; /* an append of verified_term has matched up to here */
    raft_term acked_term;
    raft_index acked; /* last index acknowledged as durable in acked_term */
    uint64_t acked_chain;
    uint64_t started_ms; /* on the node's monotonic clock, like heard_ms */
    raft_node_id heard;  /* last leader heard from since the start, or 0 */
    uint64_t heard_ms;   /* when it last heard from that leader */
    bool has_lease;      /* chosen at each start */
    /* Of the latest heartbeat that it took from a leader without a lease. */
    raft_term leaseless_term;
    uint64_t hint_until_ms; /* it has observed the loss of `heard`, and may act on it until then */
    bool is_hint_withdrawn; /* by the step under way */
    uint64_t config_step;   /* step in which it last appended a configuration as leader */
    struct sim_round rounds[SIM_ROUNDS_MAX];
    struct sim_heeded heeded[SIM_NODES_MAX + 1];        /* by leader */
    struct sim_peer_seen peers_seen[SIM_NODES_MAX + 1]; /* by peer */
    raft_term transfer_term;      /* term in which it campaigned for a transfer */
    uint8_t votes[SIM_TERMS_MAX]; /* the candidate voted for, by term */

    /* The fields below are not cleared between runs. Counts delimit their valid parts. */
    struct sim_log log;  /* as the core sees it */
    struct sim_log disk; /* as it survives a crash */
    struct sim_write writes[SIM_WRITES_MAX];
    struct sim_read reads[SIM_READS_MAX];
};

/* ---- clients (clients.c) ---- */

enum sim_op_kind { OP_PUT, OP_CAS, OP_DELETE, OP_GET, OP_GET_FOLLOWER, OP_GET_STALE, OP_KINDS };

enum sim_outcome { OUTCOME_OPEN, OUTCOME_OK, OUTCOME_NOT_DONE, OUTCOME_UNKNOWN };

struct sim_op {
    uint8_t kind;
    uint8_t client; /* SIM_CLIENTS_MAX: nobody waits for it */
    uint8_t key;
    uint8_t tries;
    uint8_t outcome; /* as the client sees it */
    bool was_appended;
    bool did;         /* result: the write was accepted, or the key was found */
    uint32_t value;   /* written, or read */
    raft_index cas;   /* OP_CAS */
    raft_index index; /* result: the entry's index, or the index at which a read was served */
    bool is_leased;   /* the read has its value but has not checked the lease yet */
    raft_index floor; /* highest committed index at invocation */
    raft_index seen;  /* highest index in any response at invocation */
    raft_index entry; /* index at which it committed, or 0 */
    uint64_t invoked_us;
    uint64_t returned_us;
};

struct sim_client {
    uint32_t op; /* operation in flight, or UINT32_MAX */
    uint32_t hint;
    raft_index versions[SIM_KEYS_MAX]; /* modify index last seen, for compare-and-set */
};

/* The sequential specification: every version that a key ever had. */
struct sim_version {
    raft_index index;
    raft_index modify_index; /* 0 if this version is a deletion */
    uint32_t value;
    uint32_t before; /* 1 + position of the key's previous version */
};

/* ---- events (events.c) ---- */

enum sim_event_kind {
    EVENT_TIMER,   /* node */
    EVENT_ARRIVAL, /* ref: flight */
    EVENT_DISK,    /* node, ref: disk_turn; the oldest write becomes durable */
    EVENT_TOLD,    /* node, ref: low 32 bits of the write number reported durable */
    EVENT_APPLY,   /* node */
    EVENT_START,   /* node */
    EVENT_ABANDON, /* node: abandons pending proposals after losing leadership */
    EVENT_REQUEST, /* ref: op, node */
    EVENT_REPLY,   /* ref: op */
    EVENT_GIVE_UP, /* ref: op */
    EVENT_THINK,   /* ref: client */
    EVENT_FAULT,
    EVENT_HEAL,
    EVENT_FORGET, /* node: is about to campaign; all other non-leaders restart */
    EVENT_OPERATOR,
    EVENT_FINISH,  /* node: leaves a joint configuration */
    EVENT_COMPACT, /* node, ref: a snapshot up to there is durable */
    EVENT_INSTALL, /* node, ref: index of a snapshot that has been fully received */
    EVENT_WATCH,   /* node, ref: peer whose snapshot transfer is polled */
    EVENT_LEASE,   /* node, ref: op; a read that has its value checks the lease */
    EVENT_HINT,    /* node, ref: it observes, rightly or not, that this other node is gone */
};

struct sim_event {
    uint64_t at_us;
    uint32_t sequence; /* breaks ties in at_us */
    uint32_t ref;
    uint32_t life; /* the node's `life`, or a request's attempt number, or 0 */
    uint8_t kind;
    uint8_t node; /* id */
};

/* ---- network (network.c) ---- */

enum sim_flight_kind { FLIGHT_RAFT, FLIGHT_READ_QUESTION, FLIGHT_READ_ANSWER };

struct sim_flight {
    enum sim_flight_kind kind;
    uint64_t sent_us;
    struct raft_message message; /* only `from` and `to` are set, except in FLIGHT_RAFT */
    uint32_t op;                 /* the read operation */
    raft_index index;            /* its read index; 0: refused */
    uint32_t entries_count;
    struct sim_entry *entries; /* from sim.pool */
    uint32_t next_free;
    struct raft_snapshot snapshot; /* for RAFT_SNAPSHOT_REQUEST */
};

/* Traffic seen between a leader and a peer, for coverage counters and for replaying messages. */
struct sim_link_seen {
    raft_term term;
    uint64_t sequence;                   /* of the latest append that arrived */
    uint64_t round;                      /* of the latest heartbeat sent */
    uint32_t refusals;                   /* consecutive rejected appends */
    struct raft_message acknowledgement; /* the highest received; none if `from` is 0 */
};

/* ---- the world ---- */

/* Allocator of entry arrays for messages and writes, with power-of-two size classes. */
struct sim_pool {
    struct sim_entry *memory;
    uint32_t used;
    uint32_t free[9]; /* per class: 1 + position of the first free array */
};

struct sim_failure {
    const char *oracle; /* "O7"; NULL: nothing failed */
    char text[256];
    raft_node_id node;
    uint64_t at_us;
};

struct sim_result_of {
    bool accepted;
    raft_index modify_index;
};

struct sim {
    struct tape *tape;
    struct sim_counts *counts;
    FILE *story;        /* trace output, or NULL */
    bool is_story_full; /* also trace every message */
    bool is_over;       /* safety mode has ended */
    bool is_healed;     /* liveness mode */
    uint64_t healed_us;
    struct sim_knobs knobs;
    uint64_t now_us;
    uint64_t steps;
    uint64_t turns; /* events handled */
    uint32_t lines; /* trace lines, counted even when not printed */
    uint64_t trace_hash;
    const struct raft_message *received; /* input of the current step, or NULL */

    uint32_t events_count;
    uint32_t events_sequence;
    uint32_t nodes_count;
    bool is_cut[SIM_NODES_MAX + 1][SIM_NODES_MAX + 1]; /* [from][to]; 0 is the clients */
    uint64_t clogged_until_us[SIM_NODES_MAX + 1][SIM_NODES_MAX + 1];
    uint64_t link_last_us[SIM_NODES_MAX + 1][SIM_NODES_MAX + 1];
    uint16_t link_load[SIM_NODES_MAX + 1][SIM_NODES_MAX + 1];
    struct sim_link_seen links_seen[SIM_NODES_MAX + 1][SIM_NODES_MAX + 1]; /* [leader][peer] */
    uint32_t flights_used;
    uint32_t flights_free; /* 1 + position of the first free flight */
    uint32_t payloads_count;
    uint32_t configs_count;
    uint32_t ops_count;
    struct sim_client clients[SIM_CLIENTS_MAX];

    /* Oracle state: the highest index committed by any leader, and seen in any response. */
    raft_index committed;
    raft_index seen_index;
    uint8_t leaders[SIM_TERMS_MAX];   /* by term */
    bool is_leaseless[SIM_TERMS_MAX]; /* by term: its leader was started without leases */
    uint32_t versions_count;
    uint32_t key_latest[SIM_KEYS_MAX]; /* position of its latest version + 1 */
    struct sim_failure failure;

    /* The fields below are not cleared between runs. Counts delimit their valid parts. */
    jmp_buf escape;
    uint64_t turns_max;      /* a run with more events counts as stuck */
    struct raft_outputs out; /* outputs of the current step */
    struct sim_pool pool;
    struct sim_node nodes[SIM_NODES_MAX];
    struct sim_event events[SIM_EVENTS_MAX];
    struct sim_flight flights[SIM_FLIGHTS_MAX];
    struct sim_payload payloads[SIM_PAYLOADS_MAX];
    struct raft_config configs[SIM_CONFIGS_MAX];
    struct sim_op ops[SIM_OPS_MAX];
    struct sim_entry committed_entries[SIM_LOG_MAX + 1];
    uint32_t commit_terms[SIM_LOG_MAX + 1]; /* of the leader that committed it first */
    uint64_t digests[SIM_LOG_MAX + 1];      /* state digest by index; 0: not seen yet */
    uint32_t images[SIM_LOG_MAX + 1];       /* 1 + offset of the state in image_bytes, or 0 */
    struct rk_buf image_bytes;
    struct sim_version versions[SIM_VERSIONS_MAX];
    struct sim_result_of results[SIM_LOG_MAX + 1];
};

/* ---- events.c ---- */

void sim_event_add(struct sim *sim, uint64_t at_us, enum sim_event_kind kind, raft_node_id node,
                   uint32_t ref, uint32_t life);
/* Pops the next event. Returns false if there is none. */
bool sim_event_next(struct sim *sim, struct sim_event *ret);

/* ---- log.c ---- */

void sim_log_append(struct sim *sim, struct sim_log *log, struct sim_entry entry);
void sim_log_truncate(struct sim_log *log, raft_index from);
struct raft_entry_id sim_log_last(const struct sim_log *log);
uint32_t sim_log_config(const struct sim_log *log); /* current one, as an index into sim.configs */
raft_index sim_log_config_index(const struct sim_log *log);
/* True if the log holds `entry` at `index`, or a snapshot covers that index. */
bool sim_log_has(const struct sim_log *log, raft_index index, const struct sim_entry *entry);
/* True if a log ending in `a` is at least as up to date as one ending in `b` (dissertation 3.6.1). */
bool sim_as_new(struct raft_entry_id a, struct raft_entry_id b);
bool list_has(const raft_node_id *ids, uint32_t count, raft_node_id id);
uint32_t sim_payload_new(struct sim *sim, enum raft_entry_type type);
struct sim_entry *sim_pool_take(struct sim *sim, uint32_t count); /* count > 0 */
void sim_pool_give(struct sim *sim, struct sim_entry *entries, uint32_t count);
void sim_pool_reset(struct sim *sim);

/* ---- clock.c ---- */

uint64_t sim_boottime_ms(const struct sim *sim, const struct sim_node *node);
uint64_t sim_monotonic_us(const struct sim *sim, const struct sim_node *node);
void sim_clock_init(struct sim *sim, struct sim_node *node);
/* Simulates a suspend: the monotonic clock stops for `for_us`, while boottime keeps running. */
void sim_clock_suspend(struct sim *sim, struct sim_node *node, uint64_t for_us);
/* Returns the global time at which the node's clock reaches `ms`, or now if it already has. */
uint64_t sim_clock_world_us(const struct sim *sim, const struct sim_node *node, uint64_t ms);

/* ---- node.c ---- */

struct sim_node *sim_node(struct sim *sim, raft_node_id id);
void sim_node_start(struct sim *sim, struct sim_node *node);
void sim_node_crash(struct sim *sim, struct sim_node *node);
/* Steps the core and executes its outputs. The node may have crashed when this returns. */
enum rk_status sim_node_step(struct sim *sim, struct sim_node *node, struct raft_event event);
void sim_node_timer(struct sim *sim, struct sim_node *node);
/* Notifies the node that all writes up to `write_number` are durable. */
void sim_node_told(struct sim *sim, struct sim_node *node, uint64_t write_number);
/* True if the node is neither paused nor down. */
bool sim_node_runs(const struct sim *sim, const struct sim_node *node);

/* ---- apply.c ---- */

void sim_apply(struct sim *sim, struct sim_node *node);
/* Serves a read from the node's applied state. */
void sim_serve(struct sim *sim, struct sim_node *node, uint32_t op);
void sim_serve_reads(struct sim *sim, struct sim_node *node);
/* Encodes the operation's command. The result is valid until the next call. */
struct rk_bytes sim_command(const struct sim *sim, uint32_t op);
/* Reports an unknown outcome for the pending proposals at index `from` and later. */
void sim_pending_unknown(struct sim *sim, struct sim_node *node, raft_index from);
void sim_reads_fail(struct sim *sim, struct sim_node *node);
void sim_reads_confirm(struct sim *sim, struct sim_node *node);
/* Requests a read index from the core. Returns false if the core refuses. */
bool sim_read_ask(struct sim *sim, struct sim_node *node, uint32_t op, raft_node_id asker);
void sim_reads_expire(struct sim *sim, struct sim_node *node);
void sim_read_await(struct sim *sim, struct sim_node *node, uint32_t op);
/* Starts a lease read: reads the value now and checks the lease in a later event. */
void sim_read_leased(struct sim *sim, struct sim_node *node, uint32_t op);
void sim_read_lease_checked(struct sim *sim, struct sim_node *node, uint32_t op);
void sim_read_answered(struct sim *sim, struct sim_node *node, uint32_t op, raft_index index);

/* ---- snapshot.c ---- */

/* Takes a snapshot if one is due. The state is serialized now and becomes durable later. */
void sim_snapshot_take(struct sim *sim, struct sim_node *node);
void sim_snapshot_durable(struct sim *sim, struct sim_node *node, raft_index index);
void sim_snapshot_note(struct sim *sim, struct sim_node *node); /* see sim_node.noting */
/* Starts monitoring the transfer of a snapshot that the leader has offered to `peer`. */
void sim_snapshot_offered(struct sim *sim, struct sim_node *node, raft_node_id peer);
void sim_snapshot_watch(struct sim *sim, struct sim_node *node, raft_node_id peer);
/* Handles a snapshot offer that the node may need. */
void sim_snapshot_arrived(struct sim *sim, struct sim_node *node);
void sim_snapshot_install(struct sim *sim, struct sim_node *node, raft_index index);
/* Replaces the whole log with the snapshot at `index`. */
void sim_log_reset(struct sim *sim, struct sim_log *log, raft_index index,
                   struct sim_config_at config);
/* Deletes up to `base`. */
void sim_log_compact(struct sim_log *log, raft_index base);
/* Loads a state machine from the serialized state at `index`. The caller frees it. */
struct sm *sim_state_at(struct sim *sim, raft_index index);

/* ---- disk.c ---- */

void sim_disk_submit(struct sim *sim, struct sim_node *node);
/* Completes the oldest write, unless `turn` differs from node->disk_turn. */
void sim_disk_done(struct sim *sim, struct sim_node *node, uint32_t turn);
/* Ends a disk stall and completes the oldest write without delay. */
void sim_disk_heal(struct sim *sim, struct sim_node *node);
void sim_disk_crash(struct sim *sim, struct sim_node *node);
/* Drops the end of a stopped node's durable log. The high-water mark reveals the loss. */
void sim_disk_rot(struct sim *sim, struct sim_node *node);
bool sim_disk_is_recovering(const struct sim_node *node);
uint64_t sim_disk_newest(struct sim_node *node); /* number of the last queued write, or 0 */
bool sim_disk_has_done(struct sim_node *node, uint64_t number); /* and all earlier writes */

/* ---- network.c ---- */

void sim_send(struct sim *sim, struct sim_node *node, const struct raft_message *message);
void sim_send_read(struct sim *sim, enum sim_flight_kind kind, raft_node_id from, raft_node_id to,
                   uint32_t op, raft_index index);
void sim_arrive(struct sim *sim, uint32_t flight);

/* ---- clients.c ---- */

void sim_clients_begin(struct sim *sim);
void sim_client_event(struct sim *sim, const struct sim_event *event);
/* Sends the node's response to the client. */
void sim_reply(struct sim *sim, struct sim_node *node, uint32_t op, enum sim_outcome outcome);
/* Sends `count` writes to `node` that no client waits for. */
void sim_burst(struct sim *sim, struct sim_node *node, uint32_t count);

/* ---- faults.c, operator.c, liveness.c ---- */

raft_node_id sim_newest_leader(const struct sim *sim); /* 0: none */
void sim_fault(struct sim *sim);
void sim_hint_others(struct sim *sim, const struct sim_node *crashed);
void sim_hint(struct sim *sim, struct sim_node *node, raft_node_id lost);
void sim_forget(struct sim *sim, struct sim_node *candidate);
void sim_cut_off(struct sim *sim, struct sim_node *node);
void sim_cut_in_joint(struct sim *sim, struct sim_node *node);
void sim_heal_links(struct sim *sim);
void sim_operator(struct sim *sim);
void sim_operator_finish(struct sim *sim, struct sim_node *node);
void sim_liveness(struct sim *sim);
/* Handles events until `until_us`, or until the safety mode is over. */
void sim_run_until(struct sim *sim, uint64_t until_us);

/* ---- oracles ---- */

/* Records an invariant violation and ends the run. */
__attribute__((format(printf, 4, 5))) _Noreturn void
sim_fail(struct sim *sim, const char *oracle, const struct sim_node *node, const char *format, ...);

/* oracle_log.c: O6, O7 (Log Matching, Leader Append-Only), O10. Before and after a write goes to
 * the log that the core sees. */
void oracle_truncate(struct sim *sim, const struct sim_node *node, raft_index from);
void oracle_append(struct sim *sim, struct sim_node *node, struct sim_entry *entry,
                   raft_index index, bool is_own);
void oracle_config(struct sim *sim, const struct sim_node *node);
/* Called when a snapshot is offered, and when one replaces the log. */
void oracle_snapshot(struct sim *sim, const struct sim_node *node,
                     const struct raft_snapshot *snapshot);
void oracle_install(struct sim *sim, const struct sim_node *node,
                    const struct raft_snapshot *snapshot);
/* Returns the configuration in effect at `index` according to the committed log. */
struct sim_config_at oracle_config_at(const struct sim *sim, raft_index index);

/* oracle_lease.c: O12. */
bool oracle_lease_holds(const struct sim *sim, const struct sim_node *node);
/* Called when `node` commits in its term or serves a lease read. No older lease may be valid. */
void oracle_lease(struct sim *sim, const struct sim_node *node);

/* oracle_hint.c: O20. Before oracle_votes(). */
void oracle_hint(struct sim *sim, struct sim_node *node, const struct raft_event *event,
                 const struct raft_view *before);
bool oracle_hint_is_active(const struct sim_node *node);

/* oracle_rounds.c: O11, O12. Checks what a leader concludes from its heartbeat rounds. */
void oracle_rounds(struct sim *sim, struct sim_node *node, const struct raft_view *before);
/* Called when the core confirms a read that arrived in `asked_step`. */
void oracle_read_confirmed(struct sim *sim, const struct sim_node *node, uint64_t asked_step);

/* oracle_peers.c: O1, O16. Checks what a leader concludes from its peers' responses. */
void oracle_peers(struct sim *sim, struct sim_node *node, const struct raft_view *before);

/* oracle_commit.c: O1, O2, O4, O7 (Leader Completeness), O8, O9. */
void oracle_commit(struct sim *sim, struct sim_node *node, const struct raft_view *before);
void oracle_leader(struct sim *sim, struct sim_node *node);
void oracle_digest(struct sim *sim, struct sim_node *node);

/* oracle_promise.c: O3, O5; O9 and O12 where a message arrives. */
void oracle_votes(struct sim *sim, struct sim_node *node, const struct raft_view *before);
void oracle_left(struct sim *sim, struct sim_node *node, const struct raft_message *message);
void oracle_restart(struct sim *sim, struct sim_node *node);

/* oracle_client.c: O11, O13 (outcome classes), the witness check, the specification. */
void oracle_spec_commit(struct sim *sim, raft_index index);
struct sim_version oracle_spec_at(const struct sim *sim, uint32_t key, raft_index index);
void oracle_result(struct sim *sim, struct sim_node *node, raft_index index, bool accepted,
                   raft_index modify_index);
void oracle_read_index(struct sim *sim, struct sim_node *node, uint32_t op, raft_index index);
void oracle_answer(struct sim *sim, struct sim_node *node, uint32_t op);
void oracle_end(struct sim *sim);
/* oracle_history.c: runs the linearizability checker on the whole history. */
void oracle_history(struct sim *sim);

/* ---- story.c ---- */

__attribute__((format(printf, 3, 4))) void sim_tell(struct sim *sim, const struct sim_node *node,
                                                    const char *format, ...);
void sim_tell_message(struct sim *sim, bool is_sent, const struct raft_message *message);
void sim_tell_view(struct sim *sim, const struct sim_node *node, const struct raft_view *before);
void sim_tell_knobs(struct sim *sim);
void sim_tell_nodes(struct sim *sim);

/* ---- world.c ---- */

struct sim *sim_world(void); /* the process-wide instance */
/* Performs one run. Returns false if an oracle failed; see sim->failure. */
bool sim_world_run(struct sim *sim, struct tape *tape, struct sim_counts *counts, FILE *story,
                   bool is_story_full);

#endif
