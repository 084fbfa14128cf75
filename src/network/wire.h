/* wire.h -- encodes and decodes peer messages. Each is a JSON line, followed by binary records for appends
 * and forwarded writes. Layouts: docs/internals/wire-format.md.
 *
 * Input is untrusted. Before any state changes, the decoders check sizes, counts, ranges and CRCs, and
 * that entries have consecutive indexes and non-decreasing terms. The decoders are fuzzed.
 *
 * Thread: any; no state. Decoded bytes point into the body. */
#ifndef RK_NETWORK_WIRE_H
#define RK_NETWORK_WIRE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"
#include "raft/message.h"
#include "raft/types.h"

/* Heartbeat fields with which replicas compare their states. A zero field is absent. */
struct wire_check {
    raft_index index; /* log index whose state digest is requested or returned */
    uint64_t digest;  /* response: the state digest at `index` */
    /* Index at which the follower diverged. In a response, it confirms that it neither serves nor votes. */
    raft_index differs;
    bool is_repair; /* request: an operator asked to discard and refetch the state */
};

/* The max-state-size of a member. A heartbeat carries the smallest of all voters, and its response
 * carries the sender's own. */
struct wire_quota {
    uint64_t limit; /* bytes; 0: not reported */
    raft_node_id member;
};

/* The free space on a member's disk. */
enum wire_disk {
    WIRE_DISK_UNKNOWN = 0,
    WIRE_DISK_HAS_ROOM = 1,
    WIRE_DISK_NEARLY_FULL = 2,
    /* Nearly full too, but with a reserve for some commands (node/propose/disk_room.h). */
    WIRE_DISK_TAKES_DELETIONS = 3,
    WIRE_DISK_TAKES_UPKEEP = 4,
};

/* What a follower has been waiting for, if that takes far too long. */
enum wire_stall { WIRE_STALL_NONE = 0, WIRE_STALL_DISK = 1, WIRE_STALL_LEADER = 2 };

/* Part of every request and response. A zero cluster ID means that the sender has no cluster yet. */
struct wire_envelope {
    uint64_t cluster_high;
    uint64_t cluster_low;
    raft_node_id from;
    raft_node_id to;
    uint64_t from_incarnation;
    uint64_t process;             /* drawn when the sender started */
    uint32_t protocol;            /* RK_PROTOCOL_VERSION */
    uint32_t election_timeout_ms; /* the sender's value of this cluster-wide setting */
    uint32_t feature_level;       /* highest that the sender supports; 0: not stated */
    struct wire_check check;      /* only in heartbeats and their responses */
    struct wire_quota quota;      /* likewise */
    uint64_t wall_ms;   /* the sender's Unix time, in heartbeat responses; 0: not reported */
    uint8_t encryption; /* likewise and in handshakes, its enum encryption_state */
    uint8_t disk;       /* likewise, its enum wire_disk */
    uint64_t delay_ms;  /* likewise, how long requests wait in its queues */
    uint64_t findings;  /* likewise, its own problems; see findings_summary() */
    uint8_t stall;      /* likewise, its enum wire_stall */
};

/* Reads only the envelope of any peer message. Returns false if it is invalid. */
RK_MUST_USE bool wire_decode_envelope(struct rk_bytes body, struct wire_envelope *ret);

/* The log's chain hash at the `previous` entry of an append request. */
struct wire_append_extra {
    uint64_t previous_chain;
};

/* In all messages, numbers are below 2^53 (asserted when encoding, checked when decoding). Cluster IDs,
 * incarnations, chain hashes and fingerprints use all 64 bits. Decoders set `reason` to NULL on success,
 * or to an error message that is valid until the thread's next decode.
 *
 * This function encodes requests and responses of /raft/vote, /raft/append (including heartbeats) and
 * /raft/timeout-now. It takes term, from and to from `message`, not from the envelope, and does not send
 * `request` or `after_write`. For an append request, `frames` follows the JSON line and must be the sealed
 * frames that entries_count and entries_last describe (asserted). For other types, `extra` may be NULL. */
void wire_encode_message(const struct wire_envelope *envelope, const struct raft_message *message,
                         const struct wire_append_extra *extra, struct rk_bytes frames,
                         struct rk_buf *buf);

/* Returns the URL path for a request type: "/raft/vote", "/raft/append" or "/raft/timeout-now". */
const char *wire_path(enum raft_message_type type);

struct wire_message {
    struct wire_envelope envelope;
    struct raft_message message; /* append_request.entries points to `entries` */
    struct wire_append_extra extra;
    /* The frames point into the body. `config` is NULL, because the node decodes configurations. */
    struct raft_entry entries[RAFT_WRITE_ENTRIES_MAX];
};
/* The message type must match `is_request`, and `path` unless that is NULL. `from`, `to` and a request's
 * term must be nonzero. Frames must follow `previous` without gaps, have non-decreasing terms up to
 * message.term, and continue the hash chain from previous_chain. Errors: RK_INVALID (also for another
 * protocol version), RK_CORRUPT (a frame fails its check); *ret is then undefined. */
RK_MUST_USE enum rk_status wire_decode_message(struct rk_bytes body, const char *path,
                                               bool is_request, struct wire_message *ret,
                                               const char **reason);

/* GET /raft/identity: the responding node's identity and its view of the cluster. */
struct wire_identity {
    struct wire_envelope envelope; /* the cluster ID and `from` are 0 until assigned */
    char node_name[RK_NODE_NAME_SIZE_MAX + 1];
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    char client_address[RK_ADDRESS_SIZE_MAX + 1];
    bool is_forming;    /* has a new data directory and can bootstrap a cluster */
    bool knows_cluster; /* has heard that its cluster exists, even if it has no cluster ID */
    uint64_t formation; /* fingerprint of its initial-cluster option */
    raft_term term;
    raft_node_id leader;
    /* For a request with ?name=N: member N according to the responder's configuration. */
    bool asked_is_member;
    uint64_t asked_incarnation; /* 0: not seen yet */
    raft_node_id asked_id;      /* 0 if N is not a member */
    bool asked_is_there;        /* the committed configuration has N at the address that N gave */
    bool asked_needs_key;       /* the leader admits N only if it encrypts its files */
    bool asked_answers;         /* N answered the responder's latest check of that address */
    uint64_t asked_process;     /* with asked_answers: the process that answered */
    uint64_t asked_checks;      /* how many such checks the responder has finished */
    char leader_address[RK_ADDRESS_SIZE_MAX + 1]; /* "" if unknown */
    uint32_t cluster_level; /* feature level that members must support; 0: not reported */
};
void wire_encode_identity(const struct wire_identity *identity, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_identity(struct rk_bytes body, struct wire_identity *ret,
                                                const char **reason); /* RK_INVALID */

/* POST /raft/read-index: both the request and the response. */
struct wire_read_index {
    struct wire_envelope envelope;
    raft_term term;
    bool is_probe;         /* request: no client waits for it */
    enum rk_status status; /* response: RK_OK, RK_NOT_LEADER, RK_BUSY, ... */
    raft_index read_index; /* response, with RK_OK */
};
void wire_encode_read_index(const struct wire_read_index *read_index, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_read_index(struct rk_bytes body, struct wire_read_index *ret,
                                                  const char **reason); /* RK_INVALID */

/* POST /raft/monitor: the request is only an envelope, and the response is empty. */
void wire_encode_monitor(const struct wire_envelope *envelope, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_monitor(struct rk_bytes body, struct wire_envelope *ret,
                                               const char **reason); /* RK_INVALID */

/* POST /raft/forward: client writes that a follower forwards to the leader. Each is a u32 size and a frame
 * payload (type, version, body, CRC) without the frame header. The response has one status and one result
 * per write, in order. */
struct wire_forward {
    struct wire_envelope envelope;
    uint32_t count; /* 1 .. RK_FORWARD_ITEMS_MAX */
    struct rk_bytes payloads[RK_FORWARD_ITEMS_MAX];
};
void wire_encode_forward(const struct wire_forward *forward, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_forward(struct rk_bytes body, struct wire_forward *ret,
                                               const char **reason); /* RK_INVALID, RK_CORRUPT */

/* POST /raft/admin: a complete administrative HTTP request, forwarded to the leader. */
enum { WIRE_METHOD_SIZE_MAX = 8 };
struct wire_admin {
    struct wire_envelope envelope;
    char method[WIRE_METHOD_SIZE_MAX + 1];
    struct rk_bytes target; /* raw request target; not NUL-terminated */
    struct rk_bytes author; /* for the journal */
    struct rk_bytes body;
};
void wire_encode_admin(const struct wire_admin *admin, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_admin(struct rk_bytes body, struct wire_admin *ret,
                                             const char **reason); /* RK_INVALID */

struct wire_admin_answer {
    struct wire_envelope envelope;
    enum rk_status status; /* RK_OK: see below; RK_NOT_LEADER: not done, try another node */
    uint32_t http_status;  /* 200 .. 599; 0 if there is no response */
    bool is_json;
    bool is_unknown; /* the outcome is unknown */
    struct rk_bytes body;
};
void wire_encode_admin_answer(const struct wire_admin_answer *answer, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_admin_answer(struct rk_bytes body,
                                                    struct wire_admin_answer *ret,
                                                    const char **reason); /* RK_INVALID */

/* POST /raft/snapshot: InstallSnapshot (RAFT_SNAPSHOT_REQUEST) with a chunk of the file. A request without
 * a chunk asks how much the follower has already received. */
enum { WIRE_SNAPSHOT_CONFIG_SIZE_MAX = 64 * 1024 };
struct wire_snapshot {
    struct wire_envelope envelope;
    raft_term term;
    struct raft_entry_id last; /* last entry included in the snapshot */
    raft_index config_index;
    uint64_t sequence;
    uint64_t size;   /* size of the file, in bytes */
    uint64_t digest; /* digest of the file */
    uint64_t offset; /* offset of the piece; offset + piece.size <= size */
    struct rk_bytes config;
    struct rk_bytes piece;
};
void wire_encode_snapshot(const struct wire_snapshot *snapshot, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_snapshot(struct rk_bytes body, struct wire_snapshot *ret,
                                                const char **reason); /* RK_INVALID */

struct wire_snapshot_answer {
    struct wire_envelope envelope;
    raft_term term;
    uint64_t sequence; /* copied from the request */
    bool is_over;      /* true: finished, see accepted and match; false: see offset */
    bool accepted;
    raft_index match;
    uint64_t offset; /* bytes of the file received so far */
};
void wire_encode_snapshot_answer(const struct wire_snapshot_answer *answer, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_snapshot_answer(struct rk_bytes body,
                                                       struct wire_snapshot_answer *ret,
                                                       const char **reason); /* RK_INVALID */

enum { WIRE_RESULT_SIZE_MAX = (2 << 20) + 64 };
struct wire_forward_item {
    /* RK_OK: applied, see `result`. RK_UNKNOWN: appended, outcome unknown. Otherwise: never appended. */
    enum rk_status status;
    struct rk_bytes result; /* borrowed; encoded by the state machine */
};
struct wire_forward_answer {
    struct wire_envelope envelope;
    raft_term term;
    uint32_t count;
    struct wire_forward_item items[RK_FORWARD_ITEMS_MAX];
};
void wire_encode_forward_answer(const struct wire_forward_answer *answer, struct rk_buf *buf);
RK_MUST_USE enum rk_status wire_decode_forward_answer(struct rk_bytes body,
                                                      struct wire_forward_answer *ret,
                                                      const char **reason); /* RK_INVALID */

#endif
