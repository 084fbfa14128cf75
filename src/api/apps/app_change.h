/* app_change.h -- describes the change that a version of an app makes, without any value.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_CHANGE_H
#define RK_API_APPS_APP_CHANGE_H

#include "api/apps/app_response.h"

/* Writes an object with the author, the message and the names of the settings that differ from the stable version before it.
 * Everything comes from layers that the caller may read. Parses two documents. */
void app_change_render(struct rk_json *json, const struct app_view *view,
                       const struct sm_app_version *version);

#endif
