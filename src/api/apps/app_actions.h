/* app_actions.h -- names who has rolled an app back or steered its rollout, from the journal.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_ACTIONS_H
#define RK_API_APPS_APP_ACTIONS_H

#include "api/apps/app_response.h"

/* Adds the member LastAction, if the journal has one. */
void app_last_action_render(struct rk_json *json, const struct app_view *view);
/* Adds the member Withdrawal, if a rollback or an abort has withdrawn the version. */
void app_withdrawal_render(struct rk_json *json, const struct app_view *view,
                           const struct sm_app_version *version);

#endif
