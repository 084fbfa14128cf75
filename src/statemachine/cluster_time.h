/* cluster_time.h -- the clock that all members share: milliseconds since the cluster's first log entry.
 * The leader stamps it into every entry.
 *
 * Each member extrapolates from the last stamp with its own monotonic clock, so a leader change neither
 * resets the time nor loses idle periods. Cluster time never runs ahead of real time: stamps arrive after
 * they are made, and time is not counted while no member is up.
 *
 * A member adopts every stamp, even one behind its own estimate. The leader may have been down longer or
 * have a slower clock, and a member that stayed ahead would expire TTLs early once it became leader. A
 * deadline may therefore fire late but never early, except for 2 ms of rounding: 1 ms in its own stamp and
 * 1 ms at a leader change.
 *
 * Thread: the owner's. The caller supplies the clock readings. */
#ifndef RK_STATEMACHINE_CLUSTER_TIME_H
#define RK_STATEMACHINE_CLUSTER_TIME_H

#include <stdbool.h>
#include <stdint.h>

/* A zeroed struct is a stopped clock at time 0. */
struct cluster_time {
    uint64_t stamp_ms; /* the latest stamp */
    uint64_t at_ms;    /* local monotonic time at which it was seen */
    bool is_running;
};

/* Returns the cluster time at the local monotonic time `now_ms`. */
uint64_t cluster_time_ms(const struct cluster_time *time, uint64_t now_ms);

/* Adopts the stamp of the log's last entry, or of the snapshot that replaces the log. */
void cluster_time_note(struct cluster_time *time, uint64_t stamp_ms, uint64_t now_ms);

#endif
