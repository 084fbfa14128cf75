/* registration_times.h -- remembers roughly when services were registered, which tells a deployment from a network
 * partition (registry/outage.h).
 *
 * Every member derives this from the entries that it applies. The registrations in a loaded snapshot or backup
 * count as old, which can only delay a removal.
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_LEADER_REGISTRATION_TIMES_H
#define RK_NODE_LEADER_REGISTRATION_TIMES_H

#include "raft/types.h"

enum { REGISTRATION_PERIOD_MS = 10 * 60 * 1000, REGISTRATION_PERIODS_MAX = 512 };

struct registration_period {
    uint64_t number;        /* cluster time divided by REGISTRATION_PERIOD_MS */
    raft_index first_index; /* index of its first registration; 0: the slot is unused */
};

/* Zeroed: no registration is known. */
struct registration_times {
    struct registration_period periods[REGISTRATION_PERIODS_MAX];
};

void registration_times_add(struct registration_times *times, raft_index index, uint64_t time_ms);

/* Returns the index of the first known registration in the period of `time_ms` or later, or UINT64_MAX. */
raft_index registration_times_first_since(const struct registration_times *times, uint64_t time_ms);

#endif
