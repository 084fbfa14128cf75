/* raft.h -- the Raft core, a deterministic state machine that turns events into outputs.
 *
 * It tracks terms, votes, configurations and the term of each log entry. It does not read payloads or
 * clocks, and does no I/O. The node passes it timestamped events and executes the outputs in field order.
 * Entries are not copied: outputs.write points to the entries of the event.
 *
 * Thread: the node thread. Memory: a block of raft_size() bytes that the caller owns.
 * Sources: dissertation 3 (basic Raft), 4 (membership), 6 (clients), 9.6 (PreVote), 10.2. */
#ifndef RK_RAFT_RAFT_H
#define RK_RAFT_RAFT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/status.h"
#include "raft/message.h"
#include "raft/types.h"

struct raft; /* opaque; defined in raft/internal.h */

enum {
    RAFT_TRAIL_RUNS_MAX = 16384, /* distinct terms that the retained log can hold */
};

struct raft_options {
    raft_node_id id;
    uint64_t seed;                  /* for election jitter; makes runs reproducible */
    uint32_t election_timeout_ms;   /* T: each timeout is drawn from [T, 2T) (3.4) */
    uint32_t heartbeat_interval_ms; /* < T / 2 (asserted) */
    uint32_t append_entries_max;    /* entries in one append, 1 .. RAFT_WRITE_ENTRIES_MAX */
    uint32_t inflight_max;          /* appends in flight per peer, 1 .. RK_INFLIGHT_MAX */
    /* Timeout for resending an unanswered append; 0 selects T / 2. The transport may need longer for large
     * appends, and reports known losses with RAFT_EVENT_UNREACHABLE. */
    uint32_t append_patience_ms;
    bool pre_vote; /* 9.6; off only in the simulator */
    /* A leader without contact to a quorum steps down (6.2). Voters refuse to vote while they hear from a
     * leader (4.2.3), and for T after starting with a nonzero term. */
    bool check_quorum;
    /* Duration of the leader lease (6.4.1), counted from sending a heartbeat that a quorum acknowledges.
     * It is T minus the allowed clock drift; 0 disables leases. Requires check_quorum on all voters
     * (asserted locally). */
    uint32_t lease_ms;
    /* An entry that the log once held, or {0, 0}. While the durable log ends before it, by (term, index),
     * the node has lost acknowledged entries and neither votes nor campaigns. */
    struct raft_entry_id recover_to;
};

/* The persistent state read at startup; borrowed during raft_init(). */
struct raft_restored {
    struct raft_hard_state hard_state;
    struct raft_entry_id base; /* last entry that a snapshot replaced, {0, 0} before the first */
    struct raft_entry_id last; /* = base when the log is empty */
    /* The newest snapshot, which the state machine starts from, or {0, 0}. It must lie between base and
     * last and agree with `runs`. If the log ends before it, the caller must reset the log first. */
    struct raft_entry_id snapshot;
    const struct raft_trail_run *runs; /* cover base.index + 1 .. last.index, ascending */
    uint32_t runs_count;
    /* The snapshot's configuration and its index, or the initial configuration and 0. */
    struct raft_config config;
    raft_index config_index;
    /* The last two configuration entries in the log, ascending, even if they are older than `config`. Two
     * suffice because only the last can be uncommitted. */
    struct {
        raft_index index;
        struct raft_config config;
    } logged_configs[2];
    uint32_t logged_configs_count;
};

/* The core never allocates. The caller provides raft_size() bytes, aligned as by malloc(). A node with an
 * empty configuration neither votes nor campaigns, but accepts entries from a leader. */
size_t raft_size(void);
struct raft *raft_init(void *memory, size_t size, const struct raft_options *options,
                       const struct raft_restored *restored, uint64_t now_ms);

enum raft_event_type {
    RAFT_EVENT_DEADLINE = 1, /* outputs.deadline_ms has passed (harmless when it has not) */
    RAFT_EVENT_RECEIVED,     /* message: decoded, checksummed, from a known member */
    RAFT_EVENT_PERSISTED,    /* every write up to write_number is durable */
    RAFT_EVENT_APPLIED,      /* the state machine has applied up to index */
    RAFT_EVENT_PROPOSED,     /* entries: type, config and frame set; id is filled in by the core */
    RAFT_EVENT_READ,         /* requests a read index (6.4); read_number must increase */
    RAFT_EVENT_UNREACHABLE,  /* a message to `peer` was lost for certain: probe it again */
    RAFT_EVENT_TRANSFER,     /* transfer leadership to `peer`; 0: best follower (3.10) */
    RAFT_EVENT_COMPACTED,    /* a local snapshot has become durable (5.1) */
    RAFT_EVENT_SNAPSHOT_PROGRESS, /* the transfer to `peer` is alive; due every T */
    RAFT_EVENT_SNAPSHOT_FAILED,   /* the transfer to `peer` failed; retry later */
    /* `snapshot` (view.installing) is durable and has been loaded. If the step returns RK_OK, the node
     * must switch to the loaded state before applying any entry. */
    RAFT_EVENT_INSTALLED,
    RAFT_EVENT_INSTALL_FAILED,  /* `snapshot` could not be received or loaded */
    RAFT_EVENT_LEADER_LOST,     /* this node has observed that the process of its leader `peer` is
                               gone. Only a hint: it may be false (loss_hint.c) */
    RAFT_EVENT_STEP_DOWN,       /* a leader resigns, and leaves the next election to the others */
    RAFT_EVENT_APPEND_PROGRESS, /* an append to `peer` is still arriving there, so it is not lost */
};

struct raft_event {
    enum raft_event_type type;
    uint64_t now_ms; /* monotonic; for a message, read after it arrived */
    /* The lease clock: monotonic, and keeps running while the machine is suspended. It must be read before
     * the step's messages are sent. */
    uint64_t boot_ms;
    union {
        const struct raft_message *message;
        uint64_t write_number;
        raft_index index;
        struct {
            struct raft_entry *entries; /* 1 .. RAFT_WRITE_ENTRIES_MAX */
            uint32_t entries_count;
        } proposed;
        uint64_t read_number;
        raft_node_id peer;
        struct {
            const struct raft_snapshot *snapshot; /* id.index <= last_applied (asserted) */
            /* Compact up to here; <= snapshot->id.index (asserted). Entries that a transfer in progress
             * will need are kept, so delete only up to view.base. */
            raft_index base_index;
            /* Keep the entries that peers need, unless they lag by more than this. */
            uint64_t lag_max;
        } compacted;
        struct raft_entry_id snapshot;
    };
};

enum { RAFT_OUT_MESSAGES_MAX = 128, RAFT_OUT_READS_MAX = 64 };
enum { RAFT_READS_MAX = 1024 }; /* unconfirmed reads; further ones get RK_BUSY */

/* The actions that the node must perform, in field order. Valid until the next raft_step() on this core. */
struct raft_outputs {
    /* The core creates a new leader's no-op entry with the frame {NULL, 0}. The node must build that frame
     * before it writes or sends the entry. */
    struct raft_write write; /* 1. pass to the disk thread */
    uint64_t write_number;   /* increasing ID of `write`; 0: nothing to write */
    /* 2. Send each message once its after_write is durable. They are sorted by after_write. */
    struct raft_message messages[RAFT_OUT_MESSAGES_MAX];
    uint32_t messages_count;
    raft_index commit_index; /* 3. apply up to here, in order; report with EVENT_APPLIED */
    uint64_t reads[RAFT_OUT_READS_MAX]; /* 4. confirmed: serve once last_applied >= read_index */
    raft_index read_indexes[RAFT_OUT_READS_MAX];
    uint32_t reads_count;
    uint64_t deadline_ms; /* 5. send RAFT_EVENT_DEADLINE at this time */
};

/* Processes one event. The outputs are valid even after an error, and an error appends nothing.
 *    RK_NOT_LEADER  a proposal, read or transfer on a node that is not the leader
 *    RK_BUSY        a proposal during a leadership transfer; a configuration while another is uncommitted or
 *                   in the same proposal, or before the term's first commit; too many pending reads; a
 *                   transfer while one to another node is in progress
 *    RK_INVALID     an illegal configuration change; an ineligible transfer target; an installed snapshot
 *                   that is no longer needed, which the node must drop
 * Messages never cause an error. A leader that steps down discards its unconfirmed reads, and the node
 * must fail them when it sees the role change. */
RK_MUST_USE enum rk_status raft_step(struct raft *raft, const struct raft_event *event,
                                     struct raft_outputs *out);

enum raft_role {
    RAFT_FOLLOWER = 1,
    RAFT_PRE_CANDIDATE,
    RAFT_CANDIDATE,
    RAFT_LEADER,
};

/* "follower", "pre_candidate", "candidate", "leader". */
const char *raft_role_name(enum raft_role role);

/* A read-only view of the core's state. Its pointers are valid until the next raft_step(). */
struct raft_view {
    enum raft_role role;
    struct raft_hard_state hard_state;
    raft_node_id leader;       /* in the current term; 0: unknown */
    struct raft_entry_id base; /* the log begins after it; the entries up to it may be deleted */
    struct raft_entry_id last;
    struct raft_entry_id snapshot; /* the newest local snapshot, or {0, 0} */
    /* The snapshot being received, or {0, 0}. The node discards the data of any other. */
    struct raft_entry_id installing;
    raft_index durable_index; /* the local log is durable up to here */
    raft_index commit_index;
    raft_index last_applied;
    bool is_term_committed;     /* leader: an entry of its own term is committed; may serve reads */
    uint64_t leader_contact_ms; /* follower: when the leader was last heard; leader: when a quorum
                                   last answered; 0: never */
    const struct raft_config *config; /* the latest in the log (4.1) */
    raft_index config_index;
    bool is_config_committed;
    /* Leader: no other leader can be elected before this boot_ms time; 0: no lease. A read is linearizable
     * if the state has applied the commit_index of this or a later view, and the lease is still valid
     * AFTER the state was read, since the process may pause in between. */
    uint64_t lease_end_ms;
    bool is_leader_leaseless; /* follower: its leader has declared that it holds no lease */
    bool is_leader_lost;      /* a RAFT_EVENT_LEADER_LOST is in effect */
    bool is_recovering;       /* the durable log ends before options.recover_to */
    bool is_storage_stalled;  /* a write has been pending for over two election timeouts */
    /* The time limit for a leadership transfer, or another step that waits for a peer's disk. It is
     * one election timeout on a fast disk, and grows to nine on a slow one. */
    uint64_t sync_timeout_ms;
};
struct raft_view raft_view(const struct raft *raft);

/* The leader's view of one peer. Errors: RK_NOT_LEADER, RK_NOT_FOUND. */
struct raft_peer_view {
    raft_index match_index;
    raft_index next_index;
    raft_index commit_index; /* as last reported */
    raft_index last_applied;
    bool is_recovering;        /* it lost entries, or has not yet reported otherwise */
    uint64_t contact_ms;       /* when it last answered; 0: never in this term */
    bool is_replicating;       /* pipelining; false while probing or sending a snapshot */
    raft_index snapshot_index; /* a snapshot up to here is being sent; 0: none */
};
RK_MUST_USE enum rk_status raft_peer_view(const struct raft *raft, raft_node_id peer,
                                          struct raft_peer_view *ret);

/* Gets the term of the entry at `index`. Errors: RK_COMPACTED (index < base), RK_NOT_FOUND (index > last). */
RK_MUST_USE enum rk_status raft_term_at(const struct raft *raft, raft_index index, raft_term *ret);

/* Aborts if an invariant is violated (invariants.c). Call it between steps. */
void raft_check(const struct raft *raft);

#endif
