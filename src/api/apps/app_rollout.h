/* app_rollout.h -- renders the rollout of an app, and the ways to recover from a failed one.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_ROLLOUT_H
#define RK_API_APPS_APP_ROLLOUT_H

#include "api/apps/app_response.h"
#include "apps/paths.h"
#include "statemachine/apps/rollout.h"

/* Adds the member Rollout to an open object. */
void app_rollout_render(struct rk_json *json, const struct app_view *view,
                        const struct sm_rollout *rollout);
/* Adds the members HeldBack, Revert and Previous. */
void app_recovery_render(struct rk_json *json, const struct app_view *view,
                         const struct sm_rollout *rollout);

/* Adds the member HeldBack. */
void app_held_render(struct rk_json *json, const struct app_view *view);
/* The target of a rollback that names none, or 0 if it would be refused. */
uint64_t app_default_target(const struct app_view *view);
/* Adds an array with the names of the first 1,000 settings. */
void app_names_render(struct rk_json *json, const char *member, const struct app_paths *paths);

#endif
