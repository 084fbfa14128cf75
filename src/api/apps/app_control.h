/* app_control.h -- the parts of api_app_control.c that the other actions on apps share.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_CONTROL_H
#define RK_API_APPS_APP_CONTROL_H

#include "api/api.h"

/* The `finish_write` function for SM_COMMAND_APP_CONTROL. */
void app_control_finish(struct api_call *call, const struct sm_result *result,
                        struct http_response *response);

#endif
