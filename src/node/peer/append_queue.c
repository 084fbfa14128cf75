#include "node/peer/append_queue.h"

#include "base/assert.h"

static raft_index last_entry(const struct append_queue *queue)
{
    const uint32_t at = (queue->head + queue->count - 1) % APPEND_QUEUE_MAX;

    return queue->items[at].append_request.entries_last;
}

bool append_queue_add(struct append_queue *queue, const struct raft_message *message)
{
    if (queue->count > 0 && message->append_request.previous.index != last_entry(queue)) {
        queue->count = 0;
    }
    if (queue->count == APPEND_QUEUE_MAX) {
        return false;
    }
    queue->items[(queue->head + queue->count) % APPEND_QUEUE_MAX] = *message;
    queue->count++;
    return true;
}

void append_queue_drop(struct append_queue *queue)
{
    RK_ASSERT(queue->count > 0);
    queue->head = (queue->head + 1) % APPEND_QUEUE_MAX;
    queue->count--;
}

static bool may_join(const struct raft_message *first, const struct raft_message *second)
{
    return first->term == second->term &&
           second->append_request.entries_last - first->append_request.previous.index <=
               RAFT_WRITE_ENTRIES_MAX;
}

void append_queue_join(struct append_queue *queue)
{
    while (queue->count > 1) {
        const struct raft_message *first = append_queue_first(queue);
        struct raft_message *second = &queue->items[(queue->head + 1) % APPEND_QUEUE_MAX];
        if (!may_join(first, second)) {
            return;
        }
        second->append_request.previous = first->append_request.previous;
        append_queue_drop(queue);
    }
}

struct raft_message append_queue_take(struct append_queue *queue, struct raft_entry_id last)
{
    struct raft_append_request *first = &queue->items[queue->head].append_request;
    struct raft_message taken = *append_queue_first(queue);

    RK_ASSERT(queue->count > 0 && last.index >= first->previous.index);
    taken.append_request.entries_last = last.index;
    taken.append_request.entries_count = (uint32_t)(last.index - first->previous.index);
    if (last.index == first->entries_last) {
        append_queue_drop(queue);
    } else {
        first->previous = last;
    }
    return taken;
}
