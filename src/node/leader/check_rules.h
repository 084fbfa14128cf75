/* check_rules.h -- when one check's TTL is over, when its instance is removed, and which heartbeats need an
 * entry. Thread: the node thread. */
#ifndef RK_NODE_LEADER_CHECK_RULES_H
#define RK_NODE_LEADER_CHECK_RULES_H

#include "node/leader/check_clock.h"
#include "node/leader/check_timers.h"
#include "statemachine/command.h"

enum {
    CHECK_NOTE_INTERVAL_MS = 5 * 60 * 1000, /* between two entries that change only a note */
    CHECK_REMOVAL_MS_MIN = 60 * 1000,       /* of DeregisterCriticalServiceAfter */
};

/* A check, and what it is judged by; all borrowed. */
struct timed_check {
    const struct registry_item *item;
    struct check_timer *timer;
    const struct check_clock *clock;
    uint32_t reap_after_ms; /* for one that names no time; 0: never */
};

bool check_has_ttl(const struct registry_item *check);
bool check_may_expire(const struct registry_item *check); /* it has a TTL and has not expired */
bool check_needs_timer(const struct registry_item *check);

/* Brings the timer up to date. A TTL restarts with a change of the check, and with a new term; the caller
 * then sets timer->inherited_ms. */
void check_follow(const struct timed_check *check, raft_term term);

void check_restart_ttl(const struct timed_check *check);
/* It was registered again, perhaps unchanged: its TTL and the time to its removal begin anew. */
void check_registered(const struct timed_check *check);

/* 0: it is over. UINT64_MAX: it will not be, as the check is now. */
uint64_t check_ttl_left_ms(const struct timed_check *check);
uint64_t check_removal_left_ms(const struct timed_check *check);
/* Whether the TTL restarted less than one TTL ago, and less than `limit_ms` ago. */
bool check_is_heard_within(const struct timed_check *check, uint64_t limit_ms);

/* The TTL begins anew. True: the heartbeat says something that has to go into the log. */
bool check_renew(const struct timed_check *check, const struct sm_command_check *heartbeat);

/* Appends the item of a report (registry/report.h) that says that its time is over. */
void check_report_expired(const struct timed_check *check, struct rk_buf *items);
void check_report_removal(const struct timed_check *check, struct rk_buf *items);

#endif
