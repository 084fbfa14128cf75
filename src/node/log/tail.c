#include "node/log/tail.h"

#include "base/assert.h"
#include "base/heap.h"

enum { TAIL_SLOTS_MIN = 1024 };

static struct tail_entry *slot_of(const struct tail *tail, raft_index index)
{
    return &tail->slots[index & (tail->slots_count - 1)];
}

void tail_init(struct tail *tail, struct raft_entry_id last, uint64_t chain)
{
    *tail = (struct tail){
        .first = last.index + 1,
        .last = last.index,
        .chain_before = chain,
        .term_before = last.term,
        .slots = rk_heap_zalloc(TAIL_SLOTS_MIN, sizeof(struct tail_entry)),
        .slots_count = TAIL_SLOTS_MIN,
    };
}

/* A block can be much larger than its frames, so it counts in full, but only once for all of its entries.
 * `entry` itself must not be included in the block's cached_count. */
static uint64_t cost_of(const struct tail_entry *entry)
{
    const struct block *block = entry->block;

    return sizeof(*entry) + (block->cached_count > 0 ? 0 : TAIL_BLOCK_COST + block->capacity);
}

static void slot_drop(struct tail *tail, struct tail_entry *slot)
{
    slot->block->cached_count--;
    tail->bytes -= cost_of(slot);
    block_unref(slot->block);
    *slot = (struct tail_entry){0};
}

void tail_done(struct tail *tail)
{
    if (tail->slots == NULL) {
        return;
    }
    for (raft_index i = tail->first; i <= tail->last; i++) {
        slot_drop(tail, slot_of(tail, i));
    }
    rk_heap_free(tail->slots);
    *tail = (struct tail){0};
}

const struct tail_entry *tail_get(const struct tail *tail, raft_index index)
{
    if (index < tail->first || index > tail->last) {
        return NULL;
    }
    return slot_of(tail, index);
}

bool tail_chain(const struct tail *tail, raft_index index, uint64_t *ret)
{
    if (index + 1 == tail->first) {
        *ret = tail->chain_before;
        return true;
    }
    const struct tail_entry *entry = tail_get(tail, index);
    if (entry == NULL) {
        return false;
    }
    *ret = entry->chain;
    return true;
}

uint64_t tail_bytes_after(const struct tail *tail, raft_index index)
{
    if (index >= tail->last) {
        return 0;
    }
    const struct tail_entry *next = slot_of(tail, index < tail->first ? tail->first : index + 1);
    return tail->end - next->end + next->frame.size;
}

static void tail_resize(struct tail *tail, uint64_t slots_count)
{
    struct tail other = *tail;

    other.slots_count = slots_count;
    other.slots = rk_heap_zalloc(slots_count, sizeof(struct tail_entry));
    for (raft_index i = tail->first; i <= tail->last; i++) {
        *slot_of(&other, i) = *slot_of(tail, i);
    }
    rk_heap_free(tail->slots);
    *tail = other;
}

void tail_append(struct tail *tail, const struct tail_entry *entry)
{
    if (tail->last + 1 - tail->first == tail->slots_count) {
        tail_resize(tail, tail->slots_count * 2);
    }
    tail->bytes += cost_of(entry);
    entry->block->cached_count++;
    tail->last++;
    tail->end += entry->frame.size;
    *slot_of(tail, tail->last) = *entry;
    slot_of(tail, tail->last)->end = tail->end;
    block_ref(entry->block);
}

void tail_truncate(struct tail *tail, raft_index index)
{
    RK_ASSERT(index >= tail->first);
    while (tail->last >= index) {
        tail->end -= slot_of(tail, tail->last)->frame.size;
        slot_drop(tail, slot_of(tail, tail->last));
        tail->last--;
    }
}

static bool tail_may_drop(const struct tail *tail, raft_index index, raft_index settled)
{
    const uint64_t kept = tail->first <= settled ? TAIL_BYTES_SETTLED : TAIL_BYTES_KEPT;

    return tail->bytes > kept && tail->first <= index && tail->first <= tail->last;
}

void tail_trim(struct tail *tail, raft_index index, raft_index settled)
{
    while (tail_may_drop(tail, index, settled)) {
        struct tail_entry *slot = slot_of(tail, tail->first);
        tail->chain_before = slot->chain;
        tail->term_before = slot->term;
        slot_drop(tail, slot);
        tail->first++;
    }
    if (tail->slots_count > TAIL_SLOTS_MIN &&
        tail->last + 1 - tail->first < tail->slots_count / 8) {
        tail_resize(tail, tail->slots_count / 2);
    }
}
