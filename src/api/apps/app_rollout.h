/* app_rollout.h -- renders the rollout of an app, and the ways to recover from a failed one.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_ROLLOUT_H
#define RK_API_APPS_APP_ROLLOUT_H

#include "api/apps/app_response.h"
#include "statemachine/apps/rollout.h"

/* Adds the member Rollout to an open object. */
void app_rollout_render(struct rk_json *json, const struct app_view *view,
                        const struct sm_rollout *rollout);
/* Adds the members HeldBack, Revert and Previous. */
void app_recovery_render(struct rk_json *json, const struct app_view *view,
                         const struct sm_rollout *rollout);

#endif
