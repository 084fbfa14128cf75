/* outage.h -- a survey of the registry for evidence of a network fault.
 *
 * An instance is silent if it fails without any response from its machine: a probe got no answer, or its TTL
 * expired on a host that is not known to be reachable, or its host is critical. A refused connection, an error
 * response and a failure that a client reported all show that the network works.
 *
 * Instances that a deployment stopped are silent too, and are left out. The losses of a service are the instances
 * that fell silent since its newest silent one registered. That count can span two deployments.
 *
 * The survey has three tallies, which leave out more and more:
 *
 *   - `tally` leaves out a service that has a replacement for each loss. Replacements are passing instances that
 *     registered after every silent one. Half as many are enough if no older instance passes.
 *   - `ordered_tally` also leaves out the silent instances of a deployed service that are older than every passing one,
 *     as when one of the new instances has died. They must be the majority, because a partition may include the oldest
 *     by chance.
 *   - `unordered_tally` leaves out every deployed service, as after a rollback to older instances.
 *
 * A service counts as deployed if it has a passing instance and a recent registration for every two losses. Without
 * the second condition, a partition would remove instances that have been running for months.
 *
 * A survey can be continued at a later root.
 */
#ifndef RK_REGISTRY_OUTAGE_H
#define RK_REGISTRY_OUTAGE_H

#include "registry/check.h"

bool outage_is_silent(const struct registry_root *root, const struct registry_item *instance);

struct outage_name {
    uint32_t size;
    uint8_t bytes[REGISTRY_NAME_SIZE_MAX];
};

struct outage_service {
    bool is_second_pass;
    struct outage_name node; /* node of the last instance visited in this pass */
    struct outage_name id;
    struct registry_tally tally;
    raft_index newest_silent;  /* the highest create index among the silent instances */
    uint64_t recent_count;     /* those that fell silent after that index */
    raft_index oldest_passing; /* the lowest create index among the passing instances; 0: none */
    uint64_t older_count;      /* the silent instances that registered before that index */
    uint64_t passing_count;
    uint64_t new_count; /* the instances that registered recently */
    uint64_t replacements_count;
};

/* To begin a survey, set `recent_index` and zero the rest. */
struct outage_survey {
    raft_index recent_index; /* registrations from this index on are recent */
    /* `checked`: instances whose health is known; `critical`: the silent ones among them. */
    struct registry_tally tally;
    struct registry_tally ordered_tally;
    struct registry_tally unordered_tally;
    struct outage_name name; /* name of the service in progress */
    struct outage_service service;
};

/* Visits at most `max` instances. Returns true when the survey is complete. */
bool outage_survey_continue(struct outage_survey *survey, const struct registry_root *root,
                            uint32_t max);

#endif
