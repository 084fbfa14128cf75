/* check_timers.h -- what a leader remembers of each check that can run out, found by the check's name and by
 * when it is due. Thread: the node thread. */
#ifndef RK_NODE_LEADER_CHECK_TIMERS_H
#define RK_NODE_LEADER_CHECK_TIMERS_H

#include "base/deadlines.h"
#include "registry/read.h"

/* Times are on the clocks of check_clock.h. */
struct check_timer {
    struct deadline due; /* of the next look at it */

    /* The check as this node saw it last, while it led in `term`. */
    raft_term term;
    raft_index create_index;
    raft_index modify_index;
    enum registry_status status;
    bool is_reported; /* its expiry or removal is in the log */
    bool is_awaited;  /* its TTL runs, and `term` has no entry for it yet (check_silence.h) */
    bool is_revived;  /* of a critical serfHealth: a TTL update of its host has arrived */

    uint64_t heard_ms;          /* its TTL began */
    uint64_t inherited_ms;      /* how much of that TTL had passed under earlier leaders */
    uint64_t critical_since_ms; /* on the clock of removals */
    uint64_t note_after_ms;     /* no entry is made for a note alone before */
    uint8_t *note;              /* owned: the last one, if that is not in the log; else NULL */
    uint32_t note_size;

    uint32_t key_size;
    uint8_t key[]; /* of the check's row */
};

/* Points into itself: not to be copied. */
struct check_timers {
    struct omap_heap heap;
    struct omap by_key;
    struct deadlines by_time;
    uint32_t awaited_count;
};

void check_timers_open(struct check_timers *timers);
void check_timers_close(struct check_timers *timers);

/* The check's timer, which stays the table's. A new one is all zero, and due at once. */
struct check_timer *check_timers_get(struct check_timers *timers,
                                     const struct registry_item *check);
/* NULL: it has none. */
struct check_timer *check_timers_find(const struct check_timers *timers,
                                      const struct registry_item *check);
/* The one that is due first; NULL: there is none. */
struct check_timer *check_timers_first(const struct check_timers *timers);
void check_timers_set(struct check_timers *timers, struct check_timer *timer, uint64_t due_ms);
void check_timers_set_awaited(struct check_timers *timers, struct check_timer *timer,
                              bool is_awaited);
void check_timers_remove(struct check_timers *timers, struct check_timer *timer);

/* The timer's check, lent from the root. False: it is gone. */
bool check_timer_read(const struct check_timer *timer, const struct registry_root *root,
                      struct registry_item *ret);
/* Keeps a copy of the note; NULL: forgets it. */
void check_timer_keep_note(struct check_timer *timer, const struct rk_bytes *note);

#endif
