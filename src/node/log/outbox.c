#include "node/log/outbox.h"

#include "base/assert.h"

void outbox_init(struct outbox *outbox)
{
    rk_ring_init(&outbox->messages, sizeof(struct raft_message));
}

void outbox_done(struct outbox *outbox)
{
    rk_ring_done(&outbox->messages);
}

void outbox_hold(struct outbox *outbox, const struct raft_message *message)
{
    const struct raft_message *last = rk_ring_last(&outbox->messages);

    RK_ASSERT(message->after_write > 0);
    RK_ASSERT(last == NULL || last->after_write <= message->after_write);
    rk_ring_push(&outbox->messages, message);
}

const struct raft_message *outbox_take(struct outbox *outbox, uint64_t durable_write)
{
    const struct raft_message *first = rk_ring_first(&outbox->messages);

    if (first == NULL || first->after_write > durable_write) {
        return NULL;
    }
    rk_ring_drop_first(&outbox->messages);
    return first;
}
