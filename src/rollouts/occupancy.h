/* occupancy.h -- remembers which processes try a candidate, so that two apps in one process do not try theirs together.
 *
 * If such a process failed, both candidates would be blamed. Instances belong to one process if they have the same node, address
 * and port, or no port and IDs that end with the same "-pid" and number, as the client libraries name them.
 *
 * The planner adds the entries anew in each round in which several apps are unsettled, and then chooses no instance until it has one
 * complete round. An entry counts in its round and in the next.
 *
 * Thread: the owner's.
 */
#ifndef RK_ROLLOUTS_OCCUPANCY_H
#define RK_ROLLOUTS_OCCUPANCY_H

#include "statemachine/apps/rollout.h"

enum occupation {
    OCCUPATION_NONE,
    OCCUPATION_BAKED,  /* it runs a candidate, and has had the time to show a fault */
    OCCUPATION_TRYING, /* it has not had that time yet */
};

/* How the rollout uses the process of one of its app's instances. */
enum occupation occupation_of(const struct sm_rollout *rollout, const struct sm_app_policy *policy,
                              const struct sm_app_instance *instance, uint64_t now_ms);

struct occupancy;

struct occupancy *occupancy_new(void);
void occupancy_free(struct occupancy *occupancy);
void occupancy_end_round(struct occupancy *occupancy);

/* `app` is any number that identifies the app. */
void occupancy_add(struct occupancy *occupancy, uint64_t app, const struct registry_item *instance,
                   enum occupation occupation);
/* How apps other than `app` use the process of the instance. */
enum occupation occupancy_find(const struct occupancy *occupancy, uint64_t app,
                               const struct registry_item *instance);

#endif
