#include "cli/kv/lock_slots.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/min.h"

enum {
    DELAY_POLL_MS = 250,
    WAIT_MS = 2000, /* of one listing, so that a silent node does not hold up the queue for long */
};

void lock_slots_init(struct lock_slots *slots, struct lock *lock, uint32_t limit)
{
    *slots = (struct lock_slots){.limit = limit, .value = lock->value};
    (void)snprintf(slots->gate, sizeof(slots->gate), "%s" LOCK_SLOTS_FOLDER LOCK_SLOTS_GATE,
                   lock->name);
    lock->key = slots->gate;
    lock->value = NULL;
}

static void slot_choose(struct lock_slots *slots, struct lock *lock, uint32_t number)
{
    (void)snprintf(slots->slot, sizeof(slots->slot), "%s" LOCK_SLOTS_FOLDER "%u-of-%u", lock->name,
                   number, slots->limit);
    lock->key = slots->slot;
    lock->value = slots->value;
}

/* Returns LOCK_YES if the session holds a slot, as after a lost response. Sets is_held[] for the slots of other sessions. */
static enum lock_answer slots_read(struct lock_slots *slots, struct lock *lock, uint64_t wait_ms,
                                   bool is_held[LOCK_SLOTS_MAX + 1])
{
    char folder[RK_KEY_SIZE_MAX + 1];

    (void)snprintf(folder, sizeof(folder), "%s" LOCK_SLOTS_FOLDER, lock->name);
    const enum lock_answer answer = lock_list(lock, folder, &slots->index, wait_ms);
    if (answer != LOCK_YES) {
        return answer;
    }
    const json_t *entries = call_json(&lock->call);
    slots->is_past_gate = false;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        const char *holder = reply_text(entry, "Session");
        const char *slash = strrchr(reply_text(entry, "Key"), '/');
        const bool is_own = strcmp(holder, lock->session) == 0;
        uint32_t number = 0;
        const uint32_t limit = slash != NULL ? lock_slot_parse(slash + 1, &number) : 0;
        slots->is_past_gate |= is_own;
        if (limit == slots->limit && is_own) {
            slot_choose(slots, lock, number);
            lock->fence = reply_take_number(entry, "ModifyIndex");
            return LOCK_YES;
        }
        if (limit != 0 && *holder != '\0') {
            is_held[number] = true;
            slots->other_limit = limit != slots->limit ? limit : slots->other_limit;
        }
    }
    return slots->other_limit != 0 ? LOCK_REFUSED : LOCK_NO;
}

static enum lock_answer slot_take(struct lock_slots *slots, struct lock *lock, uint64_t until_ms)
{
    const uint64_t now_ms = rk_boottime_ms();
    const uint64_t due_ms = rk_min_u64(rk_min_u64(lock_renewal_due_ms(lock), until_ms),
                                       now_ms + (slots->has_delay ? DELAY_POLL_MS : WAIT_MS));
    bool is_held[LOCK_SLOTS_MAX + 1] = {false};
    /* A wait of 0 would select the server's default. */
    enum lock_answer answer =
        slots_read(slots, lock, due_ms > now_ms ? due_ms - now_ms : 1, is_held);

    slots->has_delay = false;
    for (uint32_t i = 1; i <= slots->limit && answer == LOCK_NO && slots->is_past_gate; i++) {
        if (!is_held[i]) {
            slot_choose(slots, lock, i);
            answer = lock_take_for(lock, slots->gate);
            slots->has_delay = true;
        }
    }
    return answer;
}

enum lock_answer lock_slots_take(struct lock_slots *slots, struct lock_queue *queue,
                                 struct lock *lock, uint64_t until_ms)
{
    enum lock_answer answer =
        slots->is_past_gate ? LOCK_YES : lock_queue_take(queue, lock, until_ms);

    if (answer == LOCK_YES) {
        slots->is_past_gate = true;
        answer = slot_take(slots, lock, until_ms);
        answer = answer == LOCK_YES ? lock_protect(lock) : answer;
    }
    if (answer != LOCK_NO || !slots->is_past_gate) {
        slots->index = 0;
    }
    if (answer != LOCK_YES) {
        lock->key = slots->gate;
        lock->value = NULL;
    }
    return answer;
}
