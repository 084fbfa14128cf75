/* replica_check.h -- whether the replicas hold the same, and the faults that tests put into one.
 *
 * Each member keeps the digest of its state at every NODE_CHECK_EVERY-th entry, the last few of them
 * (digests.h): the digest is a sum that the maps keep anyway. The leader names an index in its heartbeats, the
 * others answer what they had there, and those who are not with a quorum differ: each is told, notes it down
 * on its disk, and begins anew as a process that neither serves nor votes until a snapshot of a leader has
 * taken the place of its state. A leader that is the odd one does the same to itself. Where no quorum
 * agrees nobody can tell who is right: the log says so, and all go on.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_REPLICA_CHECK_H
#define RK_NODE_PEER_REPLICA_CHECK_H

#include "network/wire.h"
#include "node/common/context.h"
#include "node/peer/digests.h"
#include "statemachine/image/scrub.h"
#include "storage/differs.h"

struct node;
struct node_peers;
struct peer;

enum {
    NODE_REPAIR_MS = 200, /* until what was asked for is answered, to who asked for it here */
    NODE_SCRUB_MS = 100,  /* between two looks at what is in memory ... */
    NODE_SCRUB_BYTES = 256 << 10, /* ... of so much */
};

struct node_check {
    char *note_path; /* of the note that this node's state differs; NULL: it has no disk */
    struct digests digests;
    raft_index differs;       /* this node's state was found to differ there; 0: it was not */
    uint64_t repair_since_ms; /* the leader has said that an operator wants it; 0: it did not */
    raft_index asked;         /* leader: the others are asked for their digest there; 0: nowhere */
    uint64_t asked_since_ms;
    raft_index judged; /* leader: the last that was compared */
    struct sm_scrub scrub;
    uint64_t scrub_due_ms;
};

void replica_check_open(struct node_check *check, const char *note_path); /* which is copied */
void replica_check_close(struct node_check *check);
/* What the node knows of itself since before this start. */
enum differs replica_check_restore(struct node_check *check);
/* A leader's snapshot is the state now. */
void replica_check_replaced(struct node_check *check, struct node *node);
void replica_check_turn(struct node_check *check, const struct node_context *context,
                        struct node_peers *peers, struct sm *sm, struct node *node);

/* Notes down that this node's state differs, or is to be made anew, and ends it for another start. */
_Noreturn void replica_check_begin_anew(const struct node_check *check, raft_index index,
                                        bool is_repair, struct node *node);
/* What that entry wrote is not in memory as it was written. A node alone reads its state from its disk
 * again: nobody else has it. */
_Noreturn void replica_check_damaged(const struct node_check *check,
                                     const struct node_context *context, raft_index modify_index,
                                     struct node *node);
/* The same, where the node is a name. */
_Noreturn void node_check_damaged(struct node *node, raft_index modify_index);

/* Heartbeats: what the leader asks of a peer, what it was answered; here what was asked, after the core
 * has taken it, and the answer. */
void replica_check_ask(const struct node_check *check, const struct peer *peer,
                       struct wire_check *ret);
void replica_check_heard(struct peer *peer, const struct wire_check *said, struct node *node);
void replica_check_question(struct node_check *check, const struct node_context *context,
                            const struct wire_envelope *envelope, struct node *node);
void replica_check_answer(const struct node_check *check, raft_index asked, struct wire_check *ret);

/* replica_check_round.c: on the leader, one comparison after the other. */
void replica_check_round_turn(struct node_check *check, const struct node_context *context,
                              struct node_peers *peers, struct node *node);

#ifdef RK_TEST_HOOKS
/* hooks.c: after each turn; what is applied in the place of the command. */
void node_hook_turn(struct node *node);
struct rk_bytes node_hook_command(struct node *node, struct rk_bytes command);
#endif

#endif
