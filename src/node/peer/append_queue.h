/* append_queue.h -- appends to one peer that wait to be sent, in the order of their entries. Thread: the
 * owner's. */
#ifndef RK_NODE_PEER_APPEND_QUEUE_H
#define RK_NODE_PEER_APPEND_QUEUE_H

#include "base/limits.h"
#include "base/status.h"
#include "raft/message.h"

enum { APPEND_QUEUE_MAX = 2 * RK_INFLIGHT_MAX };

/* Zeroed: empty. A ring. */
struct append_queue {
    struct raft_message items[APPEND_QUEUE_MAX];
    uint32_t head;
    uint32_t count;
};

/* What does not follow the last one begins anew: the core has given up those before, and they are dropped.
 * False: there is no room, and the message is not taken. */
RK_MUST_USE bool append_queue_add(struct append_queue *queue, const struct raft_message *message);

/* The queue is not empty. Lent until it changes. */
static inline const struct raft_message *append_queue_first(const struct append_queue *queue)
{
    return &queue->items[queue->head];
}

void append_queue_drop(struct append_queue *queue); /* the first one */

/* The first ones become one, as far as an append can hold their entries: the latest of them, reaching back to
 * where the first began. Its answer stands for all. */
void append_queue_join(struct append_queue *queue);

/* The entries of the first one up to `last`, as the append that is sent now. The rest of them, if any, stays
 * as an append of its own. */
struct raft_message append_queue_take(struct append_queue *queue, struct raft_entry_id last);

#endif
