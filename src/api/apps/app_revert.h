/* app_revert.h -- renders the command lines with which the status of an app advises to go back.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_REVERT_H
#define RK_API_APPS_APP_REVERT_H

#include "api/apps/app_response.h"
#include "statemachine/apps/rollout.h"

/* Adds Revert, the same reverts as data in RevertSteps, and Undo if the last rollback has only restored secrets. */
void app_revert_render(struct rk_json *json, const struct app_view *view,
                       const struct sm_rollout *rollout);

#endif
