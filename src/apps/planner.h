/* planner.h -- decides how the rollouts of all apps continue, and paces the instances that switch to a stable version.
 *
 * The planner visits the unsettled apps in rounds, a bounded slice at a time. It does no I/O and reads no clock.
 * A leader creates one for each term, which starts the bake times and ready timeouts again.
 *
 * Thread: the owner's. It keeps no reference to a root between calls.
 */
#ifndef RK_APPS_PLANNER_H
#define RK_APPS_PLANNER_H

#include "statemachine/apps/plan.h"

struct app_planner;

struct app_planner *app_planner_new(void);
void app_planner_free(struct app_planner *planner); /* accepts NULL */

/* While a network fault is suspected, an instance that does not respond is not blamed, and can pause its app's rollout.
 * The timers start again afterwards. */
void app_planner_suspect_network(struct app_planner *planner, bool is_suspected);

/* Runs one slice if it is due, and is cheap otherwise. `now_ms` is the cluster time. While `can_judge` is false, no
 * rollout advances or fails, and the timers start again afterwards.
 *
 * Returns the items of an SM_COMMAND_APP_PLAN, which are valid until the next call, or no bytes. The caller should wait
 * until that command is applied or lost. A lost, late or repeated command does no harm. */
struct rk_bytes app_planner_run(struct app_planner *planner, const struct sm_root *root,
                                uint64_t now_ms, bool can_judge);
/* The cluster time of the next slice, which may be in the past, or UINT64_MAX while all apps are settled. */
uint64_t app_planner_due_ms(const struct app_planner *planner, const struct sm_root *root);

#endif
