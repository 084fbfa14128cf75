/* app_freeze.h -- renders the freeze of an app. api_app_freeze.c implements it next to the routes.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_FREEZE_H
#define RK_API_APPS_APP_FREEZE_H

#include "api/apps/app_response.h"

/* Adds the member Freeze if a freeze covers the app. */
void app_freeze_render(struct rk_json *json, const struct app_view *view);

#endif
