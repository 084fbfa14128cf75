#include "node/log/chain.h"

#include "base/assert.h"
#include "base/frame.h"

static uint64_t last_chain(const struct tail *tail)
{
    uint64_t chain = 0;
    const bool is_known = tail_chain(tail, tail->last, &chain);

    RK_ASSERT(is_known);
    return chain;
}

uint64_t chain_seal(const struct tail *tail, struct cluster_time *time, uint64_t now_ms,
                    const struct raft_entry *entry)
{
    uint8_t *frame = (uint8_t *)(uintptr_t)entry->frame.data; /* a proposal is writable */
    const struct rk_frame_place place = {
        .term = entry->id.term,
        .index = entry->id.index,
        .time_ms = cluster_time_ms(time, now_ms),
        .chain_previous = last_chain(tail),
    };

    cluster_time_note(time, place.time_ms, now_ms);
    return rk_frame_seal(frame, entry->frame.size, &place);
}

bool chain_follows(const struct tail *tail, struct cluster_time *time, uint64_t now_ms,
                   const struct raft_entry *entry, uint64_t *ret_chain)
{
    struct rk_frame frame;
    uint32_t size = 0;

    if (rk_frame_read(entry->frame, &frame, &size) != RK_OK) {
        return false;
    }
    cluster_time_note(time, frame.time_ms, now_ms);
    *ret_chain = frame.chain;
    return frame.term == entry->id.term && frame.index == entry->id.index &&
           frame.chain == rk_frame_chain(last_chain(tail), &frame);
}

/* Returns the ID and chain hash of the entry at `index` according to the append. The core accepted
 * the append because the local log matches up to that entry. */
static struct raft_entry_id matching_entry(const struct wire_message *decoded, raft_index index,
                                           uint64_t *ret_chain)
{
    const struct raft_append_request *append = &decoded->message.append_request;

    RK_ASSERT(index >= append->previous.index);
    *ret_chain = decoded->extra.previous_chain;
    if (index == append->previous.index) {
        return append->previous;
    }
    const struct raft_entry *entry = &append->entries[index - append->previous.index - 1];
    struct rk_frame frame;
    uint32_t size = 0;
    const enum rk_status status = rk_frame_read(entry->frame, &frame, &size);
    RK_ASSERT(status == RK_OK && entry->id.index == index); /* the decoder has verified both */
    *ret_chain = frame.chain;
    return entry->id;
}

/* Uncommitted entries from before a restart are only on disk. If the truncation starts among them,
 * the tail restarts after the last matching entry. */
void chain_truncate(struct tail *tail, raft_index from, const struct wire_message *append)
{
    if (from >= tail->first) {
        tail_truncate(tail, from);
        return;
    }
    uint64_t chain = 0;
    const struct raft_entry_id last = matching_entry(append, from - 1, &chain);
    tail_done(tail);
    tail_init(tail, last, chain);
}
