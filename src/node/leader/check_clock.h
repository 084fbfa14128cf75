/* check_clock.h -- the clocks on which TTLs and DeregisterCriticalServiceAfter are measured. They never run
 * ahead of real time.
 *
 * A stalled leader receives no TTL updates, so a stall does not count towards a TTL. If much of the fleet is
 * unreachable, a network partition is more likely than a mass failure, so the removal clocks stop.
 *
 * TTL updates may also be waiting in a member's queues (node/delay.h), so the longest such delay is added to every TTL.
 * A delay as long as a stall is an overload: clients time out, and that time does not count either. An overload need not
 * end, however, so the time that one check can gain from it is limited.
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_LEADER_CHECK_CLOCK_H
#define RK_NODE_LEADER_CHECK_CLOCK_H

#include "node/leader/registration_times.h"
#include "registry/outage.h"

enum {
    CHECK_CLOCK_TICK_MS = 100,   /* update interval; one update adds at most two ticks */
    CHECK_CLOCK_STALL_MS = 1000, /* a gap this long between updates is a stall, and extends TTLs */
    CHECK_CLOCK_MANY = 3,        /* removals halt if this many, and over a third, are critical */
    CHECK_CLOCK_OVERLOAD_MS_MAX = 60 * 1000, /* by which overload can extend a TTL */
    /* After an outage this long, the survey's unordered_tally can resume removals (registry/outage.h). */
    CHECK_CLOCK_OUTAGE_MS = 15 * 60 * 1000,
    /* A registration is recent if it precedes the outage by at most this time. */
    CHECK_CLOCK_DEPLOYMENT_MS = 60 * 60 * 1000,
    /* After an outage this long, the survey treats every registration as recent. */
    CHECK_CLOCK_ABANDONED_MS = 72 * 60 * 60 * 1000,
};

enum outage_age { OUTAGE_NEW, OUTAGE_LONG, OUTAGE_ABANDONED };

struct removal_clock {
    uint64_t now_ms;
    uint64_t term_began_ms;
    uint64_t halted_ms; /* for how long it has been halted in total */
    bool is_halted;
};

/* Starts zeroed. */
struct check_clock {
    uint64_t real_ms; /* rk_monotonic_ms() of the last update */
    uint64_t now_ms;
    uint64_t resumed_ms;       /* the end of the last stall, or the last loss of a member */
    uint64_t delay_ms;         /* the longest delay of any member; set by the owner */
    uint64_t overload_ms;      /* the part of now_ms during which a member was overloaded */
    uint64_t term_overload_ms; /* the same, in this term */
    struct removal_clock of_instances;
    struct removal_clock of_hosts;
    raft_index counted_index; /* the registry's index when the last survey began */
    struct registration_times registrations;
    struct outage_survey survey;
    struct registry_tally surveyed; /* the tally of the last complete survey */
    bool is_surveying;
    uint64_t survey_due_ms;       /* when the survey continues */
    bool is_network_cleared;      /* the last survey found no reason to halt removals */
    bool is_outage;               /* the last survey.tally suggests a network fault */
    enum outage_age surveyed_age; /* age of the outage when the last survey began */
    uint64_t outage_ms; /* for how long `is_outage` has held, also under earlier leaders */
};

bool check_clock_is_overloaded(const struct check_clock *clock);
void check_clock_advance(struct check_clock *clock, uint64_t real_ms);
/* Discards the surveys of earlier terms, and resumes from the previous leader's `outage_ms`. */
void check_clock_begin_term(struct check_clock *clock, uint64_t outage_ms);
/* Halts removals while many instances or hosts are critical, unless a survey (registry/outage.h) finds that few of
 * them are unreachable. Logs each change. Call it at least once per tick. */
void check_clock_count(struct check_clock *clock, const struct registry_root *root,
                       uint64_t cluster_ms);
/* The number of unreachable instances for which a survey has halted removals, or 0. */
uint64_t check_clock_unreachable_count(const struct check_clock *clock);
const struct removal_clock *check_clock_of_removal(const struct check_clock *clock,
                                                   const struct registry_item *check);

#endif
