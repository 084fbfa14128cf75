/* append_queue.h -- the queue of unsent AppendEntries requests for one peer, in log order.
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_APPEND_QUEUE_H
#define RK_NODE_PEER_APPEND_QUEUE_H

#include "base/limits.h"
#include "base/status.h"
#include "raft/message.h"

enum { APPEND_QUEUE_MAX = 2 * RK_INFLIGHT_MAX };

/* A ring buffer; empty when zeroed. */
struct append_queue {
    struct raft_message items[APPEND_QUEUE_MAX];
    uint32_t head;
    uint32_t count;
};

/* Returns false if the queue is full. A message that does not continue the last one empties the queue
 * first, because the core has abandoned the earlier requests. */
RK_MUST_USE bool append_queue_add(struct append_queue *queue, const struct raft_message *message);

/* The queue must not be empty. The result is valid until the queue changes. */
static inline const struct raft_message *append_queue_first(const struct append_queue *queue)
{
    return &queue->items[queue->head];
}

void append_queue_drop(struct append_queue *queue); /* drops the first request */

/* Merges requests at the front, up to the number of entries that one request can hold. The result is the
 * newest of them, extended back to the start of the oldest, so its response acknowledges them all. */
void append_queue_join(struct append_queue *queue);

/* Returns a request for the first request's entries up to `last`. Any later entries stay queued. */
struct raft_message append_queue_take(struct append_queue *queue, struct raft_entry_id last);

#endif
