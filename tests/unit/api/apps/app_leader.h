/* app_leader.h -- does the leader's work for apps in tests that have only a state machine. */
#ifndef RK_TESTS_UNIT_API_APPS_APP_LEADER_H
#define RK_TESTS_UNIT_API_APPS_APP_LEADER_H

#include "statemachine/sm.h"

/* Merges all stale apps. *last is the place of the last entry, and is advanced. */
void app_leader_merge(struct sm *sm, struct sm_place *last);
/* Lets the planner of a new leader run for a second of cluster time. */
void app_leader_plan(struct sm *sm, struct sm_place *last);

#endif
