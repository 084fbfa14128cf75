/* revert.h -- lets a canary that has lost the leader return to the stable version by itself, without blame.
 *
 * Thread: the node thread. The readers work on any thread that holds the root. They read only the names in `report`. */
#ifndef RK_STATEMACHINE_APPS_REVERT_H
#define RK_STATEMACHINE_APPS_REVERT_H

#include "statemachine/apps/apps.h"

struct sm_apps;

/* How long the instance may keep its candidate without a leader, or 0 if there is no limit. */
uint64_t sm_app_revert_after_ms(const struct sm_root *root, const struct sm_app *app,
                                const struct sm_app_report *report);

/* Whether the rollout of `candidate` would take a revert for a failure. It either counts the instance as ready, or has yet to
 * judge a failed check, which may have probed the program during its restart. */
bool sm_app_revert_would_blame(const struct sm_root *root, const struct sm_app_report *report,
                               const struct rk_uuid *candidate);

/* Makes such an instance prove itself again. `is_down`: it is restarting. */
void sm_apps_follow_revert(struct sm_apps *apps, const struct sm_app_report *report, bool is_down);

#endif
