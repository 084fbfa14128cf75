/* outbox.h -- holds Raft messages, such as votes and acknowledgments, until the write that they depend on is
 * durable (dissertation 3.8).
 *
 * It is a FIFO queue: after_write never decreases, so messages are released in the order in which they were
 * added.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LOG_OUTBOX_H
#define RK_NODE_LOG_OUTBOX_H

#include <stdint.h>

#include "base/ring.h"
#include "raft/message.h"

struct outbox {
    struct rk_ring messages; /* holds struct raft_message */
};

void outbox_init(struct outbox *outbox);
void outbox_done(struct outbox *outbox);

/* message->after_write must not be lower than that of the previous message. */
void outbox_hold(struct outbox *outbox, const struct raft_message *message);

/* Removes the next message whose write is durable, or returns NULL. It is valid until the next call. */
const struct raft_message *outbox_take(struct outbox *outbox, uint64_t durable_write);

#endif
