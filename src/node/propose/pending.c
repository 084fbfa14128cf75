#include "node/propose/pending.h"

#include "base/assert.h"

void pending_init(struct pending *pending)
{
    rk_ring_init(&pending->items, sizeof(struct pending_item));
}

void pending_done(struct pending *pending)
{
    rk_ring_done(&pending->items);
}

uint32_t pending_count(const struct pending *pending)
{
    return pending->items.count;
}

void pending_add(struct pending *pending, struct raft_entry_id id, struct origin origin)
{
    const struct pending_item *last = pending_last(pending);

    RK_ASSERT(last == NULL || last->id.index < id.index);
    rk_ring_push(&pending->items, &(struct pending_item){.id = id, .origin = origin});
}

const struct pending_item *pending_first(const struct pending *pending)
{
    return rk_ring_first(&pending->items);
}

void pending_drop_first(struct pending *pending)
{
    rk_ring_drop_first(&pending->items);
}

const struct pending_item *pending_last(const struct pending *pending)
{
    return rk_ring_last(&pending->items);
}

void pending_drop_last(struct pending *pending)
{
    rk_ring_drop_last(&pending->items);
}
