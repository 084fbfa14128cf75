/* message.h -- the Raft RPC messages (dissertation, Figure 3.1).
 *
 * The transport numbers each incoming request, and the core copies that number (`request`) into the
 * response so that the transport can match the two. Every request gets exactly one response, which may be
 * delayed until a write is durable. */
#ifndef RK_RAFT_MESSAGE_H
#define RK_RAFT_MESSAGE_H

#include <stdbool.h>

#include "raft/types.h"

enum raft_message_type {
    RAFT_VOTE_REQUEST = 1,
    RAFT_VOTE_RESPONSE = 2,
    RAFT_APPEND_REQUEST = 3,
    RAFT_APPEND_RESPONSE = 4,
    RAFT_HEARTBEAT_REQUEST = 5,
    RAFT_HEARTBEAT_RESPONSE = 6,
    RAFT_TIMEOUT_NOW = 7, /* leadership transfer (3.10); no response */
    RAFT_SNAPSHOT_REQUEST = 8,
    RAFT_SNAPSHOT_RESPONSE = 9,
};

/* RequestVote (3.4) and PreVote (9.6). */
struct raft_vote_request {
    bool pre_vote;             /* message.term is then the term it would campaign in */
    bool transfer;             /* leadership transfer; overrides stickiness (4.2.3) */
    struct raft_entry_id last; /* the candidate's last entry */
    uint64_t campaign;         /* echoed, so that responses to earlier campaigns are ignored */
};

struct raft_vote_response {
    bool pre_vote;
    bool granted;
    raft_term request_term; /* echoed, since a pre-vote does not raise the voter's own term */
    uint64_t campaign;
};

/* AppendEntries (3.5) for entries previous.index + 1 .. entries_last. In outgoing messages, `entries` is
 * NULL: the node adds the data, and may split the message. In incoming messages, `entries` holds the
 * decoded entries that follow `previous`. */
struct raft_append_request {
    struct raft_entry_id previous;
    raft_index leader_commit;
    raft_index entries_last; /* equals previous.index in an empty probe */
    const struct raft_entry *entries;
    uint32_t entries_count;
    uint64_t sequence; /* increases per leader and peer; detects stale responses */
};

struct raft_append_response {
    bool accepted;
    raft_index match;    /* accepted: previous.index + entries_count of that request, durable */
    raft_index previous; /* refused: previous.index of that request */
    struct raft_entry_id hint; /* refused: the greatest entry that may match (conflict hint) */
    uint64_t sequence;         /* echoed */
};

/* Asserts leadership and confirms reads. It has no entries, and is never queued behind entries. */
struct raft_heartbeat_request {
    raft_index commit; /* at most the peer's match_index, so only verified entries commit */
    uint64_t round;    /* increasing round number that confirms reads (6.4) */
    bool is_leaseless; /* the leader holds no lease at any time in this term */
};

struct raft_heartbeat_response {
    uint64_t round;  /* echoed */
    raft_index last; /* the peer's last durable index; lets the leader detect lost entries */
    raft_index commit_index;
    raft_index last_applied; /* for status only */
    bool is_recovering;      /* the peer has lost log entries and does not vote */
};

/* InstallSnapshot (5.3). The message only offers the snapshot; the node transfers the file in chunks.
 * `snapshot` is valid until the next step if outgoing, and is borrowed for one step if incoming. */
struct raft_snapshot_request {
    const struct raft_snapshot *snapshot;
    uint64_t sequence; /* shared with appends; a later append cancels the offer */
};

/* Sent once the snapshot is installed and durable, or turns out to be unnecessary, or fails. */
struct raft_snapshot_response {
    bool accepted;
    raft_index match;  /* if accepted, the durable log matches the leader's up to here */
    uint64_t sequence; /* echoed */
};

struct raft_message {
    enum raft_message_type type;
    raft_node_id from;
    raft_node_id to;
    raft_term term;       /* the sender's term, or the proposed term in a pre-vote request */
    uint64_t request;     /* the transport's request number; 0 in an outgoing request */
    uint64_t after_write; /* outgoing: send once this write is durable; 0: immediately */
    union {
        struct raft_vote_request vote_request;
        struct raft_vote_response vote_response;
        struct raft_append_request append_request;
        struct raft_append_response append_response;
        struct raft_heartbeat_request heartbeat_request;
        struct raft_heartbeat_response heartbeat_response;
        struct raft_snapshot_request snapshot_request;
        struct raft_snapshot_response snapshot_response;
    };
};

#endif
