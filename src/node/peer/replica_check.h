/* replica_check.h -- detects replicas whose state has diverged, and corruption of the state in memory.
 *
 * Each member keeps a history of state digests (digests.h), which is cheap because the maps maintain the digest
 * anyway. The leader names an index in its heartbeats, and the followers respond with their digests at that
 * index. A member that disagrees with a quorum has diverged. The leader notifies it; it records that in the
 * `differs` file and restarts, and then neither serves nor votes until a leader's snapshot has replaced its
 * state. A diverged leader does the same. If no quorum agrees, the leader logs an error and all members continue.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_REPLICA_CHECK_H
#define RK_NODE_PEER_REPLICA_CHECK_H

#include "network/wire.h"
#include "node/common/context.h"
#include "node/peer/digests.h"
#include "statemachine/image/scrub.h"
#include "storage/differs.h"

struct node_peers;
struct peer;

/* A repair is delayed by this much, so that an operator who requested it through this node gets the response. */
enum { NODE_REPAIR_MS = 200 };

struct node_check {
    char *note_path; /* path of the `differs` file; NULL with a memory store */
    struct digests digests;
    raft_index differs;       /* index at which this node was found diverged; 0: none */
    uint64_t repair_since_ms; /* when the leader first requested a repair; 0: never */
    raft_index round_index;   /* leader: index whose digests are being collected; 0: none */
    uint64_t round_since_ms;
    raft_index compared;  /* leader: index of the last finished round */
    raft_index requested; /* follower: the index that the latest heartbeat asked for */
    struct sm_scrub scrub;
    uint64_t scrub_due_ms;
};

void replica_check_open(struct node_check *check, const char *note_path); /* copies the path */
void replica_check_close(struct node_check *check);

/* Reads the `differs` file at startup. */
enum differs replica_check_restore(struct node_check *check);

/* Call this when a snapshot has replaced the state. Clears the digests and the divergence. */
void replica_check_replaced(struct node_check *check, struct node_context *context);

/* Scrubs a part of the state and, on the leader, advances the comparison. */
void replica_check_turn(struct node_check *check, struct node_context *context,
                        struct node_peers *peers);

/* Restarts the process because the item written at `modify_index` is corrupt in memory. The only voter of
 * a cluster reloads the state from its disk; any other node counts as diverged. */
_Noreturn void replica_check_damaged(const struct node_check *check, struct node_context *context,
                                     raft_index modify_index);

/* Leader: fills in a heartbeat, and takes its response. */
void replica_check_request(const struct node_check *check, const struct peer *peer,
                           struct wire_check *ret);
void replica_check_on_response(struct peer *peer, const struct wire_check *response,
                               struct node_context *context);

/* Follower: takes a heartbeat after the core has processed it, and fills in the response. */
void replica_check_on_request(struct node_check *check, struct node_context *context,
                              const struct wire_envelope *envelope);
void replica_check_answer(const struct node_check *check, raft_index index, struct wire_check *ret);

#endif
