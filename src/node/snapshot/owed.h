/* owed.h -- the answer that this node owes to who offers it a snapshot. The core says whether it is over with the
 * offer, at once or once a write is durable; else what is there of the file is the answer. Only the latest offer
 * is owed one. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_OWED_H
#define RK_NODE_SNAPSHOT_OWED_H

#include "network/wire.h"
#include "node/common/context.h"
#include "raft/raft.h"

struct http_exchange;
struct node;

/* Zeroed: nobody has asked. */
struct owed_answer {
    struct http_exchange *exchange; /* NULL: none is owed */
    raft_node_id from;
    raft_term term;
    uint64_t sequence;
    bool is_stepping; /* the core looks at the offer, and has this to say: */
    bool is_over;
    struct raft_message over;
};

/* An offer has come: the one before it is over. `offset`, here and below: so much of the file is there. */
void owed_begin(struct owed_answer *owed, struct http_exchange *exchange,
                const struct wire_snapshot *question, uint64_t offset, struct node *node);
/* The offer goes through the core. False: it is over, and answered. */
RK_MUST_USE bool owed_step(struct owed_answer *owed, const struct node_context *context,
                           const struct wire_snapshot *question,
                           const struct membership *membership, uint64_t offset, struct node *node);
/* More is wanted. Nothing happens if no answer is owed. */
void owed_more(struct owed_answer *owed, uint64_t offset, struct node *node);
/* The core's answer: it is over, one way or the other. */
void owed_over(struct owed_answer *owed, const struct raft_message *message, uint64_t offset,
               struct node *node);

#endif
