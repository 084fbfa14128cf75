/* sending.h -- the leader's side of InstallSnapshot (diss. 5): the file in pieces, one on its way to a peer at a
 * time, each with the whole offer. The peer says how much it has, so nothing here needs to be remembered over a
 * break: after one the core offers again, and the transfer goes on from the peer's word.
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_SENDING_H
#define RK_NODE_SNAPSHOT_SENDING_H

#include "network/link.h"
#include "node/common/context.h"
#include "raft/raft.h"
#include "snapshots/work.h"

struct node;
struct node_peers;
struct outgoing;
struct peer;

enum {
    SENDING_TIMEOUT_MS = 10 * 1000,     /* a piece is answered within */
    SENDING_REFUSED_MS = 1000,          /* before a peer that could not take one is sent it again */
    SENDING_REFUSED_MAX_MS = 30 * 1000, /* the same, after several; it doubles */
    SENDING_POLL_MS = 20,               /* between two questions whether the state is built */
};

/* A snapshot on its way to a peer: what the core offered, and how far the file has come. */
struct node_sending {
    bool is_active;
    raft_term term;
    uint64_t sequence;
    struct snap_ref ref;
    bool is_asked;      /* the peer has said how much it has */
    uint64_t offset;    /* it has so much */
    bool is_busy;       /* a piece is being read, or on its way */
    uint64_t due_ms;    /* nothing leaves before */
    bool is_failed_due; /* the core is told at the end of the turn */
};

/* The core offers the peer a snapshot. */
void sending_begin(struct peer *peer, const struct node_context *context,
                   const struct raft_message *offer, struct node *node);
/* A SNAP_PIECE has come back: what is sent next. */
void sending_read(const struct node_context *context, const struct snap_job *job,
                  struct node *node);
/* What came back for a piece. */
void sending_answered(const struct node_context *context, const struct outgoing *outgoing,
                      const struct link_result *result, struct node *node);

void sending_turn(struct node_peers *peers, const struct node_context *context, struct node *node);
uint64_t sending_deadline_ms(const struct node_peers *peers, const struct node_context *context);
/* A peer is being sent that one. */
bool sending_uses(const struct node_peers *peers, struct raft_entry_id id);

#endif
