/* internal.h -- the state of the Raft core (Figure 3.1) and the functions that its files share.
 *
 * Private to src/raft. raft.c dispatches events and handles term changes, and invariants.c checks the
 * state between steps. Each other file implements the mechanism that it is named after. */
#ifndef RK_RAFT_INTERNAL_H
#define RK_RAFT_INTERNAL_H

#include "base/prng.h"
#include "raft/config.h"
#include "raft/progress.h"
#include "raft/raft.h"
#include "raft/trail.h"
#include "raft/writes.h"

enum {
    RAFT_BURST_MAX = 16,  /* appends to one peer in one step */
    RAFT_ROUNDS_MAX = 64, /* recent heartbeat rounds whose send times are kept for leases */
};

/* A new leader sends each peer at most a heartbeat and an append. Any other step sends one message to
 * every peer, or a burst to one peer. */
_Static_assert(2 * RAFT_MEMBERS_MAX + RAFT_BURST_MAX <= RAFT_OUT_MESSAGES_MAX,
               "what a step can send fits the outputs");

struct raft_pending_read {
    uint64_t number;       /* the caller's ID for the read */
    uint64_t round;        /* heartbeat round that confirms it; 0 until assigned */
    raft_index read_index; /* commit_index when the round began */
};

/* A snapshot that the leader has offered and that this node is receiving. */
struct raft_install {
    struct raft_snapshot snapshot; /* id {0, 0}: none */
    struct raft_message offer;     /* the latest request, which still needs a response */
};

/* This node's own observation that the leader `heard` is gone. All zero: none. */
struct raft_loss_hint {
    uint64_t until_ms;     /* it expires then */
    uint64_t campaign_ms;  /* time of the next early campaign; 0: none */
    uint32_t doublings;    /* doublings of the delay between early campaigns */
    bool is_rival_refused; /* before the hint: the only rival has already had its turn */
};

struct raft {
    struct raft_options options;
    struct rk_prng prng;
    uint64_t now_ms;          /* time of the current or last event */
    uint64_t boot_ms;         /* time of that event on the lease clock */
    uint64_t deadline_ms;     /* last value of outputs.deadline_ms */
    struct raft_outputs *out; /* the caller's; valid inside raft_step() only */

    /* Persistent state on all nodes, including writes that are not yet durable. */
    struct raft_hard_state hard_state; /* the term never decreases; one vote per term */
    uint64_t hard_state_write;         /* number of the write that persists hard_state */
    struct trail trail;                /* last entry's term <= hard_state.term */
    struct config_log configs;         /* index <= trail's last index */
    struct writes writes;              /* durable_index <= trail's last index */
    struct raft_snapshot snapshot;     /* the newest; base <= its index <= commit_index */

    /* Volatile on all nodes. */
    uint64_t write_took_ms;  /* how long the last completed write was pending */
    raft_index commit_index; /* between base and last index; never decreases */
    raft_index last_applied; /* <= commit_index; never decreases */
    enum raft_role role;
    raft_node_id leader;           /* in the current term, possibly this node; 0: unknown */
    raft_node_id heard;            /* the last leader heard from, in any term */
    uint64_t leader_contact_ms;    /* time of the last message from `heard` */
    uint64_t silent_until_ms;      /* no votes until then after a restart, to protect leases */
    uint64_t election_timeout_ms;  /* random in [T, 2T); redrawn for each campaign */
    uint64_t election_deadline_ms; /* when to campaign; unused by a leader */
    uint32_t elections;            /* terms entered since a leader was last known */
    struct raft_install install;   /* on followers */
    raft_term leaseless_term; /* the latest term whose leader has declared that it holds no lease */
    struct raft_loss_hint hint;

    /* Volatile on candidates and pre-candidates. */
    uint64_t campaign;       /* increases with each campaign */
    uint64_t campaign_write; /* the candidate's vote for itself counts once this is durable */
    bool is_transfer;        /* this campaign was started by TimeoutNow */

    /* Volatile on leaders. */
    uint64_t heartbeat_deadline_ms;
    /* CheckQuorum counts from here at the earliest: the election or a process pause. */
    uint64_t quorum_floor_ms;
    raft_index timed_index; /* the leader times the commit of one entry after another */
    uint64_t timed_since_ms;
    uint64_t slow_until_ms; /* until then, the followers count as slow */
    /* Index of the term's no-op; reads and configuration changes wait for its commit. */
    raft_index term_start;
    struct raft_entry noop; /* outputs.write points to it */
    uint64_t round;         /* latest heartbeat round; never reset */
    /* Send time (boot_ms) of round r, at r % RAFT_ROUNDS_MAX. */
    uint64_t rounds_sent_ms[RAFT_ROUNDS_MAX];
    uint64_t lease_round_min;   /* earlier rounds cannot grant a lease */
    bool is_lease_given_up;     /* for the rest of the term */
    raft_node_id transfer_peer; /* target of a leadership transfer, or 0 */
    uint64_t transfer_deadline_ms;
    bool is_transfer_sent;

    /* Ring of pending reads: first those assigned to a heartbeat round, then those waiting for the next. */
    uint32_t reads_first;
    uint32_t reads_count;
    uint32_t reads_assigned; /* <= reads_count */
    struct raft_pending_read reads[RAFT_READS_MAX];

    /* The other members of the current configuration, in any order. */
    uint32_t peers_count;
    struct progress peers[RAFT_MEMBERS_MAX];
};

/* raft.c */

/* Returns this step's disk write. The first call in a step assigns the write number. */
struct raft_write *raft_stage(struct raft *raft);
/* Sets the term and vote. The term must not decrease, and a vote must not change within a term. */
void raft_set_hard_state(struct raft *raft, struct raft_hard_state hard_state);
/* Adds entries, which are already in the trail, to this step's write. */
void raft_stage_entries(struct raft *raft, const struct raft_entry *entries, uint32_t count);
/* Returns the write that an acknowledgment must wait for, or 0 if all writes are durable. */
uint64_t raft_promise(const struct raft *raft);
/* Adds a request to the outputs. The pointer is valid until the step ends. */
struct raft_message *raft_send(struct raft *raft, enum raft_message_type type, raft_node_id to);
/* Adds the response to `question` to the outputs. With `is_promise`, it is sent only when all pending
 * writes are durable. Otherwise it waits only until its term is durable. */
struct raft_message *raft_answer(struct raft *raft, enum raft_message_type type,
                                 const struct raft_message *question, bool is_promise);
/* Becomes a follower in the current or a later term, and clears the state of the previous role. */
void raft_become_follower(struct raft *raft, raft_term term, raft_node_id leader);
/* Returns the peer's progress, or NULL if it is not a member. */
struct progress *raft_peer(struct raft *raft, raft_node_id id);
/* Like raft_peer(), for another voter of the current configuration. Never returns NULL (asserted). */
const struct progress *raft_voter(const struct raft *raft, raft_node_id id);
/* Updates `peers` after a configuration change. Remaining peers keep their progress. */
void raft_update_peers(struct raft *raft);
bool raft_is_storage_stalled(const struct raft *raft);
/* The time to allow a peer for `count` writes, assuming that its disk is like this node's. During a
 * leadership transfer, the target's acknowledgments count too. */
uint64_t raft_writes_allowance_ms(const struct raft *raft, uint32_t count);
uint64_t raft_sync_timeout_ms(const struct raft *raft); /* see raft_view.sync_timeout_ms */

/* election.c */
void raft_election_arm(struct raft *raft); /* restarts the timer with a new random timeout */
/* Records contact with the leader of the current term. */
void raft_election_heard(struct raft *raft, raft_node_id leader);
/* Restarts the timer, because this node's vote has just become durable. */
void raft_election_voted(struct raft *raft);
void raft_election_timeout(struct raft *raft);
void raft_election_campaign(struct raft *raft, bool is_transfer); /* skips the pre-vote */
void raft_election_tally(struct raft *raft); /* recounts, as the own vote may now be durable */
bool raft_election_is_recovering(const struct raft *raft);
/* Ends recovery permanently once the log has caught up. A later truncation by a leader is not data loss. */
void raft_election_recovered(struct raft *raft);
bool raft_election_may_stand(const struct raft *raft);
/* Whether leader stickiness applies: the vote request is refused and its term is not adopted (4.2.3). */
bool raft_election_is_sticky(const struct raft *raft, const struct raft_message *message);
void raft_election_request(struct raft *raft, const struct raft_message *message);
void raft_election_response(struct raft *raft, const struct raft_message *message);

/* loss_hint.c */
void raft_loss_hint_take(struct raft *raft, raft_node_id leader);
void raft_loss_hint_withdraw(struct raft *raft);
bool raft_loss_hint_is_active(const struct raft *raft);
void raft_loss_hint_postpone(struct raft *raft); /* gives an election in progress time to finish */
void raft_loss_hint_skip_turn(struct raft *raft, raft_node_id candidate); /* its log is behind */
void raft_loss_hint_note_refusal(struct raft *raft); /* a pre-vote was rejected */
void raft_loss_hint_deadline(struct raft *raft);     /* campaigns if it is this node's turn */

/* append.c */
/* Returns false for a message from an earlier term, or from a second leader in this term. */
bool raft_append_is_from_leader(const struct raft *raft, const struct raft_message *message);
void raft_append_request(struct raft *raft, const struct raft_message *message);
void raft_append_heartbeat(struct raft *raft, const struct raft_message *message);

/* replicate.c */
void raft_replicate_begin(struct raft *raft); /* after winning an election */
RK_MUST_USE enum rk_status raft_replicate_step_down(struct raft *raft);
void raft_replicate_deadline(struct raft *raft);
void raft_replicate_heartbeat(struct raft *raft); /* starts a new round */
enum rk_status raft_replicate_propose(struct raft *raft, struct raft_entry *entries,
                                      uint32_t entries_count);
void raft_replicate_response(struct raft *raft, const struct raft_message *message);
void raft_replicate_heartbeat_response(struct raft *raft, const struct raft_message *message);
void raft_replicate_snapshot_response(struct raft *raft, const struct raft_message *message);
void raft_replicate_unreachable(struct raft *raft, raft_node_id peer);
void raft_replicate_append_moved(struct raft *raft, raft_node_id peer);
/* Records that the snapshot transfer to `peer` is progressing (`is_alive`) or has failed. */
void raft_replicate_snapshot_moved(struct raft *raft, raft_node_id peer, bool is_alive);
/* Returns when a quorum last responded. This node counts as having responded now. */
uint64_t raft_replicate_quorum_ms(const struct raft *raft);

/* commit.c */
bool raft_commit_has_term(const struct raft *raft); /* leader: its no-op is committed */
void raft_commit_advance(struct raft *raft);        /* leader: after a match_index increased */
void raft_commit_learn(struct raft *raft, raft_index index); /* follower: from the leader */

/* read.c */
enum rk_status raft_read_add(struct raft *raft, uint64_t read_number);
void raft_read_assign(struct raft *raft);         /* assigns all waiting reads to the new round */
void raft_read_advance(struct raft *raft);        /* starts the next round if none is in flight */
void raft_read_emit(struct raft *raft);           /* outputs confirmed reads at the end of a step */
bool raft_read_is_ready(const struct raft *raft); /* confirmed reads are left to output */
void raft_read_forget(struct raft *raft);

/* snapshot.c */
void raft_snapshot_compacted(struct raft *raft, const struct raft_snapshot *snapshot,
                             raft_index base_index, uint64_t lag_max);
void raft_snapshot_request(struct raft *raft, const struct raft_message *message);
/* Returns true if `append` was sent before the snapshot that is being installed, and must not be written.
 * An append sent later, or in another term, means that the leader has abandoned the transfer, so this node
 * abandons it too. */
bool raft_snapshot_is_busy(struct raft *raft, const struct raft_message *append);
bool raft_snapshot_is_installing(const struct raft *raft);
void raft_snapshot_abandon(struct raft *raft); /* rejects the pending offer, if any */
enum rk_status raft_snapshot_installed(struct raft *raft, struct raft_entry_id id);
void raft_snapshot_install_failed(struct raft *raft, struct raft_entry_id id);

/* lease.c */
void raft_lease_note_round(struct raft *raft);       /* records the send time of raft->round */
void raft_lease_drop(struct raft *raft);             /* until a later round is acknowledged */
void raft_lease_give_up(struct raft *raft);          /* for the rest of the term */
uint64_t raft_lease_end_ms(const struct raft *raft); /* see raft_view.lease_end_ms */

/* transfer.c */
enum rk_status raft_transfer_start(struct raft *raft, raft_node_id peer);
void raft_transfer_advance(struct raft *raft); /* sends TimeoutNow, or gives up */
void raft_transfer_timeout_now(struct raft *raft, const struct raft_message *message);

#endif
