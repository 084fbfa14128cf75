/* check_timers.h -- the leader's timer for each check that can expire or cause a removal: the table of timers,
 * indexed by check and by due time, and the rules for one timer. Thread: the node thread. */
#ifndef RK_NODE_LEADER_CHECK_TIMERS_H
#define RK_NODE_LEADER_CHECK_TIMERS_H

#include "base/deadlines.h"
#include "node/leader/check_clock.h"
#include "registry/read.h"
#include "statemachine/command.h"

enum {
    CHECK_NOTE_INTERVAL_MS = 5 * 60 * 1000, /* between two entries that change only a note */
    CHECK_REMOVAL_MS_MIN = 60 * 1000,       /* the minimum of DeregisterCriticalServiceAfter */
};

/* Times are on the clocks of check_clock.h. */
struct check_timer {
    struct deadline due; /* when the check is examined next */

    /* The check as this node last saw it, as the leader of `term`. */
    raft_term term;
    raft_index create_index;
    raft_index modify_index;
    enum registry_status status;
    bool is_failing;  /* see check_is_failing() */
    bool is_reported; /* its expiry or removal is in the log */
    bool is_awaited;  /* its TTL runs, and `term` has no entry for it yet (check_silence.h) */
    bool is_carried;  /* it has been failing since before `term`, and will cause a removal */
    /* A port of its instance refuses connections, so no network fault is to blame. */
    bool is_refused;
    bool is_revived; /* for a critical serfHealth: a TTL update of its host has arrived */

    uint64_t restarted_ms;      /* when the TTL last restarted */
    uint64_t overload_ms;       /* the clock's overload_ms at that time */
    uint64_t inherited_ms;      /* how much of that TTL had passed under earlier leaders */
    uint64_t critical_since_ms; /* on the removal clock */
    uint64_t carried_ms;        /* for how long it had been failing under earlier leaders */
    uint64_t refused_ms; /* for how long it has been refused while the removal clock was halted */
    uint64_t halted_ms;  /* the removal clock's halted_ms at the last check_sync_cause() */
    uint64_t note_after_ms; /* until then, a new note alone is not logged */
    uint8_t *note;          /* owned; the latest note if it is not logged, otherwise NULL */
    uint32_t note_size;

    /* The last heartbeat of an app's instance that needed no log entry. */
    uint64_t incarnation;
    uint64_t sequence;

    uint32_t key_size;
    uint8_t key[]; /* the check's key in the registry */
};

/* Points into itself and must not be copied. */
struct check_timers {
    struct omap_heap heap;
    struct omap by_key;
    struct deadlines by_time;
    uint32_t awaited_count;
    uint32_t carried_count;
};

void check_timers_open(struct check_timers *timers);
void check_timers_close(struct check_timers *timers);

/* Returns the check's timer, which the table owns. If it has none, adds a zeroed one that is due at once. */
struct check_timer *check_timers_get(struct check_timers *timers,
                                     const struct registry_item *check);
/* Returns NULL if the check has no timer. */
struct check_timer *check_timers_find(const struct check_timers *timers,
                                      const struct registry_item *check);
/* Returns the timer that is due first, or NULL. */
struct check_timer *check_timers_first(const struct check_timers *timers);
void check_timers_set(struct check_timers *timers, struct check_timer *timer, uint64_t due_ms);
void check_timers_set_awaited(struct check_timers *timers, struct check_timer *timer,
                              bool is_awaited);
void check_timers_set_carried(struct check_timers *timers, struct check_timer *timer,
                              bool is_carried);
void check_timers_remove(struct check_timers *timers, struct check_timer *timer);

/* Reads the timer's check, which points into `root`. Returns false if the check was removed. */
bool check_timer_read(const struct check_timer *timer, const struct registry_root *root,
                      struct registry_item *ret);

/* A check with its timer. All pointers are borrowed. */
struct timed_check {
    const struct registry_item *item;
    struct check_timer *timer;
    const struct check_clock *clock;
    uint32_t reap_after_ms; /* the default for DeregisterCriticalServiceAfter; 0: never */
    bool is_reap_default;   /* no setting has chosen it, so it applies only to dead machines */
};

bool check_has_ttl(const struct registry_item *check);
bool check_may_expire(const struct registry_item *check); /* it has a TTL and has not expired */
/* Whether the check is critical in a way that can lead to the removal of its instance. */
bool check_is_failing(const struct registry_item *check);
bool check_needs_timer(const struct registry_item *check);

/* Brings the timer up to date. A TTL restarts with a change of the check, and with a new term; the caller
 * then sets timer->inherited_ms and timer->carried_ms. */
void check_sync_timer(const struct timed_check *check, raft_term term);
/* Call after check_sync_timer(). Applies what all checks of the instance show about the cause of the failure. */
void check_sync_cause(const struct timed_check *check, const struct registry_root *root);

void check_restart_ttl(const struct timed_check *check);
/* The check was registered again, perhaps unchanged. Restarts its TTL and the time to its removal. */
void check_registered(const struct timed_check *check);

/* How long the check must be failing until its instance is removed. 0: it is not failing, or removes nothing. */
uint64_t check_removal_after_ms(const struct timed_check *check);
/* Return 0 if the time has run out, and UINT64_MAX if it is not running. */
uint64_t check_ttl_left_ms(const struct timed_check *check);
uint64_t check_removal_left_ms(const struct timed_check *check);
/* Whether the TTL restarted less than one TTL ago, and less than `limit_ms` ago. */
bool check_is_updated_within(const struct timed_check *check, uint64_t limit_ms);

/* Restarts the TTL. Returns true if the TTL update needs a log entry. */
bool check_renew(const struct timed_check *check, const struct sm_command_check *update);

/* Append the report item (registry/report.h) that expires the check, or removes its instance. */
void check_report_expired(const struct timed_check *check, struct rk_buf *items);
void check_report_removal(const struct timed_check *check, struct rk_buf *items);

#endif
