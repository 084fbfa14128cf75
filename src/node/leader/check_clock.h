/* check_clock.h -- the time that counts against checks. It never runs ahead of real time.
 *
 * While a leader stands still it hears no heartbeat, so that time does not count. And while much of the fleet
 * is silent it is more likely that the network is cut than that all have died: the time towards their
 * removal does not count then.
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_LEADER_CHECK_CLOCK_H
#define RK_NODE_LEADER_CHECK_CLOCK_H

#include "registry/outage.h"

enum {
    CHECK_CLOCK_TICK_MS =
        100, /* it is to be advanced so often; of a longer step, two ticks count */
    CHECK_CLOCK_STALL_MS = 1000, /* after such a step clients have given up, so TTLs are extended */
    CHECK_CLOCK_MANY = 3,        /* critical ones that halt removals, if they are over a third */
};

struct removal_clock {
    uint64_t now_ms;
    bool is_halted;
};

/* Zeroed: it stands at 0. */
struct check_clock {
    uint64_t real_ms; /* rk_monotonic_ms() of the last step */
    uint64_t now_ms;
    uint64_t resumed_ms; /* the end of the last stall */
    struct removal_clock of_instances;
    struct removal_clock of_hosts;
    raft_index counted_index; /* of the registry, when the last survey began */
    struct outage_survey survey;
    bool is_surveying;
    uint64_t survey_due_ms;  /* of its next slice */
    bool is_network_cleared; /* the last survey found no evidence of a network fault */
};

void check_clock_advance(struct check_clock *clock, uint64_t real_ms);
/* Halts removals while many instances or hosts are critical, unless a survey (registry/outage.h) finds that few of
 * them are silent. Logs each change. Call it at least once per tick. */
void check_clock_count(struct check_clock *clock, const struct registry_root *root);
const struct removal_clock *check_clock_of_removal(const struct check_clock *clock,
                                                   const struct registry_item *check);

#endif
