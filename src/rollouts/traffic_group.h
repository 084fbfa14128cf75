/* traffic_group.h -- finds the typical instance of a group, so that one sick or slow host does not represent its version.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_GROUP_H
#define RK_ROLLOUTS_TRAFFIC_GROUP_H

#include "rollouts/traffic_history.h"
#include "rollouts/traffic_meter.h"

enum { TRAFFIC_MEMBERS_MAX = 64 }; /* a larger group is represented by so many of its instances */

/* One instance. */
struct traffic_member {
    struct traffic_counts counts; /* of the open interval */
    bool has_declined;
    /* Its baseline, relative to the typical stable instance. */
    struct traffic_history errors_offsets_ppm;
    struct traffic_history declined_offsets_ppm;
    struct traffic_history latency_factors;
    struct traffic_counts past; /* a substitute for the baseline, or zeros; see traffic_past.h */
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

/* The same, with the app's earlier traffic in place of the stable instances. */
struct traffic_interval traffic_group_compare_usual(const struct traffic_group *candidate,
                                                    const struct sm_traffic_group *usual);

/* Returns the rates of any counts. */
struct sm_traffic_group traffic_counts_summarize(const struct traffic_counts *counts,
                                                 bool has_declined);
/* Returns the higher of each rate. A group without requests is ignored. */
struct sm_traffic_group traffic_worse_of(const struct sm_traffic_group *a,
                                         const struct sm_traffic_group *b);

/* Whether so many requests fail, or the requests are also so much slower than usual, that the group is in an outage. */
bool traffic_fails(const struct sm_traffic_group *group);
bool traffic_is_harmed(const struct sm_traffic_group *group, const struct sm_traffic_group *usual);
/* The same for a candidate, whose policy may allow more. */
bool traffic_harms_candidate(const struct sm_traffic_group *group,
                             const struct sm_traffic_group *usual,
                             const struct sm_app_policy *policy);

/* Whether a count of errors exceeds the expected one by so many standard deviations of a Poisson distribution. */
bool traffic_exceeds_chance(double errors, double expected, double deviations);

#endif
