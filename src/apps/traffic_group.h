/* traffic_group.h -- finds the typical instance of a group, so that one sick or slow host does not represent its version.
 *
 * Thread: any; no state.
 */
#ifndef RK_APPS_TRAFFIC_GROUP_H
#define RK_APPS_TRAFFIC_GROUP_H

#include "apps/traffic_meter.h"

enum {
    TRAFFIC_HISTORY_MAX = 24,
    TRAFFIC_HISTORY_MIN = 6,
    TRAFFIC_MEMBERS_MAX = 64, /* a larger group is represented by so many of its instances */
};

/* The latest values of a quantity. */
struct traffic_history {
    float values[TRAFFIC_HISTORY_MAX];
    uint64_t added_count;
};

void traffic_history_add(struct traffic_history *history, double value);
/* Returns the mean of the middle half, or 0 with fewer than TRAFFIC_HISTORY_MIN values. */
double traffic_history_typical(const struct traffic_history *history);

/* One instance. */
struct traffic_member {
    struct traffic_counts counts; /* of the open interval */
    /* Its baseline, relative to the typical stable instance. */
    struct traffic_history errors_offsets_ppm;
    struct traffic_history latency_factors;
};

/* Adds the open interval to the baseline. */
void traffic_member_learn(struct traffic_member *member, const struct sm_traffic_group *stable);

/* Initialize with zeros. */
struct traffic_group {
    uint64_t requests_count;
    uint32_t members_count;
    const struct traffic_member *members[TRAFFIC_MEMBERS_MAX]; /* borrowed */
};

void traffic_group_add(struct traffic_group *group, const struct traffic_member *member);
struct sm_traffic_group traffic_group_typical(const struct traffic_group *group);
/* Returns an interval without its time. */
struct traffic_interval traffic_groups_compare(const struct traffic_group *candidate,
                                               const struct traffic_group *stable);

/* Whether a count of errors exceeds the expected one by so many standard deviations of a Poisson distribution. */
bool traffic_exceeds_chance(double errors, double expected, double deviations);

#endif
