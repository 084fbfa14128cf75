/* lock_slots.h -- `raftkv lock --limit N`, which lets N sessions hold a name at once.
 *
 * Each holder locks one of the keys NAME/.slots/1-of-N to N-of-N. Only the holder of the gate, NAME/.slots/next, may take a
 * slot, and it unlocks the gate in the same transaction. The gate's queue thus orders the waiters, and its holder can
 * rely on what it reads about the limit in use.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). */
#ifndef RK_CLI_KV_LOCK_SLOTS_H
#define RK_CLI_KV_LOCK_SLOTS_H

#include "base/limits.h"
#include "base/text/slot_key.h"
#include "cli/kv/lock_queue.h"

struct lock_slots {
    uint32_t limit;
    uint32_t other_limit; /* with which the name is in use, or 0 */
    const char *value;    /* for the slot's key, or NULL */
    bool is_past_gate;    /* the session was last seen to hold the gate or a slot */
    bool has_delay;       /* a free slot was refused. Nothing reports the end of its lock delay. */
    uint64_t index;       /* of the last listing */
    char gate[RK_KEY_SIZE_MAX + 1];
    char slot[RK_KEY_SIZE_MAX + 1];
};

/* Points lock->key at the gate, and takes over lock->value. The name must leave room for LOCK_SLOTS_SUFFIX_SIZE bytes. */
void lock_slots_init(struct lock_slots *slots, struct lock *lock, uint32_t limit);

/* Like lock_queue_take(). After LOCK_YES, lock->key is the slot. Returns LOCK_REFUSED if it sets slots->other_limit. */
enum lock_answer lock_slots_take(struct lock_slots *slots, struct lock_queue *queue,
                                 struct lock *lock, uint64_t until_ms);

#endif
